import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { realDisk } from "../src/io/Disk.ts"
import { FailStop } from "../src/io/Failure.ts"
import { Batch, type Environment, openEnvironment } from "../src/lmdb/Environment.ts"
import { temporaryDirectory } from "./directories.ts"

const key = Buffer.from("k")

/** `during` is called in each commit, before LMDB has it. */
const withEnvironment = (use: (environment: Environment) => Promise<void>, during = (_: Environment): void => {}) =>
  Effect.gen(function*() {
    const commit = (run: () => Promise<void>): Promise<void> => {
      during(environment)
      return run()
    }
    const environment: Environment = yield* openEnvironment({
      path: join(yield* temporaryDirectory, "state.mdb"),
      name: "state",
      disk: { ...realDisk, commit },
      failStop: new FailStop(),
      commitTimeoutMs: 60_000,
      abandoned: () => assert.fail("a commit was abandoned")
    })
    yield* Effect.promise(() => use(environment))
  })

const write = (environment: Environment, value: string): Promise<void> => {
  const batch = new Batch()
  batch.put(environment.rows("a"), key, Buffer.from(value))
  return environment.commit(batch)
}

const read = (environment: Environment, table = "a"): string | undefined =>
  environment.rows(table).getBinary(key, environment.view.current)?.toString()

describe("the view between commits", () => {
  it.live("outlasts turns, and shows each commit even if it was read during that", () =>
    withEnvironment(async (environment) => {
      for (const value of ["1", "2", "3"]) {
        await write(environment, value)
        const view = environment.view.current
        assert.isDefined(view)
        assert.strictEqual(read(environment), value)
        await sleep(2)
        assert.strictEqual(environment.view.current, view)
      }
    }, read))

  it.live("shows a table that was opened after it", () =>
    withEnvironment(async (environment) => {
      await write(environment, "1")
      assert.strictEqual(read(environment), "1")
      assert.isUndefined(read(environment, "b"))
    }))
})

import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createHash } from "node:crypto"
import { join } from "node:path"
import { realDisk } from "../src/io/Disk.ts"
import { FailStop } from "../src/io/Failure.ts"
import { Batch, type Environment, openEnvironment, type Rows } from "../src/lmdb/Environment.ts"
import { MetaRows } from "../src/lmdb/MetaRows.ts"
import { unfinishedKey } from "../src/lmdb/Opening.ts"
import { runChild, runUntil } from "./child.ts"
import { temporaryDirectory } from "./directories.ts"

const open = (directory: string) =>
  openEnvironment({
    path: join(directory, "state.mdb"),
    name: "state",
    disk: realDisk,
    failStop: new FailStop(),
    commitTimeoutMs: 60_000,
    abandoned: () => assert.fail("a commit was abandoned"),
    warn: (message) => assert.fail(message)
  })

const names = ["a", "b"]

/** Is committed in parts although the tables are small. */
class ScatteredBatch extends Batch {
  override get isScattered(): boolean {
    return this.size > 100
  }
}

/** By table and key. */
const readAll = (environment: Environment, view = {}): Map<string, string> =>
  new Map(
    names.flatMap((name) =>
      [...environment.rows(name).getRange(view)].map(({ key, value }) =>
        [`${name} ${String(key)}`, String(value)] as const
      )
    )
  )

/** Sets and removes keys in no order, many of them several times, and notes the result in `model`. */
const scatter = (environment: Environment, model: Map<string, string>, round: number, count: number): Batch => {
  const batch = new ScatteredBatch()
  for (let i = 0; i < count; i++) {
    const random = createHash("md5").update(`${round} ${i}`).digest()
    const [name, key] = [names[random[0]! % 2]!, `é${random.readUInt16LE(1) % 6000}`]
    const rows: Rows = environment.rows(name)
    const value = random[3]! < 60 ? null : `${round}.${i} `.repeat(random[4] === 0 ? 1500 : random[4]! % 20)
    if (value === null) batch.remove(rows, Buffer.from(key))
    else batch.put(rows, Buffer.from(key), Buffer.from(value))
    if (value === null) model.delete(`${name} ${key}`)
    else model.set(`${name} ${key}`, value)
  }
  return batch
}

const differences = (found: Map<string, string>, expected: Map<string, string>): ReadonlyArray<string> =>
  [...new Set([...found.keys(), ...expected.keys()])].filter((key) => found.get(key) !== expected.get(key))

describe("a batch of many small rows", () => {
  it.live("is committed in parts only if it is scattered over a large table", () =>
    Effect.flatMap(Effect.flatMap(temporaryDirectory, open), (environment) =>
      Effect.promise(async () => {
        const fill = (step: number, bytes: number): Batch => {
          const batch = new Batch()
          for (let i = 0; i < 5000; i++) {
            const key = Buffer.from(String(i * step % 5000).padStart(8, "0"))
            batch.put(environment.rows("a"), key, Buffer.alloc(bytes))
          }
          return batch
        }
        assert.isFalse(fill(701, 100).isScattered)
        await environment.commit(fill(1, 3000))
        const suits = [fill(701, 100), fill(1, 100), fill(701, 3000)].map((batch) => batch.isScattered)
        assert.deepStrictEqual(suits, [true, false, false])
      })))

  it.live("has the effect of its changes in their order, between ordinary commits, and leaves views as they are", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const model = new Map<string, string>()
      yield* Effect.scoped(Effect.flatMap(open(directory), (environment) =>
        Effect.promise(async () => {
          for (const [round, count] of [5000, 100, 40_000, 5000, 100].entries()) {
            const before = new Map(model)
            const batch = scatter(environment, model, round, count)
            const transaction = environment.snapshot()
            await environment.commit(batch)
            assert.isEmpty(differences(readAll(environment), model))
            assert.isEmpty(differences(readAll(environment, { transaction }), before))
            transaction.done()
          }
        })))
      const again = yield* open(directory)
      MetaRows.openUnsafe(again, "state")
      assert.isEmpty(differences(readAll(again), model))
    }))

  it.live("fills its pages if it comes in key order, and also stores a row that only seems to be the last", () =>
    Effect.flatMap(Effect.flatMap(temporaryDirectory, open), (environment) =>
      Effect.promise(async () => {
        const rows = environment.rows("a")
        for (const first of [1000, 1600]) {
          const batch = new Batch()
          for (let i = first; i < first + 600; i++) batch.put(rows, Buffer.from(String(i)), Buffer.alloc(1100))
          if (first > 1000) batch.put(rows, Buffer.from("z"), Buffer.alloc(1))
          if (first > 1000) batch.put(rows, Buffer.from("y"), Buffer.alloc(1100))
          await environment.commit(batch)
        }
        assert.strictEqual(rows.getKeysCount(), 1202)
        assert.isBelow(environment.fileBytes, 1.4 * 1200 * 1100)
      })))

  it.live("reuses the pages that it frees", () =>
    Effect.flatMap(Effect.flatMap(temporaryDirectory, open), (environment) =>
      Effect.promise(async () => {
        const sizes: Array<number> = []
        for (let round = 0; round < 12; round++) {
          await environment.commit(scatter(environment, new Map(), round % 2, 4500))
          sizes.push(environment.fileBytes)
        }
        assert.isBelow(sizes[11]!, 1.25 * sizes[5]!)
      })))

  it.live("is not committed at all if its last change fails, and stops the store", () =>
    Effect.flatMap(Effect.flatMap(temporaryDirectory, open), (environment) =>
      Effect.promise(async () => {
        const batch = scatter(environment, new Map(), 0, 5000)
        batch.put(environment.rows("b"), Buffer.alloc(3000, 255), Buffer.from("its key is too long"))
        const describeFailure = (one: Batch) => environment.commit(one).then(() => "committed", String)
        assert.match(await describeFailure(batch), /a commit to the state failed: .*key size/i)
        assert.isEmpty(readAll(environment))
        assert.include(await describeFailure(scatter(environment, new Map(), 1, 1)), "This node stops")
      })))

  it.live.each(["kill", "exit"])(
    "is whole or absent after a process ends during it (%s)",
    (mode) =>
      Effect.gen(function*() {
        const directory = yield* temporaryDirectory
        const args = [join(directory, "state.mdb"), mode]
        if (mode === "kill") yield* runUntil("commits.ts", args, (lines) => lines.length === 3)
        else assert.deepInclude(yield* runChild("commits.ts", args), { code: 0, stderr: "" })
        const environment = yield* open(directory)
        MetaRows.openUnsafe(environment, "state")
        const values = [...readAll(environment).values()]
        assert.deepStrictEqual([values.length, new Set(values).size], [6000, 1])
        assert.isAtLeast(Number(values[0]), mode === "kill" ? 3 : 2)
      })
  )

  it.live("that was committed in part keeps the state from opening", () =>
    Effect.flatMap(Effect.flatMap(temporaryDirectory, open), (environment) =>
      Effect.promise(async () => {
        const batch = new Batch()
        batch.put(environment.rows("meta"), unfinishedKey, unfinishedKey)
        await environment.commit(batch)
        assert.throws(() => MetaRows.openUnsafe(environment, "state"), "its last commit is incomplete")
      })))
})

/** `distkv upgrade`, against a node in memory (I140). */
import { DistKv } from "@distkv/core"
import { findNodeCalls, firstReleaseOf } from "@distkv/core/internal"
import { ownLevel, ProgramLevel } from "@distkv/core/internal/simulator"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { onGuarded } from "../access/Guarded.ts"
import { onNode } from "../http/Harness.ts"
import { runInProcess } from "./InProcess.ts"

const readLevel = DistKv.useSync((kv) => findNodeCalls(kv)?.readLevel())

const runUpgrade = (...flags: ReadonlyArray<string>) =>
  HttpServer.use(({ url }) => runInProcess(["upgrade", "--endpoint", url, ...flags]))

it.live("a new node has nothing to finish", () =>
  onNode(() =>
    Effect.gen(function*() {
      yield* (yield* DistKv).set("k", "v")
      assert.strictEqual(yield* readLevel, ownLevel)
      assert.include((yield* runUpgrade()).stdout, "no upgrade is pending")
      assert.include(yield* runUpgrade("--finish", "--json"), { status: 0, stdout: `{"upgrade":null}\n` })
    })
  ))

it.live("an upgraded node names its way back, until the command finishes the upgrade", () => {
  let level = ownLevel
  return onNode(() =>
    Effect.gen(function*() {
      yield* (yield* DistKv).set("k", "v")
      level++
      assert.strictEqual(yield* readLevel, ownLevel)
      assert.include((yield* runUpgrade()).stdout, `a rollback to ${firstReleaseOf(ownLevel)} is possible until`)
      assert.include(yield* runUpgrade("--finish"), { status: 0, stdout: "the upgrade is finished\n" })
      assert.strictEqual(yield* readLevel, level)
      assert.include((yield* runUpgrade()).stdout, "no upgrade is pending")
    })
  ).pipe(Effect.provideService(ProgramLevel, () => level))
})

it.live("a token that may only write cannot finish an upgrade", () =>
  onGuarded(function*({ create, url }) {
    const env = { DISTKV_TOKEN: yield* create("deploy", "write") }
    const { status, stderr } = yield* runInProcess(["upgrade", "--finish", "--endpoint", url], { env })
    assert.notStrictEqual(status, 0)
    assert.include(stderr, "admin")
  }))

/** Tests how a node ends if its state cannot be written. A limit on the size of files stands for a full disk. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { spawnSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { clientOf } from "./TestCluster.ts"
import { eventually, patience, startNode, temporaryDirectory, testLimitMs, within } from "./TestNode.ts"

const valueBytes = 1_000_000
const hasPrlimit = spawnSync("prlimit", ["--version"]).status === 0

/** This many values start a checkpoint. They outgrow a segment of the log, so the limit stops only the state. */
const values = 18
const env = { DISTKV_CHECKPOINT_INTERVAL: "10s", DISTKV_CHECKPOINT_BYTES: `${values * valueBytes}` }

describe.runIf(hasPrlimit)("a checkpoint that cannot be written", () => {
  it.live("stops the node with status 1 and the cause, and loses no write", () =>
    Effect.gen(function*() {
      const dir = path.join(yield* temporaryDirectory, "n1")
      const node = yield* startNode(dir, ["--node-id", "n1", "--bootstrap"], { env })
      yield* node.serves
      const client = yield* clientOf([node])
      let acknowledged = 0
      // Large values make lmdb's message long. Version 3.5.6 overflowed its buffer with it, and aborted the process.
      const write = Effect.suspend(() => client.set(`k${acknowledged}`, new Uint8Array(valueBytes))).pipe(
        Effect.map(() => acknowledged++)
      )
      yield* Effect.replicateEffect(write, values)
      const size = yield* eventually(
        "the first checkpoint is written",
        patience,
        Effect.sync(() => fs.statSync(path.join(dir, "state.mdb")).size).pipe(
          Effect.map((bytes) => bytes > values * valueBytes ? bytes : undefined)
        )
      )
      assert.strictEqual(spawnSync("prlimit", [`--pid=${node.pid}`, `--fsize=${size}`]).status, 0)
      const writing = yield* Effect.forkScoped(Effect.replicateEffect(write, values))
      const ended = yield* within("the node stops", patience, node.ended, node.stderr)
      yield* Fiber.interrupt(writing)
      assert.deepStrictEqual([ended.status, ended.signal], [1, null], ended.stderr)
      assert.match(ended.stderr, /commit to the state failed.*(File too large|Input\/output error)/)

      const restarted = yield* startNode(dir, [])
      yield* restarted.serves
      assert.lengthOf((yield* (yield* clientOf([restarted])).get(`k${acknowledged - 1}`)).value, valueBytes)
    }), testLimitMs)
})

/** A service that exits while its node's thread commits all the time. Argument: the data directory. */
import { DistKv } from "@distkv/core"
import { ServerLayer } from "@distkv/server"
import { Effect } from "effect"

const node = ServerLayer.layerWithoutHttp({
  dataDir: process.argv.at(-1)!,
  raft: { host: "127.0.0.1", port: 0 },
  bootstrap: true,
  storage: { log: "lmdb" },
  settings: { checkpointInterval: 10 },
  thread: true
})

const program = Effect.gen(function*() {
  const kv = yield* DistKv
  let count = 0
  const write = Effect.suspend(() => kv.set(`key${count++}`, "value", { timeout: "1 minute" }))
  const exitLater = Effect.sync(() => count > 20_000 && process.exit(7))
  yield* Effect.replicateEffect(Effect.forever(Effect.andThen(write, exitLater)), 4000, { concurrency: "unbounded" })
})

await Effect.runPromise(Effect.provide(program, node))

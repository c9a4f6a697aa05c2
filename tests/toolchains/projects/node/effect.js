/** A node of the API for Effect, and one of the bundle, share the process and its one instance of LMDB. */
import { DistKv } from "distkv"
import { open } from "distkv/promises"
import { ServerLayer } from "distkv/server"
import { Effect, References } from "effect"

const [folder] = process.argv.slice(2)
const visit = Effect.gen(function*() {
  const other = yield* Effect.promise(() => open({ dataDir: `${folder}/promises` }))
  const kv = yield* DistKv
  const seen = [(yield* kv.list({ prefix: "" })).entries.length, (yield* Effect.promise(() => other.get("a")))?.text()]
  yield* kv.set("a", "effect")
  yield* Effect.promise(() => other.set("a", "promises").then(() => other.close()))
  return [...seen, new TextDecoder().decode((yield* kv.get("a")).value)].join(" ")
}).pipe(
  Effect.provide(
    ServerLayer.layerWithoutHttp({ dataDir: `${folder}/effect`, bootstrap: true, transport: { port: 0 } })
  ),
  Effect.provideService(References.MinimumLogLevel, "Warn")
)
await Effect.runPromise(visit)
console.log(await Effect.runPromise(visit))

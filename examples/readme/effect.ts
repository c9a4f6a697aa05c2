import { awaitReady, DistKv, DistKvLayer } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Effect, Layer } from "effect"

const Store = DistKvLayer.config.pipe(Layer.provide([SshTransport.config, LmdbStorage.config]))
const program = Effect.gen(function*() {
  const kv = yield* DistKv
  yield* awaitReady()
  yield* Effect.log(yield* kv.set("greeting", "hello"))
})
await Effect.runPromise(Effect.provide(program, Store))

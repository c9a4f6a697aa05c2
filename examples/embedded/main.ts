import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { awaitReady, DistKv, DistKvLayer } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Console, Effect, Layer } from "effect"

/** The node in this process. `DISTKV_SECRET` and `DISTKV_PEERS` are the same for all replicas. */
export const Store = DistKvLayer.config.pipe(Layer.provide([SshTransport.config, LmdbStorage.config]))

/** Increments a counter that all nodes share, atomically. */
export const visit = Effect.gen(function*() {
  const kv = yield* DistKv
  const { result } = yield* kv.modify("visits", (entry) => {
    const count = entry === null ? 1 : Number(new TextDecoder().decode(entry.value)) + 1
    return [count, { value: String(count) }]
  })
  return result
})

if (import.meta.main) {
  const program = awaitReady().pipe(Effect.andThen(visit), Effect.flatMap((count) => Console.log(`visit ${count}`)))
  NodeRuntime.runMain(Effect.provide(program, Store))
}

import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { awaitReady, Counter, DistKvLayer } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Console, Effect, Layer } from "effect"

/** The node in this process. `DISTKV_SECRET` and `DISTKV_PEERS` are the same for all replicas. */
export const Store = DistKvLayer.config.pipe(Layer.provide([SshTransport.config, LmdbStorage.config]))

/** Increments a counter that all nodes share, atomically. */
export const visit = Effect.map(Counter.increment("visits"), ({ value }) => value)

if (import.meta.main) {
  const program = awaitReady().pipe(Effect.andThen(visit), Effect.flatMap((count) => Console.log(`visit ${count}`)))
  NodeRuntime.runMain(Effect.provide(program, Store))
}

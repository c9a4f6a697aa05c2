import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { DistKv, DistKvLayer } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Console, Effect, Layer } from "effect"

/** The first node of a cluster, with its keys and data in `directory`. Other nodes use `start: { join: [...] }`. */
export const store = (directory: string) =>
  DistKvLayer({ start: "bootstrap" }).pipe(
    Layer.provide([SshTransport.layer({ dataDir: directory }), LmdbStorage.layer({ directory })])
  )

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
  const program = Effect.flatMap(visit, (count) => Console.log(`visit ${count}`))
  NodeRuntime.runMain(Effect.provide(program, store("./visits")))
}

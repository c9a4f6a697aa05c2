/** A service with a node, which blocks its event loop for 3 s on SIGUSR2. */
import { DistKv } from "distkv"
import { Effect } from "effect"
import { Store, writeReadyFile } from "./ServiceNode.ts"

const serve = Effect.gen(function*() {
  const kv = yield* DistKv
  process.on("SIGUSR2", () => {
    for (const ends = performance.now() + 3000; performance.now() < ends;);
    // A failure is an unhandled rejection, which ends the process and so the scenario.
    void Effect.runPromise(kv.set("unblocked", "yes")).then(() => console.log("wrote after the block"))
  })
  yield* writeReadyFile
  return yield* kv.stopped
})

await Effect.runPromise(Effect.provide(serve, Store))

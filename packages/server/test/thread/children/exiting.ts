/** A service that exits when `slowBatches.ts` or `slowReads.ts` tells it to. Argument: the data directory. */
import { ServerLayer } from "@distkv/server"
import { Effect, Layer } from "effect"
import { BroadcastChannel } from "node:worker_threads"

if (process.env["AT_ONCE"] === "true") Reflect.set(process, Symbol.for("distkv exits at once"), true)
new BroadcastChannel("batches").addEventListener("message", () => process.exit(7))

const raft = { host: "127.0.0.1", port: 0 }
const node = ServerLayer.layerWithoutHttp({ dataDir: process.argv.at(-1)!, raft, bootstrap: true, thread: true })
await Effect.runPromise(Layer.launch(node))

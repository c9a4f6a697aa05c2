/**
 * A service with a node, which blocks its event loop for 3 s on SIGUSR2. It takes the flags of `distkv start` that
 * scenarios use, and `--thread`.
 */
import { DistKv } from "distkv"
import { ServerLayer } from "distkv/server"
import { Effect } from "effect"
import { renameSync, writeFileSync } from "node:fs"
import { parseArgs } from "node:util"

const text = { type: "string", default: "" } as const
const { values } = parseArgs({
  strict: false,
  options: { "data-dir": text, "ready-file": text, raft: text, http: text, thread: { type: "boolean" } }
})
const [readyFile, raft, http] = [String(values["ready-file"]), String(values.raft), `http://${String(values.http)}`]

const parseAddress = (url: string) => ({ host: new URL(url).hostname, port: Number(new URL(url).port) })

const Store = ServerLayer.layer({
  dataDir: String(values["data-dir"]),
  raft: parseAddress(`ssh://${raft}`),
  http: parseAddress(http),
  insecureHttp: true,
  thread: values.thread === true
})

const serve = Effect.gen(function*() {
  const kv = yield* DistKv
  process.on("SIGUSR2", () => {
    for (const ends = performance.now() + 3000; performance.now() < ends;);
    // A failure is an unhandled rejection, which ends the process and so the scenario.
    void Effect.runPromise(kv.set("unblocked", "yes")).then(() => console.log("wrote after the block"))
  })
  const { nodeId } = yield* kv.status
  writeFileSync(`${readyFile}.new`, JSON.stringify({ nodeId, pid: process.pid, raft, http }))
  renameSync(`${readyFile}.new`, readyFile)
  return yield* kv.stopped
})

await Effect.runPromise(Effect.provide(serve, Store))

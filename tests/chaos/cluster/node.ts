/**
 * A node with settings that have no flags. It composes the server's layers as `distkv start` does, and accepts only the
 * flags that chaos runs pass:
 *
 *   node tests/chaos/cluster/node.ts '{"limits":{"logEntries":10}}' start --data-dir …
 */
import { DistKv, type SettingsInput } from "@distkv/core"
import { HttpServer, ServerLayer } from "@distkv/server"
import { Context, Duration, Effect, Exit, Layer } from "effect"
import { renameSync, writeFileSync } from "node:fs"
import { flushCompileCache } from "node:module"
import { parseArgs } from "node:util"

const [settingsJson = "{}", , ...args] = process.argv.slice(2)
const settings: SettingsInput = JSON.parse(settingsJson)
const { values } = parseArgs({
  args,
  options: {
    "data-dir": { type: "string", default: "" },
    "node-id": { type: "string" },
    "ready-file": { type: "string", default: "" },
    raft: { type: "string", default: "" },
    advertise: { type: "string" },
    http: { type: "string" },
    "log-level": { type: "string" },
    "election-timeout": { type: "string", default: "" },
    heartbeat: { type: "string", default: "" },
    "disk-reserve": { type: "string" },
    bootstrap: { type: "boolean", default: false },
    join: { type: "string" }
  }
})

const milliseconds = (text: string): Duration.Duration => Duration.millis(Number.parseInt(text, 10))
const [host = "", port = ""] = values.raft.split(":")

const node = ServerLayer.layer({
  dataDir: values["data-dir"],
  raft: { host, port: Number(port) },
  http: { host: "127.0.0.1", port: 0 },
  nodeId: values["node-id"],
  advertise: values.advertise,
  bootstrap: values.bootstrap,
  electionTimeout: milliseconds(values["election-timeout"]),
  heartbeat: milliseconds(values.heartbeat),
  clockDrift: undefined,
  trust: "file",
  diskReserveBytes: values["disk-reserve"] === undefined ? undefined : Number(values["disk-reserve"]),
  markFile: undefined,
  settings: { ...settings, ...(values.join === undefined ? {} : { start: { join: [values.join] } }) }
})

const serve = Effect.gen(function*() {
  const context = yield* Layer.build(node)
  const ready = `${values["ready-file"]}.${process.pid}.tmp`
  const { address, nodeId } = yield* Context.get(context, DistKv).status
  const http = Context.get(context, HttpServer).url
  writeFileSync(ready, JSON.stringify({ nodeId, pid: process.pid, raft: address, http }))
  renameSync(ready, values["ready-file"])
  // Node saves the cache only at a normal exit, and this process will be killed.
  flushCompileCache()
  // The node runs until it is killed, the run ends, or it fails.
  yield* Context.get(context, DistKv).stopped
}).pipe(Effect.scoped)

process.on("disconnect", () => process.exit())
Effect.runFork(serve).addObserver((exit) => {
  if (Exit.isFailure(exit)) console.error(String(exit.cause))
  process.exit(1)
})

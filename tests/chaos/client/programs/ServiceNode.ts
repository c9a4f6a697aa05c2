/** The node of a service. It takes the flags of `distkv start` that scenarios use, and `--thread`. */
import { DistKv } from "distkv"
import { ServerLayer } from "distkv/server"
import { Effect } from "effect"
import { renameSync, writeFileSync } from "node:fs"
import { parseArgs } from "node:util"

const text = { type: "string", default: "" } as const
const flag = { type: "boolean" } as const
const { values } = parseArgs({
  strict: false,
  options: {
    "data-dir": text,
    "ready-file": text,
    "node-id": text,
    raft: text,
    http: text,
    join: text,
    bootstrap: flag,
    thread: flag,
    "with-redis": flag
  }
})
const [readyFile, raft] = [String(values["ready-file"]), String(values.raft)]

export const dataDir = String(values["data-dir"])
export const http = `http://${String(values.http)}`

const parseAddress = (url: string) => ({ host: new URL(url).hostname, port: Number(new URL(url).port) })

export const Store = ServerLayer.layer({
  dataDir,
  nodeId: String(values["node-id"]),
  raft: parseAddress(`ssh://${raft}`),
  http: parseAddress(http),
  insecureHttp: true,
  bootstrap: values.bootstrap === true,
  join: values.join === "" ? undefined : [String(values.join)],
  redis: values["with-redis"] === true,
  thread: values.thread === true
})

/** Tells the scenario that the node listens. */
export const writeReadyFile: Effect.Effect<void, unknown, DistKv> = Effect.gen(function*() {
  const { nodeId } = yield* (yield* DistKv).status
  writeFileSync(`${readyFile}.new`, JSON.stringify({ nodeId, pid: process.pid, raft, http }))
  renameSync(`${readyFile}.new`, readyFile)
})

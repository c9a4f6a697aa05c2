/** A bare `node:http` server under `wrk`: the upper limit for an HTTP interface on Node. */
import { end, pidOf } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import type { Cluster, Contender } from "../Contender.ts"
import { wrk } from "../load/Wrk.ts"
import { startScript } from "./Programs.ts"

export interface BareHttp extends Cluster {
  readonly address: () => string
}

export const bareHttp = (): BareHttp => {
  let child: ChildProcess | undefined
  let port = 0
  return {
    name: "node:http",
    address: () => `127.0.0.1:${port}`,
    start: async () => {
      child = startScript(new URL("bare-http.ts", import.meta.url), [])
      const [message]: Array<unknown> = await once(child, "message")
      port = Number(message)
    },
    ready: () => Promise.resolve(),
    fill: () => Promise.resolve(),
    processes: () => child === undefined ? [] : [{ name: "server", pid: pidOf(child) }],
    stop: async () => {
      if (child !== undefined) await end(child)
    }
  }
}

export const bareHttpContender = (server: BareHttp): Contender => ({
  name: "node:http",
  describe: "a node:http server that answers from memory, under wrk",
  clusters: [server],
  load: (level, ms) => wrk([server.address()], level, ms)
})

/** Processes that each hold one client of a cluster, with Node's default options. */
import { end, pidOf, spawnChild } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { join } from "node:path"
import type { Cluster, Contender } from "../Contender.ts"
import type { ClientKind, ClientReply, ClientRequest } from "./Protocol.ts"
import { mergeResults, request } from "./Services.ts"

/** The name of a client's process in measurements. */
export const clientProcess = "client"

export interface ClientContender extends Contender {
  /** Starts that many more idle watches. Returns the number of watches that have ended so far. */
  readonly watch: (count: number) => Promise<number>
}

/** One client of `servers`. `findEndpoints` is called before each load. */
export const clientContender = (
  kind: ClientKind,
  describe: string,
  servers: Cluster,
  findEndpoints: () => ReadonlyArray<string>
): ClientContender => {
  const children: Array<ChildProcess> = []
  const ask = (message: ClientRequest) => request<ClientReply>(children[0]!, message)
  const client: Cluster = {
    name: kind,
    start: async () => {
      const script = join(import.meta.dirname, "client.ts")
      children.push(spawnChild([process.execPath, ...process.execArgv, script, kind], {
        stdio: ["ignore", 2, 2, "ipc"]
      }))
    },
    ready: async () => {},
    fill: servers.fill,
    processes: () => children.map((child) => ({ name: clientProcess, pid: pidOf(child) })),
    stop: async () => {
      await Promise.all(children.splice(0).map((child) => end(child)))
    }
  }
  return {
    name: kind,
    describe,
    clusters: [servers, client],
    load: async (level, ms) => {
      const reply = await ask({ ask: "load", endpoints: findEndpoints(), level, ms })
      if (reply.answer !== "load") throw new Error(`${kind} answered a load with "${reply.answer}"`)
      return mergeResults([reply.result])
    },
    watch: async (count) => {
      const reply = await ask({ ask: "watch", endpoints: findEndpoints(), count })
      if (reply.answer !== "watch") throw new Error(`${kind} answered a watch with "${reply.answer}"`)
      return reply.ended
    }
  }
}

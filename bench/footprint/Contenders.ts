/** The processes of `caller.ts` as contenders. */
import { end, pidOf, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { startScript } from "../clusters/Programs.ts"
import { mergeResults, request } from "../clusters/Services.ts"
import type { Cluster, Contender } from "../Contender.ts"
import type { Kind } from "./caller.ts"
import type { Project } from "./Installs.ts"

export interface Caller {
  readonly child: ChildProcess
  /** The URL of its node, for the kind `serve`. */
  readonly url: string
}

export const startCaller = ({ entry }: Project, kind: Kind, place: string): Promise<Caller> =>
  new Promise((resolve, reject) => {
    const child = startScript(new URL("caller.ts", import.meta.url), [entry, kind, place])
    child.once("exit", (code) => reject(new Violation(`the process for ${kind} has ended with ${code}`)))
    child.once("message", ({ url }: { readonly url: string | null }) => resolve({ child, url: url ?? "" }))
  })

/** With `connect`, the callers have a node of the same package in another process. */
export const makeContender = (name: string, project: Project, kind: "open" | "connect", dataDir: string): Contender => {
  const callers: Array<Caller> = []
  const cluster: Cluster = {
    name,
    start: async () => {
      callers.push(await startCaller(project, kind === "open" ? "open" : "serve", dataDir))
      if (kind === "connect") callers.push(await startCaller(project, "connect", callers[0]!.url))
    },
    ready: async () => {},
    fill: async () => {},
    processes: () => callers.map(({ child }, i) => ({ name: i === 0 ? "node" : "client", pid: pidOf(child) })),
    stop: async () => void await Promise.all(callers.splice(0).map(({ child }) => end(child)))
  }
  const load: Contender["load"] = async (level, ms) => {
    const reply = await request(callers.at(-1)!.child, { ask: "load", level, ms })
    if (reply.answer !== "load") throw new Error(`${name} answered a load with "${reply.answer}"`)
    return mergeResults([reply.result])
  }
  return { name, describe: name, clusters: [cluster], load }
}

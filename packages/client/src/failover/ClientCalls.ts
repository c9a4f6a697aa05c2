/** The calls of `DistKvClient`. Those on entries take the way of `RemoteDistKv`; the others are HTTP requests. */
import { capturing, defaultTimeoutMs, InvalidRequest, readMillis } from "@distkv/core/internal/contract"
import { Effect, Exit, identity } from "effect"
import type { Failure } from "../calls/Link.ts"
import type { Chooser } from "../choice/Chooser.ts"
import { maxTimeoutMs } from "../contract/Timeout.ts"
import type { DistKvClient } from "../DistKvClient.ts"
import type { Asker, Reply } from "../http/Operation.ts"
import { overHttp } from "../http/OverHttp.ts"
import { makeReads, makeWrites } from "../service/EntryCalls.ts"
import type { Remote } from "../service/Remote.ts"
import { remoteOverChooser } from "./Cluster.ts"
import type { NodeLink } from "./NodeLink.ts"
import { type Request, runRequest } from "./Requests.ts"

type Client = typeof DistKvClient.Service

const makeAsker = (chooser: Chooser<NodeLink>): Asker => ({
  ask: (kind, timeout, call) => {
    const exact = readMillis("timeout", timeout ?? defaultTimeoutMs)
    if (typeof exact !== "number") return Effect.fail(exact)
    const timeoutMs = Math.ceil(exact)
    if (timeoutMs < 1 || timeoutMs > maxTimeoutMs) {
      return Effect.fail(new InvalidRequest({ message: `timeout must be between 1 ms and ${maxTimeoutMs} ms` }))
    }
    const request: Request<NodeLink> = { name: "request", send: (link, attempt) => link.http.request(call, attempt) }
    // The status must come from a node without a leader too.
    const demands = { kind, needsLeader: kind !== "read", timeoutMs }
    return runRequest<NodeLink, Reply, Failure>(chooser, request, demands, undefined, identity)
  }
})

export const makeClientCalls = (chooser: Chooser<NodeLink>): Client => {
  const http = overHttp(makeAsker(chooser))
  // A command makes one write, for which a session would be a second commit.
  const remote = remoteOverChooser(chooser, 1)
  // This client does not convert failures to those of `DistKv`.
  const unconverted = { ...remote, call: (call, timeoutMs) => remote.call(call, timeoutMs, identity) } as Remote
  const checked = { ...makeReads(unconverted), ...makeWrites(unconverted) }
  /** The checks are stricter than this client, which ignores unknown options. So HTTP decides on what they refuse. */
  const prefer = <Name extends keyof Client & keyof typeof checked>(name: Name): Client[Name] => {
    const [first, second] = [checked[name], http[name]] as Array<(...args: Array<unknown>) => unknown>
    return capturing((...args: Array<unknown>) => {
      const call = first!(...args)
      return Exit.isExit(call) ? second!(...args) : call
    }) as Client[Name]
  }
  return {
    ...http,
    get: prefer("get"),
    set: prefer("set"),
    delete: prefer("delete"),
    list: prefer("list"),
    deleteRange: prefer("deleteRange"),
    txn: prefer("txn")
  }
}

/** The ways in which idle watchers are connected, and two controls. */
import type { Servers } from "../clusters/Servers.ts"
import { formatKey } from "./Callers.ts"
import { makeWatchable, type Watchable } from "./Watchers.ts"

export interface Arrangement {
  readonly name: string
  /** The keys for `Watchers`, one per connection. */
  readonly connections: ReadonlyArray<string>
  readonly watchable: (cluster: Servers) => Watchable
}

/**
 * Alternates between keys and prefixes. They lie among the written keys and have the same length, so that comparing
 * with the first or last one cannot cut a search short.
 */
const makeRange = (i: number): Record<string, string> => ({
  [i % 2 === 0 ? "key" : "prefix"]: formatKey(i).slice(0, -1) + "abcdefghij"[i % 10]!
})

const get: Watchable["request"] = (host, target) => `GET ${target} HTTP/1.1\r\nHost: ${host}\r\n\r\n`

export const makeArrangements = (count: number): ReadonlyArray<Arrangement> => {
  const ranges = Array.from({ length: count }, (_, i) => makeRange(i))
  const shares = [0, 1, 2].map((node) => ranges.filter((_, i) => i % 3 === node))
  const many: Watchable["request"] = (host, node) => {
    const body = JSON.stringify({ watches: shares[Number(node)]!.map((range, id) => ({ id: String(id), ...range })) })
    return `POST /v1/watch HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\n` +
      `Content-Length: ${body.length}\r\n\r\n${body}`
  }
  const begun = `"type":"started","id":"${shares[2]!.length - 1}"`
  return [
    {
      name: "one stream per node",
      connections: ["0", "1", "2"],
      watchable: (cluster) => ({ ...makeWatchable(cluster), request: many, begun })
    },
    {
      name: "a connection each",
      connections: ranges.map((range) => `/v1/watch?${new URLSearchParams(range).toString()}`),
      watchable: (cluster) => ({ ...makeWatchable(cluster), request: get })
    },
    // This shows what the sockets alone cost.
    {
      name: "as many connections without watches",
      connections: ranges.map(() => "/livez"),
      watchable: (cluster) => ({ ...makeWatchable(cluster), request: get, begun: "ok\n" })
    },
    // This shows the noise of the measurement.
    { name: "control without watchers", connections: [], watchable: makeWatchable }
  ]
}

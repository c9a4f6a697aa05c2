/** Callers in this process that take and release a lock over HTTP. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { Effect } from "effect"
import { once } from "node:events"
import { type IncomingMessage, request } from "node:http"
import { text } from "node:stream/consumers"
import type { Level, LoadResult } from "../Contender.ts"
import { repeat } from "./Callers.ts"
import { mergeHistograms, summarizeLatency } from "./Percentiles.ts"

const send = (method: string, url: string, body?: string) =>
  Effect.tryPromise(async () => {
    const sent = request(url, { method, headers: { "content-type": "application/json" } }).end(body)
    const [reply] = await once(sent, "response") as [IncomingMessage]
    const answer = await text(reply)
    if (reply.statusCode !== 200) throw new Error(`${method} ${url}: ${answer}`)
  })

/** With a lease for each lock, callers use `withLock`. With a kept one, they use the routes of locks. */
export const lockOverHttp = (address: string, { clients, lock }: Level, ms: number): Promise<LoadResult> =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    const leases = yield* Effect.replicateEffect(kv.lease({ ttl: "30 seconds" }), lock === "kept" ? clients : 0)
    const url = `http://${address}/v1/locks/bench`
    const byRoutes = (id: number) =>
      Effect.andThen(send("POST", url, `{"lease":${id}}`), send("DELETE", `${url}?lease=${id}`))
    const { latencies, ...done } = yield* repeat(
      clients,
      ms,
      (caller) => lock === "kept" ? byRoutes(leases[caller]!.id) : kv.withLock("bench")(Effect.void)
    )
    return { ...done, latency: summarizeLatency(mergeHistograms([latencies])) }
  }).pipe(
    Effect.scoped,
    Effect.provide(RemoteDistKv.layer({ endpoints: [address], webSocket: false })),
    Effect.runPromise
  )

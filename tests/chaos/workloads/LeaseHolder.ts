/**
 * Lease holders beside one node. Each attaches a key to a lease, keeps the lease alive for a while, and then revokes it
 * or lets it expire. It reports the time until which it could rely on the lease.
 */
import { nowMicros } from "@distkv/harness"
import type { Prng } from "@distkv/simulator"
import { Agent } from "node:http"
import { setTimeout as sleep } from "node:timers/promises"
import type { HeldKey } from "./Protocol.ts"
import { type Reply, sendRequest } from "./Request.ts"

const ttlMs = 2000
/** Keep-alives per time to live. */
const keepAlivesPerTtl = 4
const maxKeepAlives = 12
const timeoutMs = 500
const graceMs = 500
const pauseMs = 100

/** A holder may rely on its lease for the time to live, counted from when it sent its last successful call. */
const reliesUntil = (sent: number, body: string): number => sent + Number(JSON.parse(body).ttl) * 1000

/** Holds one lease after another until `isOver`. */
export const hold = async (
  name: string,
  random: Prng,
  base: () => string | null,
  isOver: () => boolean,
  report: (held: HeldKey) => void
): Promise<void> => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const call = async (method: string, path: string, body?: string): Promise<Reply | null> => {
    const at = base()
    const headers: Record<string, string> = body === undefined ? {} : { "Content-Type": "application/json" }
    try {
      if (at === null) return null
      return await sendRequest(agent, at, method, `${path}timeout=${timeoutMs}ms`, timeoutMs + graceMs, body, headers)
    } catch {
      // A call without a reply counts as failed.
      return null
    }
  }
  for (let serial = 1; !isOver(); serial++) {
    await sleep(pauseMs)
    let sent = nowMicros()
    const granted = await call("POST", "/v1/leases?", JSON.stringify({ ttl: `${ttlMs}ms` }))
    if (granted?.status !== 200) continue
    let until = reliesUntil(sent, granted.body)
    const { id } = JSON.parse(granted.body) as { id: string }
    const key = `held/${name}/${serial}`
    const written = await call("PUT", `/v1/kv/${encodeURIComponent(key)}?lease=${id}&`, name)
    if (written?.status !== 200) continue
    for (let left = random.int(1, maxKeepAlives); left > 0 && !isOver() && nowMicros() < until; left--) {
      await sleep(ttlMs / keepAlivesPerTtl)
      sent = nowMicros()
      const kept = await call("POST", `/v1/leases/${id}/keepalive?`)
      if (kept?.status === 404) break
      if (kept?.status === 200) until = reliesUntil(sent, kept.body)
    }
    report({ key, until })
    if (random.chance(0.3)) await call("DELETE", `/v1/leases/${id}?`)
  }
  agent.destroy()
}

/**
 * Holders of leases beside one node. Each attaches a key to a lease, keeps the lease alive for a while, and then
 * revokes it or lets it end. It notes until when it could rely on the lease.
 */
import type { Prng } from "@distkv/core/testing"
import { Agent } from "node:http"
import { setTimeout as sleep } from "node:timers/promises"
import { nowMicros } from "../run/Waiting.ts"
import type { HeldKey } from "./Protocol.ts"
import { ask, type Reply } from "./Request.ts"

const ttlMs = 2000
/** A lease is kept alive this often in its time to live. */
const perTtl = 4
const mostKeepAlives = 12
const timeoutMs = 500
const graceMs = 500
const pauseMs = 100

/** The last moment at which the holder may rely on the lease, by when its last successful call was sent. */
const reliesUntil = (sent: number, body: string): number => sent + Number(JSON.parse(body).ttl) * 1000

/** Holds one lease after another until `isOver`. */
export const hold = async (
  name: string,
  random: Prng,
  base: () => string | null,
  isOver: () => boolean,
  note: (held: HeldKey) => void
): Promise<void> => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const call = async (method: string, path: string, body?: string): Promise<Reply | null> => {
    const at = base()
    const headers: Record<string, string> = body === undefined ? {} : { "Content-Type": "application/json" }
    try {
      if (at === null) return null
      return await ask(agent, at, method, `${path}timeout=${timeoutMs}ms`, timeoutMs + graceMs, body, headers)
    } catch {
      // The node does not answer, which the holder takes for a keep-alive that has failed.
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
    for (let left = random.int(1, mostKeepAlives); left > 0 && nowMicros() < until; left--) {
      await sleep(ttlMs / perTtl)
      sent = nowMicros()
      const kept = await call("POST", `/v1/leases/${id}/keepalive?`)
      if (kept?.status === 404) break
      if (kept?.status === 200) until = reliesUntil(sent, kept.body)
    }
    note({ key, until })
    if (random.chance(0.3)) await call("DELETE", `/v1/leases/${id}?`)
  }
  agent.destroy()
}

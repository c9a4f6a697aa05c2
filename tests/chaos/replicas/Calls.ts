/** Calls to a replica over HTTP. None of them changes the cluster's membership. */
import { Violation } from "@distkv/harness"
import type { Host } from "./Hosts.ts"

export interface Endpoint {
  readonly host: Host
  /** Default: the port of the node. */
  readonly port?: number | undefined
  readonly readToken: () => string
}

/** The parts of `GET /v1/cluster` that scenarios use. */
export interface ClusterView {
  readonly clusterId: string | null
  readonly nodeId: string
  readonly role: string
  readonly term: string
  readonly members: ReadonlyArray<{
    readonly id: string
    readonly address: string
    readonly voter: boolean
    readonly connected?: boolean
  }>
  readonly replica?: { readonly waiting: string | null; readonly changeCount: number }
}

export const urlFor = ({ host, port = 11_000 }: Endpoint): string => `http://${host.ip}:${port}`

/** Returns the status and the body. Fails if there is no answer in time. */
export const call = async (
  endpoint: Endpoint,
  target: string,
  limitMs: number,
  init: Pick<RequestInit, "method" | "body"> = {}
): Promise<{ readonly ok: boolean; readonly text: string }> => {
  const reply = await fetch(`${urlFor(endpoint)}${target}`, {
    ...init,
    headers: { authorization: `Bearer ${endpoint.readToken()}` },
    signal: AbortSignal.timeout(limitMs)
  })
  return { ok: reply.ok, text: await reply.text() }
}

const readJson = async <A>(endpoint: Endpoint, target: string): Promise<A> => {
  const { ok, text } = await call(endpoint, target, 10_000)
  if (!ok) throw new Violation(`${endpoint.host.name} answered ${target} with ${text}`)
  return JSON.parse(text) as A
}

export const readCluster = (endpoint: Endpoint): Promise<ClusterView> => readJson(endpoint, "/v1/cluster")

interface Page {
  readonly more: boolean
  readonly entries: ReadonlyArray<{ readonly key: string; readonly value: string }>
}

export const readEntries = async (endpoint: Endpoint, prefix: string): Promise<ReadonlyMap<string, string>> => {
  const found = new Map<string, string>()
  let after = ""
  while (true) {
    const { entries, more } = await readJson<Page>(endpoint, `/v1/kv?prefix=${prefix}&limit=1000${after}`)
    for (const { key, value } of entries) found.set(key, Buffer.from(value, "base64").toString())
    if (!more) return found
    after = `&after=${encodeURIComponent(entries.at(-1)?.key ?? "")}`
  }
}

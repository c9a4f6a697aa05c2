/** All that a store holds, as lines. A release reads them before it is killed, and the test reads them again. */
import type { Entry } from "@distkv/core"
import { Stream } from "effect"
import assert from "node:assert/strict"
import { hash } from "node:crypto"
import { farMs, type Site } from "./Subject.ts"

export interface Contents {
  readonly revision: number
  /** The keys without a lease, and those with one. */
  readonly keys: ReadonlyArray<string>
  readonly leasedKeys: ReadonlyArray<string>
  readonly leases: ReadonlyArray<string>
  /** The events of the history, with the entries that they replaced. */
  readonly events: ReadonlyArray<string>
}

const describeValue = (value: Uint8Array | null): string =>
  value === null ? "-" : `${value.length}:${hash("sha256", value).slice(0, 8)}`

const describeEntry = (entry: Omit<Entry, "value"> & { readonly value: Uint8Array | null }): string => {
  const { createRevision, key, leaseId, modRevision, ttl, value, version } = entry
  return [key, createRevision, modRevision, version, leaseId ?? "-", ttl ?? "-", describeValue(value)].join(" ")
}

/** What has a shorter time may or may not have ended when a test reads it. */
const lasts = (ttl: number): boolean => ttl > farMs / 2

const readEvents = async ({ kv, run }: Site, from: number, to: number): Promise<ReadonlyArray<string>> => {
  const messages = await run(Stream.runCollect(Stream.takeUntil(
    kv.watch({ all: true }, { sinceRevision: from, previous: true }),
    (message) => message._tag === "Changes" && message.revision >= to
  )))
  return messages.flatMap((message) =>
    message._tag !== "Changes" ? [] : message.events.map((event) =>
      [
        message.revision,
        event._tag,
        event._tag === "Put" ? describeEntry(event.entry) : event.key,
        event.previous == null ? "" : `after ${describeEntry(event.previous)}`
      ].join(" ")
    )
  )
}

/** With the recorded contents, it reads the same span of the history, or none if that is null. */
export const readContents = async (site: Site, span?: Contents | null): Promise<Contents> => {
  const { has, kv, run } = site
  const { entries, more, revision } = await run(kv.list({ limit: 1000 }))
  assert(!more)
  const leases = has("0.2.0") ? (await run(kv.leases.list())).filter(({ ttl }) => lasts(ttl)) : []
  // Each start changes the keys of Redis' journal.
  const kept = entries.filter(({ key, ttl }) => !key.startsWith("redis/") && lasts(ttl ?? farMs))
  const hasHistory = has("0.2.0") && span !== null
  const historyFrom = hasHistory ? (await run(kv.get("history/cut"))).modRevision + 1 : 0
  return {
    revision,
    keys: kept.filter(({ leaseId }) => leaseId == null).map(describeEntry),
    leasedKeys: kept.filter(({ leaseId }) => leases.some(({ id }) => id === leaseId)).map(describeEntry),
    leases: leases.map(({ id, ttl }) => `${id} ${ttl}`),
    events: hasHistory ? await readEvents(site, historyFrom, span?.revision ?? revision) : []
  }
}

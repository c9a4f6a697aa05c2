/** The leases, with the time they have left and their keys. */
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { call, nullIf } from "../api/Http.ts"
import { duration, plural, visible } from "../model/Format.ts"
import type { Lease } from "../model/Wire.ts"
import { mount } from "../state/Mount.ts"
import { linkToKey } from "../state/Place.ts"
import { unlessFailed, usePolled } from "../state/Polling.ts"
import { rights } from "../state/Session.ts"
import { Filter, Pager } from "../ui/Controls.tsx"
import { Card, Table } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { Few } from "./Few.tsx"
import { loadOwners, owners } from "./Owners.ts"

const pageLeases = 20

/** The node sends no more than these. */
const maxLoaded = 10_000

/** Asks for one lease at a time, to leave the browser's other connections free. */
const load = async (filter: string, page: number, signal: AbortSignal) => {
  const all = (await loadOwners(signal)).filter((names) => names.some((name) => name?.startsWith(filter)))
  const leases: Array<Lease & { readonly owner: string | null }> = []
  for (const [id, owner] of all.slice(page * pageLeases, (page + 1) * pageLeases)) {
    const lease = await call<Lease>(`v1/leases/${id}`, {}, { signal }).catch(nullIf("LeaseNotFound"))
    if (lease !== null) leases.push({ ...lease, owner })
  }
  return { leases, total: all.length }
}

export const LeaseTable = (): VNode => {
  const [{ filter, page }, set] = useState({ filter: "", page: 0 })
  const loaded = usePolled((signal) => load(filter, page, signal), 1500, [filter, page])
  const { leases, total = 0 } = loaded.value ?? {}
  const aside = (
    <>
      {total > 0 && plural(total, "lease")}
      <Filter label="Id or owner starts with" onChange={(text) => set({ filter: text.trim(), page: 0 })} />
    </>
  )
  return (
    <Card title="Leases" aside={aside}>
      <Progress of={loaded} />
      {leases !== undefined && (
        <Table
          columns={["Lease", "Owner", "Time left", "Keys"]}
          empty={unlessFailed(loaded, "No leases found.")}
          rows={leases.map(({ id, keys, owner, remainingMs, ttl }) => ({
            id,
            cells: [
              <span class="mono">{id}</span>,
              visible(owner ?? "–"),
              <>
                <progress max={ttl} value={remainingMs} aria-hidden="true" />
                {duration(remainingMs)} <span class="muted">of {duration(ttl)}</span>
              </>,
              <Few of={keys} show={(key) => <a class="mono" href={linkToKey(key)}>{visible(key)}</a>} />
            ]
          }))}
        />
      )}
      <Pager page={page} hasNext={(page + 1) * pageLeases < total} onTurn={(page) => set({ filter, page })} />
      {owners.value.size >= maxLoaded && (
        <p class="hint">
          Only the first 10,000 leases are shown. <code>distkv lease list</code> lists all.
        </p>
      )}
      {mount === null && rights.value?.role !== "admin" && (
        <p class="hint">Only an admin sees the leases of other tokens.</p>
      )}
    </Card>
  )
}

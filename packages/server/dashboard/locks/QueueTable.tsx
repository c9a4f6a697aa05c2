/** Who holds each lock or leads each election, and who is next. */
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { list } from "../api/Entries.ts"
import { dateAndClock, visible } from "../model/Format.ts"
import { type Contender, type Holder, type Queue, queuesOf } from "../model/Queues.ts"
import { preview } from "../model/Value.ts"
import { linkTo, linkToKey } from "../state/Place.ts"
import { unlessFailed, usePolled } from "../state/Polling.ts"
import { allowedBelow, mayList } from "../state/Session.ts"
import { useStore } from "../state/Store.ts"
import { Filter } from "../ui/Controls.tsx"
import { Card, Table } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { Few } from "./Few.tsx"
import { owners } from "./Owners.ts"

const shownQueues = 50

const load = async (below: string, signal: AbortSignal) => {
  const queues: Array<Queue> = []
  let isCut = false
  for (const prefix of allowedBelow(below)) {
    const page = await list({ prefix, limit: 5000 }, signal)
    // A prefix that ends within a lease id finds only a part of its queue.
    queues.push(...queuesOf(page).filter((queue) => queue.prefix.startsWith(prefix)))
    isCut ||= page.more
  }
  return { queues: queues.slice(0, shownQueues), isCut: isCut || queues.length > shownQueues }
}

const nameHolder = (holder: Holder | null): string =>
  holder === null
    ? "unknown holder"
    : `${visible(holder.host ?? "unknown host")}${holder.pid === null ? "" : `, process ${holder.pid}`}`

export const QueueTable = ({ kind }: { readonly kind: "lock" | "election" }): VNode => {
  const [filter, setFilter] = useState("")
  const loaded = usePolled((signal) => load(`${kind}/${filter}`, signal), 1000, [filter])
  const names = useStore(owners)
  const contender = ({ holder, key, lease, value }: Contender) => {
    const leased = `${visible(names.get(lease ?? "") ?? "lease")} ${lease}`
    return kind === "election"
      ? <a class="mono" href={linkToKey(key)}>{value === "" ? leased : preview(value)}</a>
      : (
        <>
          <a class="mono" href={linkToKey(key)}>{nameHolder(holder)}</a>
          <div class="hint">
            {holder === null ? leased : `requested ${dateAndClock(holder.requestedAt)}; ${leased}`}
          </div>
        </>
      )
  }
  return (
    <Card
      title={kind === "lock" ? "Locks" : "Elections"}
      aside={<Filter label="Name starts with" onChange={setFilter} />}
    >
      <Progress of={loaded} />
      {loaded.value !== undefined && (
        <Table
          columns={["Name", kind === "lock" ? "Held by" : "Leader", "Fencing token", "Waiting"]}
          empty={unlessFailed(loaded, `No ${kind}s found${mayList(`${kind}/`) ? "" : " within your prefixes"}.`)}
          rows={loaded.value.queues.map(({ holders, name, prefix, waiting }) => ({
            id: name,
            cells: [
              <a href={linkTo("keys", { prefix })}>
                <b>{visible(name)}</b>
              </a>,
              <Few of={holders} show={contender} />,
              <Few of={holders} show={(holder) => holder.createRevision} />,
              <Few of={waiting} show={contender} />
            ]
          }))}
        />
      )}
      {loaded.value?.isCut === true && (
        <p class="hint">
          There are too many to show all. Type the beginning of a name.
        </p>
      )}
    </Card>
  )
}

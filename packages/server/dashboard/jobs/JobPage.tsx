/** One job, and the search for its id in all queues. */
import type { FullJobReport, Page } from "@distkv/jobs/internal/reports"
import type { VNode } from "preact"
import { callQueues } from "../api/Queues.ts"
import { coloured } from "../keys/ValueView.tsx"
import { dateAndClock, duration, visible } from "../model/Format.ts"
import { indentedTokens, jsonFlaw } from "../model/Value.ts"
import type { Place } from "../state/Place.ts"
import { unlessFailed, usePolled } from "../state/Polling.ts"
import { Card, Facts, Table } from "../ui/Layout.tsx"
import { Badge, Progress } from "../ui/Notices.tsx"
import { JobButtons } from "./Changes.tsx"
import { describeDistance, linkToJobs, nameWorker, stateTones } from "./Parts.tsx"

const missing = "No job has this id. It has completed, was cancelled or dropped, or was never added. " +
  "To find completed jobs, give the queue the option keepCompleted."

const describeTime = (at: number | null): string | null =>
  at === null ? null : `${dateAndClock(at)}\n${describeDistance(at)}`

const Stored = ({ text, title }: { readonly title: string; readonly text: string }): VNode => {
  const tokens = jsonFlaw(text) === null
    ? indentedTokens(text).map((one) => one.startsWith('"') ? visible(one) : one)
    : null
  return (
    <Card title={title}>
      <pre class="value" tabIndex={0}>{tokens?.map(coloured) ?? text.split("\n").map(visible).join("\n")}</pre>
    </Card>
  )
}

const Job = ({ job }: { readonly job: FullJobReport }): VNode => {
  const { addedAt, attempts, cause, dueAt, finishedAt, id, payload, priority, queue, result, startedAt, state } = job
  return (
    <>
      <section class="card stack job" aria-label="Job">
        <div class="row spread">
          <Badge tone={stateTones[state]} dot>{state}</Badge>
          <JobButtons queue={queue} state={state} jobs={[id]} />
        </div>
        <Facts
          of={{
            "Attempts": String(attempts ?? "–"),
            "Priority": String(priority),
            "Worker": nameWorker(job),
            "Run time": startedAt === null ? null : duration(Math.max(0, (finishedAt ?? Date.now()) - startedAt))
          }}
        />
        <Facts
          of={{
            Added: describeTime(addedAt),
            Due: describeTime(dueAt),
            Started: describeTime(startedAt),
            Ended: describeTime(finishedAt)
          }}
        />
      </section>
      {cause !== null && <Stored title="Last failure" text={cause} />}
      <Stored title="Payload" text={payload} />
      {result !== null && <Stored title="Result" text={result} />}
    </>
  )
}

export const JobPage = ({ place: { key: id, name } }: { readonly place: Place }): VNode => {
  const loaded = usePolled((signal) => callQueues<FullJobReport | null>("job", { name, id }, { signal }), 2000, [
    name,
    id
  ])
  return (
    <>
      <Progress of={loaded} />
      {loaded.value === null
        ? unlessFailed(loaded, <p class="card empty">{missing}</p>)
        : loaded.value && <Job job={loaded.value} />}
    </>
  )
}

/** If only one queue has the id, it opens that job. */
const search = async (id: string, signal: AbortSignal): Promise<ReadonlyArray<FullJobReport>> => {
  const found: Array<FullJobReport> = []
  for (let after: string | null = ""; after !== null;) {
    const page: Page<FullJobReport> = await callQueues("search", { id, after }, { signal })
    found.push(...page.items)
    after = page.next
  }
  if (found.length === 1) location.replace(linkToJobs({ name: found[0]!.queue, key: id }))
  return found
}

export const SearchPage = ({ place: { key } }: { readonly place: Place }): VNode => {
  const loaded = usePolled((signal) => search(key, signal), null, [key])
  const rows = loaded.value?.map(({ payload, queue, state }) => ({
    id: queue,
    cells: [
      <a href={linkToJobs({ name: queue, key })}>{visible(queue)}</a>,
      <div class="mono brief">{visible(payload)}</div>,
      <Badge tone={stateTones[state]}>{state}</Badge>
    ]
  }))
  return (
    <Card
      title="Jobs with this id"
      aside={rows?.length === 0 && <a href={linkToJobs({ name: key })}>Open the queue of this name</a>}
    >
      <Progress of={loaded} />
      {rows && <Table columns={["Queue", "Payload", "State"]} empty={unlessFailed(loaded, missing)} rows={rows} />}
    </Card>
  )
}

/** The first page: problems, charts, and all queues and schedules. */
import type { QueueReport } from "@distkv/jobs/internal/reports"
import type { ComponentChildren, VNode } from "preact"
import { useState } from "preact/hooks"
import { listConditions } from "../../src/http/inspection/JobStates.ts"
import { count, duration, plural, visible } from "../model/Format.ts"
import { mount } from "../state/Mount.ts"
import { useStore } from "../state/Store.ts"
import { type Survey, survey } from "../state/Survey.ts"
import { Filter, Pager } from "../ui/Controls.tsx"
import { Card, Table } from "../ui/Layout.tsx"
import { Badge, Failure } from "../ui/Notices.tsx"
import { ActivityCharts, useActivity } from "./ActivityCharts.tsx"
import { QueueButtons } from "./Changes.tsx"
import { linkToJobs } from "./Parts.tsx"
import { Problems } from "./Problems.tsx"
import { ScheduleTable } from "./Schedules.tsx"

const rowsPerPage = 20

const emptyQueue: Omit<QueueReport, "name"> = {
  waiting: 0,
  delayed: 0,
  running: 0,
  failed: 0,
  retrying: 0,
  mostFailures: 0,
  hung: 0,
  paused: false,
  oldestDueMs: null,
  oldestRunningMs: null
}

interface NamedListProps<A> {
  readonly title: string
  readonly note?: string
  readonly items: ReadonlyArray<A>
  readonly show: (items: ReadonlyArray<A>) => VNode
}

/** It sorts by name and not by state, so that a button stays under the pointer. */
const NamedList = <A extends { readonly name: string }>({ items, note, show, title }: NamedListProps<A>): VNode => {
  const [filter, setFilter] = useState("")
  const [wanted, turn] = useState(0)
  const found = items.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase())).sort((a, b) =>
    a.name < b.name ? -1 : 1
  )
  const lastPage = Math.max(0, Math.ceil(found.length / rowsPerPage) - 1)
  const page = Math.min(wanted, lastPage)
  const hasFilter = items.length > rowsPerPage || filter !== ""
  return (
    <Card title={title} aside={<>{note}{hasFilter && <Filter label="Filter by name" onChange={setFilter} />}</>}>
      {show(found.slice(page * rowsPerPage, (page + 1) * rowsPerPage))}
      <Pager page={page} hasNext={page < lastPage} onTurn={turn} />
    </Card>
  )
}

const toCells = (queue: QueueReport, completed: number | undefined): Array<ComponentChildren> => {
  const { name, oldestDueMs, paused } = queue
  return [
    <div class="row">
      <a href={linkToJobs({ name })}>{visible(name)}</a>
      {listConditions(queue, mount?.stuckAfterMs).map(({ kind, text, tone }) => (
        <Badge key={kind} tone={tone}>{text}</Badge>
      ))}
    </div>,
    ...(["waiting", "delayed", "running", "failed"] as const).map((state) =>
      queue[state] === 0
        ? <span class="muted">0</span>
        : <a class={`number ${state}`} href={linkToJobs({ name, state })}>{count(queue[state])}</a>
    ),
    completed === undefined ? "–" : count(completed),
    oldestDueMs === null ? "–" : duration(oldestDueMs),
    <QueueButtons queue={name} paused={paused} isSchedule={false} />
  ]
}

/** Only a complete survey shows that there are no queues. */
const emptyTexts: Readonly<Record<Survey["progress"], string>> = {
  reading: "Loading…",
  complete: "No queues. A queue is listed while it has jobs, and for an hour after its last one.",
  failed: "The queues cannot be read now. This page keeps trying.",
  closed: "The queues cannot be shown."
}

const describeTotal = (queues: ReadonlyArray<QueueReport>, progress: Survey["progress"]): string => {
  const unfinished = queues.reduce((sum, { delayed, running, waiting }) => sum + waiting + delayed + running, 0)
  const total = `${plural(unfinished, "unfinished job")} in ${plural(queues.length, "queue")}`
  if (progress === "complete") return total
  return queues.length === 0 ? "" : `${total} ${progress === "reading" ? "so far" : "when last read"}`
}

export const Overview = (): VNode => {
  const { error, problems, progress, queues: stored, schedules } = useStore(survey)
  const activity = useActivity()
  const completed = new Map(activity.value?.queues.map((one) => [one.name, one.completed]))
  // A queue whose workers keep up has no keys, so only its activity shows it.
  const drained = progress === "complete" ? Array.from(completed.keys(), (name) => ({ ...emptyQueue, name })) : []
  const byName = new Map([...drained, ...stored].map((queue) => [queue.name, queue]))
  for (const { name } of schedules) byName.delete(`cron/${name}`)
  const queues = [...byName.values()]
  const showQueues = (some: ReadonlyArray<QueueReport>) => (
    <div class="queue-table">
      <Table
        columns={["Queue", "Waiting", "Delayed", "Running", "Failed", "Done in 1 h", "Longest wait", ""]}
        empty={queues.length > 0 && progress === "complete" ? "No queue has such a name." : emptyTexts[progress]}
        rows={some.map((queue) => ({ id: queue.name, cells: toCells(queue, completed.get(queue.name)) }))}
      />
    </div>
  )
  return (
    <>
      <Failure error={error} />
      <Problems of={problems} />
      {(error === undefined || activity.value !== undefined) && <ActivityCharts of={activity} />}
      <NamedList title="Queues" note={describeTotal(queues, progress)} items={queues} show={showQueues} />
      {schedules.length > 0 && (
        <NamedList title="Schedules" items={schedules} show={(some) => <ScheduleTable of={some} />} />
      )}
    </>
  )
}

/** The queues and schedules, and the jobs of one queue. */
import type { FailedElement, Page, QueueReport } from "@distkv/effect/internal"
import type { ComponentChild, VNode } from "preact"
import { useState } from "preact/hooks"
import { listConditions } from "../../src/workflows/JobStates.ts"
import { call } from "../api/Http.ts"
import { count, duration, visible } from "../model/Format.ts"
import { linkTo, type Place } from "../state/Place.ts"
import { useAction, writes } from "../state/Polling.ts"
import { mayWrite } from "../state/Session.ts"
import { Card, Table } from "../ui/Layout.tsx"
import { Badge, Failure, Progress } from "../ui/Notices.tsx"
import { JobList } from "./JobList.tsx"
import { usePages } from "./Pages.tsx"
import { formatTime, PrefixForm, Text } from "./Parts.tsx"
import { Schedules } from "./Schedules.tsx"

const refusals: Readonly<Record<string, string>> = {
  gone: "nothing was changed: the job was retried or dropped in the meantime",
  damaged: "the job is damaged, so it can only be dropped"
}

const FailedList = ({ place: { name, prefix } }: { readonly place: Place }): VNode => {
  const [loaded, pager] = usePages(
    (after, signal) => call<Page<FailedElement>>("dashboard/queues/failed", { prefix, name, after }, { signal }),
    [prefix, name]
  )
  const { error, isBusy, run } = useAction()
  const [dropping, setDropping] = useState<string | null>(null)
  const resolve = (action: "retry" | "drop", handle: string) =>
    run(async () => {
      const resolution = await call<string>(`dashboard/queues/${action}`, { prefix, name, handle }, { method: "POST" })
        .finally(() => writes.set(writes.value + 1))
      if (resolution !== "done") throw new Error(refusals[resolution])
    })
  const offerActions = (handle: string) =>
    dropping === handle
      ? (
        <div class="row">
          <button class="danger" aria-disabled={isBusy} onClick={() => resolve("drop", handle)}>Drop for good</button>
          <button onClick={() => setDropping(null)}>Cancel</button>
        </div>
      )
      : (
        <div class="row">
          <button aria-disabled={isBusy} onClick={(event) => event.detail < 2 && resolve("retry", handle)}>
            Retry
          </button>
          <button onClick={() => setDropping(handle)}>Drop</button>
        </div>
      )
  return (
    <Card title="Failed jobs" aside={visible(name)}>
      <Progress of={loaded} />
      <Failure error={error} />
      {loaded.value !== undefined && (
        <Table
          columns={["Id", "Failed", "Payload", "Cause", ...mayWrite() ? ["Actions"] : []]}
          empty="No failed jobs."
          rows={loaded.value.items.map(({ attempts, cause, failedAt, handle, id, payload }) => ({
            id: handle,
            cells: [
              <span class="mono">{visible(id)}</span>,
              <>
                {formatTime(failedAt)}
                {attempts !== null && <div class="hint">in attempt {attempts}</div>}
              </>,
              <Text of={payload} />,
              <Text of={cause} />,
              ...mayWrite() ? [offerActions(handle)] : []
            ]
          }))}
        />
      )}
      {pager}
    </Card>
  )
}

const toCells = (queue: QueueReport, { name: chosen, prefix }: Place): Array<ComponentChild> => {
  const { delayed, failed, name, oldestDueMs, oldestRunningMs, running, waiting } = queue
  return [
    <div class="row">
      <a href={linkTo("queues", { prefix, name })} aria-current={name === chosen}>{visible(name)}</a>
      {listConditions(queue).map(({ text, tone }) => <Badge key={text} tone={tone}>{text}</Badge>)}
    </div>,
    count(waiting),
    count(delayed),
    <div>
      {count(running)}
      {oldestRunningMs !== null && <div class="hint">oldest {duration(oldestRunningMs)}</div>}
    </div>,
    failed === 0 ? 0 : <Badge tone="bad">{count(failed)}</Badge>,
    oldestDueMs === null ? "–" : duration(oldestDueMs)
  ]
}

export const QueuesView = ({ place }: { readonly place: Place }): VNode => {
  const { prefix } = place
  const [loaded, pager] = usePages(
    (after, signal) => call<Page<QueueReport>>("dashboard/queues", { prefix, after }, { signal }),
    [prefix]
  )
  return (
    <div class="stack workflows queues">
      <h1 class="unseen">Queues</h1>
      <Card title="Queues" aside={<PrefixForm place={place} fallback="queue/" />}>
        <Progress of={loaded} />
        {loaded.value !== undefined && (
          <Table
            columns={["Queue", "Waiting", "Delayed", "Running", "Failed", "Oldest due"]}
            empty="No queues are stored below this prefix."
            rows={loaded.value.items.map((queue) => ({ id: queue.name, cells: toCells(queue, place) }))}
          />
        )}
        {pager}
      </Card>
      <Schedules place={place} />
      {place.name !== "" && <JobList place={place} />}
      {place.name !== "" && <FailedList key={place.name} place={place} />}
    </div>
  )
}

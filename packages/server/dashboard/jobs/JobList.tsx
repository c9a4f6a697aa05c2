/** The jobs of one queue in one state, with the actions for one, some or all of them. */
import type { JobState } from "@distkv/jobs"
import type { FullJobReport, Page } from "@distkv/jobs/internal/reports"
import type { ComponentChildren, VNode } from "preact"
import { useState } from "preact/hooks"
import { callQueues } from "../api/Queues.ts"
import { count, visible } from "../model/Format.ts"
import { unlessFailed } from "../state/Polling.ts"
import { mayWrite } from "../state/Session.ts"
import { Table } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { usePages } from "../workflows/Pages.tsx"
import { actionsOf, JobButtons } from "./Changes.tsx"
import { Cause, linkToJobs, nameWorker, Time } from "./Parts.tsx"

const timeTitles: Readonly<Record<JobState, string>> = {
  waiting: "Due",
  delayed: "Due",
  running: "Started",
  completed: "Completed",
  failed: "Failed"
}

const toCells = (job: FullJobReport, checkbox: ComponentChildren): Array<ComponentChildren> => [
  <div class="pick">
    {checkbox}
    <a class="mono" href={linkToJobs({ name: job.queue, key: job.id })}>{visible(job.id)}</a>
  </div>,
  <div>
    <div class="mono brief">{visible(job.payload)}</div>
    <Cause of={job.state === "completed" ? null : job.cause} />
  </div>,
  <div>
    <Time at={job.finishedAt ?? job.startedAt ?? job.dueAt} />
    <div class="hint">{nameWorker(job)}</div>
  </div>,
  job.attempts ?? "–",
  <JobButtons queue={job.queue} state={job.state} jobs={[job.id]} />
]

interface JobListProps {
  readonly name: string
  readonly state: JobState
  readonly total: number
  /** The moment at which `total` was counted. */
  readonly cutOff: string
}

export const JobList = ({ cutOff, name, state, total }: JobListProps): VNode => {
  const [loaded, pager] = usePages(
    (after, signal) => callQueues<Page<FullJobReport>>("jobs", { name, state, after }, { signal }),
    [name, state]
  )
  const [picked, pick] = useState<ReadonlyArray<string>>([])
  const jobs = loaded.value?.items ?? []
  const ids = jobs.map(({ id }) => id)
  const chosen = ids.filter((id) => picked.includes(id))
  const mayPick = mayWrite() && actionsOf[state].length > 0 && total > 1
  const offer = (label: string, some: ReadonlyArray<string>) => {
    const isChecked = some.length > 0 && some.every((id) => chosen.includes(id))
    const toggle = () => pick(isChecked ? chosen.filter((id) => !some.includes(id)) : [...chosen, ...some])
    return mayPick && <input type="checkbox" aria-label={label} checked={isChecked} onChange={toggle} />
  }
  const hint = state === "completed" ? " They are kept only if the queue has the option keepCompleted." : ""
  return (
    <div class="stack job-table">
      {mayPick && (
        <div class="row spread">
          <label class="pick hint">
            {offer("Select this page", ids)}
            {chosen.length > 0 ? `${chosen.length} selected` : "Select this page"}
          </label>
          {chosen.length > 0
            ? <JobButtons queue={name} state={state} jobs={chosen} suffix=" selected" />
            : <JobButtons queue={name} state={state} jobs={total} cutOff={cutOff} suffix={` all ${count(total)}`} />}
        </div>
      )}
      <Progress of={loaded} />
      {loaded.value !== undefined && (
        <Table
          columns={["Id", "Payload", timeTitles[state], "Attempts", ""]}
          empty={unlessFailed(
            loaded,
            loaded.value.next === null && total === 0 ? `No ${state} jobs.${hint}` : "None on this page."
          )}
          rows={jobs.map((job) => ({ id: job.id, cells: toCells(job, offer(`Select ${job.id}`, [job.id])) }))}
        />
      )}
      {pager}
    </div>
  )
}

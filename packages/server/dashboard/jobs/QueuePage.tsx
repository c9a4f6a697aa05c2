/** One queue or schedule, with its jobs. */
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import type { QueueDetails } from "../../src/http/inspection/JobCalls.ts"
import { jobStates } from "../../src/http/inspection/JobStates.ts"
import { count, visible } from "../model/Format.ts"
import { listJobProblems } from "../model/JobProblems.ts"
import { mount } from "../state/Mount.ts"
import type { Place } from "../state/Place.ts"
import { usePolled } from "../state/Polling.ts"
import { readQueue } from "../state/Survey.ts"
import { Card, Table } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { ActivityCharts, useActivity } from "./ActivityCharts.tsx"
import { JobButtons, QueueButtons } from "./Changes.tsx"
import { JobList } from "./JobList.tsx"
import { linkToJobs, nameWorker, Time } from "./Parts.tsx"
import { Problems } from "./Problems.tsx"
import { ScheduleTable } from "./Schedules.tsx"

const HungHandlers = ({ hung, queue: { name } }: QueueDetails): VNode => (
  <Card title="Hung handlers" aside="Each keeps a slot of its worker until it ends or is cancelled">
    <Table
      columns={["Id", "Started", "Worker", ""]}
      empty=""
      rows={hung.map((one) => ({
        id: `${one.startedAt} ${one.id}`,
        cells: [
          <a class="mono" href={linkToJobs({ name, key: one.id })}>{visible(one.id)}</a>,
          <Time at={one.startedAt} />,
          nameWorker(one),
          <JobButtons queue={name} state="running" jobs={[one.id]} />
        ]
      }))}
    />
  </Card>
)

const Jobs = ({ cutOff, queue, schedule, wanted }: QueueDetails & { readonly wanted: string }): VNode => {
  const { name, paused } = queue
  const [first] = useState(() => (["failed", "running", "waiting", "delayed"] as const).find((one) => queue[one] > 0))
  const state = jobStates.find((one) => one === wanted) ?? first ?? "waiting"
  return (
    <section class="card stack" aria-label="Jobs">
      <div class="row spread">
        <nav class="tabs" aria-label="States">
          {jobStates.map((one) => (
            <a key={one} href={linkToJobs({ name, state: one })} aria-current={one === state}>
              {one} {one !== "completed" && <b>{count(queue[one])}</b>}
            </a>
          ))}
        </nav>
        {schedule === null && <QueueButtons queue={name} paused={paused} isSchedule={false} />}
      </div>
      <JobList key={state} name={name} state={state} cutOff={cutOff} total={state === "completed" ? 0 : queue[state]} />
    </section>
  )
}

export const QueuePage = ({ place: { name, state } }: { readonly place: Place }): VNode => {
  const loaded = usePolled(() => readQueue(name), 2000, [name])
  const activity = useActivity(name)
  const details = loaded.value
  if (details === undefined) return <Progress of={loaded} />
  const schedules = details.schedule === null ? [] : [details.schedule]
  return (
    <>
      <Progress of={loaded} />
      <Problems of={listJobProblems([details.queue], schedules, mount?.stuckAfterMs)} />
      {details.hung.length > 0 && <HungHandlers {...details} />}
      {schedules.length > 0 && (
        <section class="card" aria-label="Schedule">
          <ScheduleTable of={schedules} />
        </section>
      )}
      <ActivityCharts of={activity} />
      <Jobs {...details} wanted={state} />
    </>
  )
}

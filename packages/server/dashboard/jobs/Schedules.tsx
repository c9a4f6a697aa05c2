/** The schedules of `kv.cron`. */
import type { ScheduleReport } from "@distkv/jobs/internal/reports"
import type { ComponentChildren, VNode } from "preact"
import { visible } from "../model/Format.ts"
import { Table } from "../ui/Layout.tsx"
import { Badge } from "../ui/Notices.tsx"
import { QueueButtons } from "./Changes.tsx"
import { Cause, linkToJobs, Time } from "./Parts.tsx"

const tones = {
  hung: "bad",
  late: "bad",
  paused: "warn",
  undeclared: "warn",
  running: "accent",
  waiting: "plain",
  idle: "plain"
} as const

/** A success is shown only while the schedule rests. */
const State = ({ of: { cause, outcome, startedAt, state } }: { readonly of: ScheduleReport }): VNode => (
  <div>
    <div class="row">
      {(state !== "idle" || outcome === null) && (
        <Badge tone={tones[state]}>{state === "undeclared" ? "no process declares it" : state}</Badge>
      )}
      {state === "idle" && outcome === "succeeded" && <Badge tone="good">succeeded</Badge>}
      {outcome === "failed" && <Badge tone="bad">failed</Badge>}
      {startedAt !== null && (
        <span class="hint">
          began <Time at={startedAt} />
        </span>
      )}
    </div>
    <Cause of={cause} />
  </div>
)

const toCells = (schedule: ScheduleReport): Array<ComponentChildren> => {
  const { lastSuccessAt, name, nextAt, pattern, paused, timeZone } = schedule
  return [
    <a href={linkToJobs({ name: `cron/${name}` })}>{visible(name)}</a>,
    <State of={schedule} />,
    <div>
      <span class="mono">{visible(pattern)}</span> <span class="hint">{visible(timeZone)}</span>
    </div>,
    <Time at={lastSuccessAt} />,
    <Time at={paused ? null : nextAt} />,
    <QueueButtons queue={`cron/${name}`} paused={paused} isSchedule />
  ]
}

export const ScheduleTable = ({ of }: { readonly of: ReadonlyArray<ScheduleReport> }): VNode => (
  <div class="schedule-table">
    <Table
      columns={["Schedule", "State", "Pattern", "Last success", "Next", ""]}
      empty="No schedule has such a name."
      rows={of.map((one) => ({ id: one.name, cells: toCells(one) }))}
    />
  </div>
)

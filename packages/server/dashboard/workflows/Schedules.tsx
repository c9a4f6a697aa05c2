/** The schedules of `kv.cron`. */
import type { Page, ScheduleReport } from "@distkv/effect/internal"
import type { ComponentChildren, VNode } from "preact"
import { call } from "../api/Http.ts"
import { visible } from "../model/Format.ts"
import { linkTo, type Place } from "../state/Place.ts"
import { Card, Table } from "../ui/Layout.tsx"
import { Badge, Progress } from "../ui/Notices.tsx"
import { usePages } from "./Pages.tsx"
import { formatTime, Text } from "./Parts.tsx"

const tones = { hung: "bad", late: "bad", paused: "warn", running: "plain", waiting: "plain" } as const

/** A success is shown only while the schedule rests, and is green only if it will run again. */
const State = ({ of: { cause, outcome, startedAt, state } }: { readonly of: ScheduleReport }): VNode => (
  <div>
    {state !== "idle" && state !== "undeclared"
      ? (
        <div>
          <Badge tone={tones[state]}>{state}</Badge>
        </div>
      )
      : outcome === "succeeded"
      ? <Badge tone={state === "idle" ? "good" : "plain"}>succeeded</Badge>
      : outcome === null && "–"}
    {startedAt !== null && <div class="hint">Its job began {formatTime(startedAt)}</div>}
    {outcome === "failed" && <Badge tone="bad">failed</Badge>}
    {cause !== null && <Text of={cause.split("\n")[0] ?? null} />}
  </div>
)

const toCells = (schedule: ScheduleReport, { name: chosen, prefix }: Place): Array<ComponentChildren> => {
  const { declared, lastAt, lastSuccessAt, name, nextAt, outcome, pattern, paused, timeZone } = schedule
  return [
    <a href={linkTo("queues", { prefix, name: `cron/${name}` })} aria-current={chosen === `cron/${name}`}>
      {visible(name)}
    </a>,
    <div>
      <span class="mono">{visible(pattern)}</span>
      <div class="hint">{visible(timeZone)}</div>
    </div>,
    declared ? formatTime(paused ? null : nextAt) : <Badge tone="warn">no process declares it</Badge>,
    <div>
      {formatTime(lastAt)}
      {outcome === "failed" && lastSuccessAt !== null && (
        <div class="hint">Last success: {formatTime(lastSuccessAt)}</div>
      )}
    </div>,
    <State of={schedule} />
  ]
}

export const Schedules = ({ place }: { readonly place: Place }): VNode => {
  const { prefix } = place
  const [loaded, pager] = usePages(
    (after, signal) => call<Page<ScheduleReport>>("dashboard/queues/schedules", { prefix, after }, { signal }),
    [prefix]
  )
  return (
    <Card title="Schedules" aside="Times are in your browser's zone">
      <Progress of={loaded} />
      {loaded.value !== undefined && (
        <Table
          columns={["Schedule", "Pattern", "Next", "Last", "State"]}
          empty="No schedules are stored."
          rows={loaded.value.items.map((one) => ({ id: one.name, cells: toCells(one, place) }))}
        />
      )}
      {pager}
    </Card>
  )
}

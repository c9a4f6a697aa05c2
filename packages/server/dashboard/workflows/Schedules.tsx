/** The schedules of `kv.cron`. */
import type { Page, ScheduleReport } from "@distkv/effect/internal"
import type { VNode } from "preact"
import { call } from "../api/Http.ts"
import { visible } from "../model/Format.ts"
import { linkTo, type Place } from "../state/Place.ts"
import { Card, Table } from "../ui/Layout.tsx"
import { Badge, Progress } from "../ui/Notices.tsx"
import { usePages } from "./Pages.tsx"
import { formatTime, Text } from "./Parts.tsx"

export const Schedules = ({ place: { name: chosen, prefix } }: { readonly place: Place }): VNode => {
  const [loaded, pager] = usePages(
    (after, signal) => call<Page<ScheduleReport>>("dashboard/queues/schedules", { prefix, after }, { signal }),
    [prefix]
  )
  return (
    <Card title="Schedules" aside="Times are in your browser's zone">
      <Progress of={loaded} />
      {loaded.value !== undefined && (
        <Table
          columns={["Schedule", "Pattern", "Next", "Last", "Outcome"]}
          empty="No schedules are stored."
          rows={loaded.value.items.map(({ cause, declared, lastAt, name, nextAt, outcome, pattern, timeZone }) => ({
            id: name,
            cells: [
              <a href={linkTo("queues", { prefix, name: `cron/${name}` })} aria-current={chosen === `cron/${name}`}>
                {visible(name)}
              </a>,
              <div>
                <span class="mono">{visible(pattern)}</span>
                <div class="hint">{visible(timeZone)}</div>
              </div>,
              declared ? formatTime(nextAt) : <Badge tone="warn">no process declares it</Badge>,
              formatTime(lastAt),
              outcome === null ? "–" : (
                <div>
                  <Badge tone={outcome === "failed" ? "bad" : "good"}>{outcome}</Badge>
                  {cause !== null && <Text of={cause.split("\n")[0] ?? null} />}
                </div>
              )
            ]
          }))}
        />
      )}
      {pager}
    </Card>
  )
}

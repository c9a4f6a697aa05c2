/** The waiting, delayed or running jobs of one queue. */
import type { JobReport, OpenState, Page } from "@distkv/effect/internal"
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { openStates } from "../../src/workflows/JobStates.ts"
import { call } from "../api/Http.ts"
import { plural, visible } from "../model/Format.ts"
import type { Place } from "../state/Place.ts"
import { Choice } from "../ui/Controls.tsx"
import { Card, Table } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { usePages } from "./Pages.tsx"
import { formatTime, Text } from "./Parts.tsx"

const nameWorker = ({ host, pid }: JobReport): string | null =>
  [host, pid === null ? null : `pid ${pid}`].filter(Boolean).join(", ") || null

export const JobList = ({ place: { name, prefix } }: { readonly place: Place }): VNode => {
  const [state, choose] = useState<OpenState>("waiting")
  const [loaded, pager] = usePages(
    (after, signal) => call<Page<JobReport>>("dashboard/queues/jobs", { prefix, name, state, after }, { signal }),
    [prefix, name, state]
  )
  const isRunning = state === "running"
  return (
    <Card title="Jobs" aside={<Choice label="State" options={openStates} chosen={state} onChoose={choose} />}>
      <Progress of={loaded} />
      {loaded.value !== undefined && (
        <Table
          columns={["Id", isRunning ? "Started" : "Due", "Payload", isRunning ? "Worker" : "Last failure"]}
          empty={loaded.value.next === null ? `No ${state} jobs in ${visible(name)}.` : "None on this page."}
          rows={loaded.value.items.map((job) => ({
            id: job.id,
            cells: [
              <span class="mono">{visible(job.id)}</span>,
              <div>
                {formatTime(job.startedAt ?? job.dueAt)}
                {job.attempts ? <div class="hint">after {plural(job.attempts, "attempt")}</div> : null}
              </div>,
              <Text of={job.payload} />,
              <Text of={isRunning ? nameWorker(job) : job.cause} />
            ]
          }))}
        />
      )}
      {pager}
    </Card>
  )
}

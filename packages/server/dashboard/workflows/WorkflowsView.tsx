/** The runs of Effect's durable workflows, by name and state. */
import type { RunFilter, RunPage } from "@distkv/effect/internal"
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import type { Overview } from "../../src/http/inspection/Calls.ts"
import { runFilters } from "../../src/http/inspection/RunStates.ts"
import { call, type Query } from "../api/Http.ts"
import { duration, plural, visible } from "../model/Format.ts"
import { linkTo, type Place } from "../state/Place.ts"
import { unlessFailed, usePolled } from "../state/Polling.ts"
import { Choice } from "../ui/Controls.tsx"
import { Card, Table } from "../ui/Layout.tsx"
import { Notice, Progress } from "../ui/Notices.tsx"
import { usePages } from "./Pages.tsx"
import { formatTime, PrefixForm, ResultText, StateBadge, Text } from "./Parts.tsx"
import { RunDetail } from "./RunDetail.tsx"

/** Each request searches a bounded part of the store. After this many without a run, the page offers the next one. */
const maxEmptyRequests = 10
const lateMs = 60_000

const loadRuns = async (query: Query, first: string | undefined, signal: AbortSignal): Promise<RunPage> => {
  let [after, unreadable] = [first, 0]
  for (let requests = 1;; requests++) {
    const page = await call<RunPage>("dashboard/workflows/runs", { ...query, after }, { signal })
    unreadable += page.unreadable
    if (page.items.length > 0 || page.next === null || requests === maxEmptyRequests) return { ...page, unreadable }
    after = page.next
  }
}

const RunList = ({ name, place: { key, prefix } }: { readonly name: string; readonly place: Place }): VNode => {
  const [chosen, choose] = useState<RunFilter | "all">("all")
  const query = { prefix, name, state: chosen === "all" ? undefined : chosen }
  const [loaded, pager] = usePages((after, signal) => loadRuns(query, after, signal), [prefix, name, chosen])
  const page = loaded.value
  return (
    <Card
      title="Runs"
      aside={<Choice label="State" options={["all", ...runFilters]} chosen={chosen} onChoose={choose} />}
    >
      <Progress of={loaded} />
      {page !== undefined && (
        <Table
          columns={["Execution id", "State", "Started", "Payload", "Result or cause"]}
          empty={unlessFailed(
            loaded,
            page.next === null ? "No runs found." : "None so far. The search continues on the next page."
          )}
          rows={page.items.map((run) => ({
            id: run.executionId,
            cells: [
              <a
                class="mono"
                href={linkTo("workflows", { prefix, name, key: run.executionId })}
                aria-current={run.executionId === key}
              >
                {visible(run.executionId)}
              </a>,
              <StateBadge of={run} />,
              formatTime(run.startedAt),
              <Text of={run.payload} />,
              <ResultText of={run} />
            ]
          }))}
        />
      )}
      {page !== undefined && page.unreadable > 0 && (
        <p class="hint">Passed over {plural(page.unreadable, "damaged or foreign record")}.</p>
      )}
      {pager}
    </Card>
  )
}

const OldestDue = ({ of }: { readonly of: Overview["oldestDue"] }): VNode => {
  if (of === null) return <span class="hint">No message is due.</span>
  const text = `The oldest due message has waited ${duration(of.ageMs)}`
  return of.ageMs < lateMs ? <span class="hint">{text}.</span> : (
    <Notice tone="warn">
      {text}:{" "}
      <span class="mono">{visible(`${of.entityType} ${of.entityId}`)}</span>. Its handler is slow, or no runner has one.
    </Notice>
  )
}

export const WorkflowsView = ({ place }: { readonly place: Place }): VNode => {
  const { key, prefix } = place
  const loaded = usePolled((signal) => call<Overview>("dashboard/workflows", { prefix }, { signal }), 5000, [prefix])
  const { names, oldestDue = null } = loaded.value ?? {}
  const name = place.name || names?.[0]
  return (
    <div class="stack workflows">
      <h1 class="unseen">Workflows</h1>
      <Card title="Workflows" aside={<PrefixForm place={place} fallback="cluster/" />}>
        <Progress of={loaded} />
        {names !== undefined && (
          <div class="row spread">
            <div class="row names">
              {names.length === 0 &&
                unlessFailed(loaded, <span class="hint">No workflows are stored below this prefix.</span>)}
              {names.map((one) => (
                <a key={one} href={linkTo("workflows", { prefix, name: one })} aria-current={one === name}>
                  {visible(one)}
                </a>
              ))}
            </div>
            {loaded.error === undefined && <OldestDue of={oldestDue} />}
          </div>
        )}
      </Card>
      {name !== undefined && key !== "" && <RunDetail prefix={prefix} name={name} id={key} />}
      {name !== undefined && <RunList name={name} place={place} />}
    </div>
  )
}

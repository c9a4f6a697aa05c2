/** One run: what it waits for, its result or cause, and its steps. */
import type { RunDetails, StepReport, Wait } from "@distkv/effect/internal"
import type { ComponentChildren, VNode } from "preact"
import { useLayoutEffect } from "preact/hooks"
import type { RunWithSteps } from "../../src/http/inspection/Calls.ts"
import { call } from "../api/Http.ts"
import { duration, visible } from "../model/Format.ts"
import { linkTo } from "../state/Place.ts"
import { Card, Table } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { usePages } from "./Pages.tsx"
import { formatTime, ResultText, StateBadge, Text } from "./Parts.tsx"

interface Props {
  readonly prefix: string
  readonly name: string
  readonly id: string
}

const RunLink = ({ id, name, prefix }: Props): VNode => (
  <a href={linkTo("workflows", { prefix, name, key: id })} title={visible(id)}>{visible(name)}</a>
)

const StepName = ({ of, prefix }: { readonly of: StepReport | Wait; readonly prefix: string }): VNode => (
  <div>
    <span class="muted">{of.kind}</span>{" "}
    {of.executionId === undefined ? visible(of.name) : <RunLink prefix={prefix} name={of.name} id={of.executionId} />}
    {of.until !== undefined && <span class="muted">{" "}until {formatTime(of.until)}</span>}
  </div>
)

const RunFacts = ({ prefix, run }: { readonly prefix: string; readonly run: RunDetails }): VNode => {
  const { cause, parent, payload, result, state, stoppedAt, waitsFor } = run
  const unknownWait = `${cause === null ? "a deferred or child that was not recorded, or " : ""}a call of resume`
  const facts: Readonly<Record<string, ComponentChildren>> = {
    State: <StateBadge of={run} />,
    Started: formatTime(run.startedAt),
    [state === "suspended" ? "Suspended" : "Finished"]: stoppedAt !== null && formatTime(stoppedAt),
    "Waits for": waitsFor.length > 0
      ? waitsFor.map((wait, i) => <StepName key={i} of={wait} prefix={prefix} />)
      : state === "suspended" && unknownWait,
    Parent: parent !== null && <RunLink prefix={prefix} name={parent.workflowName} id={parent.executionId} />,
    Payload: <Text of={payload} />,
    Result: result !== null && <Text of={result} />,
    Cause: cause !== null && <Text of={cause} />
  }
  return (
    <dl class="facts">
      {Object.entries(facts).filter(([, fact]) => fact !== false).map(([name, fact]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{fact}</dd>
        </div>
      ))}
    </dl>
  )
}

export const RunDetail = ({ id, name, prefix }: Props): VNode => {
  const [loaded, pager] = usePages(async (after, signal) => {
    const { run, steps } = await call<RunWithSteps>("dashboard/workflows/run", { prefix, name, id, after }, { signal })
    return { run, ...steps }
  }, [prefix, name, id])
  useLayoutEffect(() => {
    scrollTo(0, 0)
  }, [id])
  const { items, run } = loaded.value ?? {}
  const aside = (
    <>
      <span class="mono">{visible(id)}</span>
      <a href={linkTo("workflows", { prefix, name })}>Close</a>
    </>
  )
  return (
    <Card title="Selected run" aside={aside}>
      <Progress of={loaded} />
      {run === null && <p class="empty">This run does not exist. It may have been deleted.</p>}
      {run != null && <RunFacts prefix={prefix} run={run} />}
      {run != null && items !== undefined && (
        <Table
          columns={["Step", "State", "Attempt", "Took", "Result or cause"]}
          empty="No steps."
          rows={items.map((step, i) => ({
            id: i,
            cells: [
              <StepName of={step} prefix={prefix} />,
              <StateBadge of={step} />,
              step.attempt ?? "–",
              step.startedAt === null || step.stoppedAt === null || step.state === "suspended"
                ? "–"
                : duration(Math.max(0, step.stoppedAt - step.startedAt)),
              <ResultText of={step} />
            ]
          }))}
        />
      )}
      {pager}
    </Card>
  )
}

/** `workflows`: the numbers of runs by name and state, a list of runs, or one run. */
import * as Inspection from "@distkv/effect/internal"
import { Effect, Stream } from "effect"
import { runFilters, runStates } from "../../http/inspection/RunStates.ts"
import { failed, misused } from "../ExitStatus.ts"
import { Json } from "../Flags.ts"
import { noteLine, printJson, printLine, table, whileOutputIsOpen } from "../Output.ts"
import { formatAge, formatTime, openStore, printItems, readPages, type StoreFlags, toJson, toLine } from "./Listing.ts"

interface Flags extends StoreFlags {
  readonly state: Inspection.RunFilter | undefined
  readonly id: string | undefined
}

/** `passed` counts the records that could not be read. */
const readRuns = (records: Inspection.Records, { limit = Infinity, name, state }: Flags, passed: { count: number }) =>
  readPages((after) =>
    Effect.tap(
      Inspection.listRuns(records, { name, state, after, limit: Math.min(limit, 1000) }),
      ({ unreadable }) => Effect.sync(() => passed.count += unreadable)
    )
  ).pipe(Stream.take(limit))

const notePassed = (count: number) =>
  count === 0 ? Effect.void : noteLine(`damaged or foreign records were passed over: ${count}`)

const showCounts = Effect.fnUntraced(function*(records: Inspection.Records, flags: Flags) {
  const passed = { count: 0 }
  const counts = new Map<string, Array<number>>()
  yield* Stream.runForEach(readRuns(records, flags, passed), ({ stalled, state, workflowName }) =>
    Effect.sync(() => {
      if (!counts.has(workflowName)) counts.set(workflowName, runFilters.map(() => 0))
      counts.get(workflowName)![runFilters.indexOf(state)]!++
      if (stalled) counts.get(workflowName)![runFilters.indexOf("stalled")]!++
    }))
  const rows = [...counts].sort(([a], [b]) => a < b ? -1 : 1)
  const oldestDue = yield* Inspection.findOldestDue(records)
  if (yield* Json) {
    const workflows = rows.map(([name, row]) => ({
      name,
      ...Object.fromEntries(runFilters.map((state, i) => [state, row[i]]))
    }))
    return yield* printJson({ workflows, oldestDue, unreadableRecords: passed.count })
  }
  const heading = ["workflow", ...runStates].map((name) => name.toUpperCase())
  const lines = rows.length === 0
    ? [`no runs are stored below ${toLine(flags.prefix ?? "cluster/")}`]
    : table([heading, ...rows.map(([name, row]) => [name, ...row.slice(0, runStates.length)].map(toLine))])
  for (const line of lines) yield* printLine(line)
  yield* printLine(toLine(
    oldestDue === null
      ? "no message is due"
      : `the oldest due message has waited ${formatAge(oldestDue.ageMs)}: ${oldestDue.entityType} ${oldestDue.entityId}`
  ))
  for (const [name, row] of rows) {
    const stalled = row[runFilters.indexOf("stalled")]
    if (stalled === 0) continue
    yield* printLine(toLine(`runs of ${name} that a failure has suspended: ${stalled}; --state stalled lists them`))
  }
  yield* notePassed(passed.count)
})

const showRuns = Effect.fnUntraced(function*(records: Inspection.Records, flags: Flags) {
  const passed = { count: 0 }
  yield* printItems(
    readRuns(records, flags, passed),
    ["WORKFLOW", "EXECUTION ID", "STATE", "STARTED", "PAYLOAD", "RESULT OR CAUSE"],
    (
      run
    ) => [run.workflowName, run.executionId, run.state, formatTime(run.startedAt), run.payload, run.cause ?? run.result]
  )
  if (!(yield* Json)) yield* notePassed(passed.count)
})

const describeStep = ({ executionId, kind, name, until }: Inspection.Wait | Inspection.StepReport): string =>
  [kind, name, executionId, until === undefined ? undefined : `until ${formatTime(until)}`].filter(Boolean).join(" ")

const listFacts = (run: Inspection.RunDetails): ReadonlyArray<readonly [string, string | null]> => [
  ["state", run.state],
  ["started", formatTime(run.startedAt)],
  [run.state === "suspended" ? "suspended" : "finished", formatTime(run.stoppedAt)],
  ["parent", run.parent && `${run.parent.workflowName} ${run.parent.executionId}`],
  ["payload", run.payload],
  ["result", run.result],
  ["cause", run.cause],
  ...run.waitsFor.map((wait) => ["waits for", describeStep(wait)] as const),
  [
    "waits for",
    run.state !== "suspended" || run.waitsFor.length > 0
      ? null
      : run.cause === null
      ? "a deferred or child that was not recorded, or a call of resume"
      : "a call of resume"
  ]
]

/** With `--json`, the first line is the run, and each further one a step. */
const showRun = Effect.fnUntraced(function*(records: Inspection.Records, workflowName: string, executionId: string) {
  const run = yield* Inspection.describeRun(records, { workflowName, executionId }, Infinity)
  if (run === null) {
    return yield* failed(
      `${JSON.stringify(workflowName)} has no run ${JSON.stringify(executionId)}: check --prefix, or it was deleted`
    )
  }
  const facts = listFacts(run).flatMap(([name, fact]) => fact === null ? [] : [[name, toLine(fact)]])
  yield* (yield* Json) ? printJson(toJson(run)) : printLine(`${table(facts).join("\n")}\n`)
  yield* printItems(
    readPages((after) => Inspection.listSteps(records, run, { after, limit: 32, textLength: Infinity })),
    ["STEP", "ATTEMPT", "STATE", "STARTED", "RESULT OR CAUSE"],
    (
      step
    ) => [describeStep(step), step.attempt ?? null, step.state, formatTime(step.startedAt), step.cause ?? step.result]
  )
})

export const showWorkflows = Effect.fnUntraced(function*(flags: Flags) {
  const { id, limit, name, state } = flags
  if (id !== undefined && (state ?? limit) !== undefined) {
    return yield* misused("--state and --limit select runs, so leave them out with an execution id")
  }
  const records = yield* Inspection.openCluster(yield* openStore(flags), flags.prefix)
  if (name !== undefined && id !== undefined) return yield* whileOutputIsOpen(showRun(records, name, id))
  yield* whileOutputIsOpen(
    (name ?? state ?? limit) === undefined ? showCounts(records, flags) : showRuns(records, flags)
  )
}, Effect.scoped)

/** Deletes what a page of `done/` leads to: runs of cron jobs, and whole runs of workflows. */
import type { Entry } from "@distkv/core"
import { Array as Arr, Effect, Predicate } from "effect"
import { commit } from "../cluster/Commit.ts"
import { type ClusterRefused, orSkip } from "../cluster/Failures.ts"
import { idOf } from "../cluster/Layout.ts"
import { decodeRequest, decodeState } from "../cluster/Records.ts"
import { remove, type RequestState } from "../cluster/RequestState.ts"
import { endsWithId } from "../runs/Indexes.ts"
import { clockType, parseWorkflowType, type RunName } from "../runs/Run.ts"
import { deleteRun } from "./DeleteRun.ts"
import { partsPerTxn, type Pass } from "./Parts.ts"

interface Done {
  readonly id: string
  readonly state: RequestState
}

/** Deletions run side by side, as the workflows do. Otherwise they would fall behind on a busy or distant cluster. */
const concurrency = 64

const isCron = (entityType: string): boolean => entityType.startsWith("ClusterCron/")

/** False for the application's own entities. Effect's `MessageRetention` deletes their requests. */
export const isSwept = (entityType: string): boolean =>
  isCron(entityType) || entityType === clockType || parseWorkflowType(entityType) !== null

const findRuns = Effect.fnUntraced(function*({ records }: Pass, requests: ReadonlyArray<Done>) {
  const runs = new Map<string, RunName>()
  const add = (workflowName: unknown, executionId: string) => {
    if (Predicate.isString(workflowName)) {
      runs.set(JSON.stringify([workflowName, executionId]), { workflowName, executionId })
    }
  }
  for (const { state } of requests) add(parseWorkflowType(state.entityType), state.entityId)
  const sleeps = requests.filter(({ state }) => state.entityType === clockType)
  const { values } = yield* records.read(
    sleeps.map(({ id }) => records.keys.request(id)),
    "stale",
    orSkip(decodeRequest)
  )
  for (const [{ state }, request] of Arr.zip(sleeps, values)) {
    if (Predicate.hasProperty(request?.payload, "workflowName")) add(request.payload.workflowName, state.entityId)
  }
  return runs.values()
})

const keepDamaged = ({ executionId, workflowName }: RunName) => ({ message }: ClusterRefused) =>
  Effect.as(
    Effect.logWarning(`keeping run ${JSON.stringify(executionId)} of ${JSON.stringify(workflowName)}: ${message}`),
    false
  )

/** Returns true if anything was deleted. */
export const visit = Effect.fnUntraced(function*(pass: Pass, page: ReadonlyArray<Entry>) {
  const { cutoff, records } = pass
  const ids = Arr.dedupe(page.filter(endsWithId).map(({ key }) => idOf(key)))
  const { values } = yield* records.read(ids.map(records.keys.state), "stale", orSkip(decodeState))
  const requests = Arr.zip(ids, values).flatMap(([id, state]) => state === null ? [] : [{ id, state }])
  const isOld = ({ done }: RequestState) => done !== null && done.at < cutoff
  const cronRuns = requests.filter(({ state }) => isCron(state.entityType)).map(({ id }) => remove(id, isOld))
  const counts = yield* Effect.forEach(
    Arr.chunksOf(cronRuns, partsPerTxn),
    (steps) => commit(records, null, { steps }),
    { concurrency }
  )
  const deleted = yield* Effect.forEach(
    yield* findRuns(pass, requests),
    (run) => Effect.catchTag(deleteRun(pass, run), "ClusterRefused", keepDamaged(run)),
    { concurrency }
  )
  return deleted.includes(true) || counts.some((count) => count > 0)
})

/** I18, over the whole history: some sequential order explains all answers. */
import { type EntryInput, entryModel, type EntryOutput } from "../../clients/EntryModel.ts"
import { type CallOutput, type History } from "../../clients/History.ts"
import { checkLinearizable, type Operation } from "../../clients/Linearizability.ts"
import { checkStoreOrder } from "../../clients/StoreOrder.ts"
import type { AppliedHistory } from "../state/AppliedHistory.ts"

/** I18: checks linearizability for each key by a search, and over the whole store by the order of revisions. */
export const isLinearizable = (history: History, applied: AppliedHistory): ReadonlyArray<string> => {
  const whole = checkStoreOrder(history.calls, applied.commands)
  if (whole.length > 0) return whole
  const verdict = checkLinearizable(entryModel, singleKeyOperations(history, applied), { maxSteps: 2_000_000 })
  switch (verdict._tag) {
    case "Linearizable":
      return []
    case "Unknown":
      return [`the search was aborted after ${verdict.steps} steps`]
    case "Illegal":
      return [
        `no order explains ${JSON.stringify(verdict.stuck.slice(0, 5))} after ${verdict.longest.length} operations`
      ]
  }
}

/**
 * The operations on keys that are used only by single-key calls. For writes without an answer, the log shows which ones
 * took effect and at which revision; otherwise the search would take too long.
 */
const singleKeyOperations = (
  history: History,
  applied: AppliedHistory
): ReadonlyArray<Operation<EntryInput, EntryOutput>> => {
  const operations: Array<Operation<EntryInput, EntryOutput>> = []
  const openDeletes: Array<{ readonly called: number; readonly input: DeleteInput }> = []
  for (const { calledAt: called, input, result, returnedAt: returned } of history.calls) {
    if (input.op !== "get" && input.op !== "set" && input.op !== "delete") continue
    if (isShared(input.key) || (input.op === "get" && input.stale)) continue
    if (result._tag === "Answered") {
      const output = singleKeyOutput(result.output)
      if (output !== null) operations.push({ called, returned, input, output })
      continue
    }
    if (result._tag === "Failed" && result.error.applied !== "unknown") continue
    if (input.op === "set") operations.push(...unansweredSet(called, input, applied))
    if (input.op === "delete") openDeletes.push({ called, input })
  }
  return [...operations, ...unansweredDeletes(openDeletes, operations, applied)]
}

type SetInput = Extract<EntryInput, { op: "set" }>
type DeleteInput = Extract<EntryInput, { op: "delete" }>

const isShared = (key: string) => key.startsWith("m/")

/** Finds an unanswered write in the log by its value, which is unique. */
const unansweredSet = (
  called: number,
  input: SetInput,
  applied: AppliedHistory
): ReadonlyArray<Operation<EntryInput, EntryOutput>> => {
  const [index] = applied.writesOf.get(input.value) ?? []
  const outcome = index === undefined ? undefined : applied.commands[index - 1]?.outcome
  if (outcome?._tag !== "Put") return []
  const { created, revision } = outcome
  return [{ called, returned: Infinity, input, output: { _tag: "Set", revision, created, previous: undefined } }]
}

/**
 * Finds unanswered deletes in the log. They have no unique value, so each one is assigned to the first matching call.
 */
const unansweredDeletes = (
  open: ReadonlyArray<{ readonly called: number; readonly input: DeleteInput }>,
  answered: ReadonlyArray<Operation<EntryInput, EntryOutput>>,
  applied: AppliedHistory
): ReadonlyArray<Operation<EntryInput, EntryOutput>> => {
  const known = new Set(
    answered.map(({ output }) => output?._tag === "Deleted" && output.deleted ? output.revision : 0)
  )
  return applied.commands.flatMap(({ command, outcome }) => {
    if (command._tag !== "Delete" || outcome._tag !== "Deleted" || outcome.deleted === 0) return []
    if (isShared(command.key) || known.has(outcome.revision)) return []
    const first = open.find(({ input }) => input.key === command.key && input.ifRevision === command.ifRevision)
    // A delete without a matching call is left out, and the search then fails at the next operation on the key.
    if (first === undefined) return []
    return [{
      ...first,
      returned: Infinity,
      output: { _tag: "Deleted" as const, revision: outcome.revision, deleted: true }
    }]
  })
}

const singleKeyOutput = (output: CallOutput): EntryOutput | null => {
  switch (output._tag) {
    case "Read":
    case "Set":
    case "CompareFailed":
      return output
    case "Deleted":
      return { _tag: "Deleted", revision: output.revision, deleted: output.deleted > 0 }
    default:
      return null
  }
}

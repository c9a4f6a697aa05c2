/**
 * Checks linearizability over the whole store in linear time, with the revision as the witness of the order. The
 * committed commands are executed in order, each answer must match the store at its revision, and revisions must
 * respect real time: a call that starts after an answer at revision r sees at least r, and a write gets more than r.
 */
import type { AppliedCommand } from "../invariants/state/AppliedHistory.ts"
import { textOf } from "../invariants/state/AppliedHistory.ts"
import type { ShownEntry } from "./EntryModel.ts"
import { type Call, type CallOutput, callText, resultText } from "./History.ts"
import { compareModified } from "./ModifyCalls.ts"
import { comparePast, compareRefusal } from "./PastAnswers.ts"
import { isPast } from "./PastCalls.ts"
import { type Moment, StoreMoments } from "./StoreMoments.ts"
import { compareTxn, type TxnOutput } from "./TxnCalls.ts"

/** The contradictions in the history; empty if there are none. */
export const checkStoreOrder = (
  calls: ReadonlyArray<Call>,
  commands: ReadonlyArray<AppliedCommand>
): ReadonlyArray<string> => [...checkAnswers(calls, commands), ...checkRealTime(calls)]

const outputOf = (call: Call): CallOutput | null => call.result._tag === "Answered" ? call.result.output : null

const show = (call: Call): string => `#${call.id} on ${call.node} ${callText(call)} -> ${resultText(call)}`

const sameEntry = (a: ShownEntry | null | undefined, b: ShownEntry | null | undefined): boolean =>
  (a?.value === b?.value) && (a?.modRevision === b?.modRevision)

/** Executes the commands and compares each answer with the store at its revision. */
const checkAnswers = (calls: ReadonlyArray<Call>, commands: ReadonlyArray<AppliedCommand>): Array<string> => {
  const problems: Array<string> = []
  const model = new StoreMoments(commands)
  for (const { index, isExecuted, outcome } of commands) {
    const { revision } = model.positions[index]!
    if (isExecuted && outcome.revision !== revision) {
      problems.push(`entry ${index} answered revision ${outcome.revision}, not ${revision}`)
    }
  }
  for (const call of calls) {
    const problem = checkAnswer(call, model)
    if (problem !== null) problems.push(`${problem}: ${show(call)}`)
  }
  return problems
}

const nothing: Moment = { entries: new Map(), made: null, changed: [] }

const checkAnswer = (call: Call, model: StoreMoments): string | null => {
  const { input, result } = call
  if (result._tag === "Failed") return isPast(input) ? compareRefusal(input, result.error, call.latest, model) : null
  const output = outputOf(call)
  if (output === null) return null
  const moment = model.moments[output.revision]
  if (moment === undefined) return "names a revision that never was"
  const before = model.moments[output.revision - 1] ?? nothing
  if (output._tag !== "Txn") return compareAnswer(call, output, moment, before)
  return input.op === "txn"
    ? compareTxn(input, output, moment, before, (at) => model.moments[at]?.entries ?? null)
    : "an answer of another kind"
}

/** `before` is the store one revision earlier. */
const compareAnswer = (
  { input }: Call,
  output: Exclude<CallOutput, TxnOutput>,
  at: Moment,
  before: Moment
): string | null => {
  const command = at.made?.command
  switch (output._tag) {
    case "Read":
      if (input.op === "getAt" && output.revision !== input.at) return "another revision"
      return (input.op !== "get" && input.op !== "getAt") || sameEntry(at.entries.get(input.key), output.entry)
        ? null
        : "wrong content"
    case "CompareFailed":
      if (input.op !== "set" && input.op !== "delete") return "an answer of another kind"
      if (!sameEntry(at.entries.get(input.key), output.current)) return "wrong current entry"
      return (at.entries.get(input.key)?.modRevision ?? 0) === input.ifRevision ? "the guard held" : null
    case "Listed":
      return input.op !== "list" || sameList(at.entries, input.prefix, output.entries) ? null : "wrong list"
    case "Set":
      if (input.op !== "set" || command?._tag !== "Put" || command.key !== input.key) {
        return "not what was committed there"
      }
      if (textOf(command.value) !== input.value) return "another value was committed there"
      if (output.created === before.entries.has(input.key)) return "wrong about creation"
      return output.previous === undefined || sameEntry(output.previous, before.entries.get(input.key))
        ? null
        : "wrong previous"
    case "SetMany":
      return command?._tag === "Txn" && input.op === "setMany" &&
          command.puts.map((put) => `${put.key}=${textOf(put.value)}`).join() ===
            input.entries.map(([key, value]) => `${key}=${value}`).join()
        ? null
        : "not what was committed there"
    case "Deleted":
      return compareDeleted(input, output, at, before)
    case "Modified":
      return input.op === "modify" ? compareModified(input, output, at, before) : "an answer of another kind"
    default:
      return isPast(input) ? comparePast(input, output, at.entries) : "an answer of another kind"
  }
}

const compareDeleted = (
  input: Call["input"],
  { deleted, more = false, previous }: Extract<CallOutput, { readonly _tag: "Deleted" }>,
  at: Moment,
  before: Moment
): string | null => {
  const command = at.made?.command
  if (input.op === "delete") {
    if (input.previous !== (previous !== undefined)) return "the deleted entry is missing, or was not asked for"
    if (input.previous && !sameEntry(previous, deleted === 0 ? null : before.entries.get(input.key))) {
      return "wrong previous"
    }
    if (deleted === 0) return at.entries.has(input.key) ? "the key is there" : null
    return command?._tag === "Delete" && command.key === input.key ? null : "not what was committed there"
  }
  if (input.op !== "deleteRange") return "an answer of another kind"
  const matching = (keys: Iterable<string>) => [...keys].filter((key) => key.startsWith(input.prefix)).length
  if (deleted === 0) return matching(at.entries.keys()) === 0 ? null : "there are such keys"
  if (command?._tag !== "DeleteRange") return "not what was committed there"
  const all = matching(before.entries.keys())
  if (deleted !== Math.min(all, input.limit ?? all)) return "wrong count"
  return more === deleted < all ? null : "wrong about what is left"
}

const sameList = (
  entries: ReadonlyMap<string, ShownEntry>,
  prefix: string,
  shown: Readonly<Record<string, ShownEntry>>
): boolean => {
  const expected = [...entries].filter(([key]) => key.startsWith(prefix))
  return expected.length === Object.keys(shown).length && expected.every(([key, entry]) => sameEntry(entry, shown[key]))
}

/** False for reads that may show an earlier revision than others have seen. */
const isOfThePresent = ({ input }: Call): boolean =>
  isPast(input) ? input.at === null : input.op !== "get" || !input.stale

/**
 * Stale reads may be behind: they guarantee only the order within their node's run, which another invariant checks. But
 * what they and reads of the past have shown was committed, so other calls are not behind them.
 */
const checkRealTime = (calls: ReadonlyArray<Call>): Array<string> => {
  const problems: Array<string> = []
  const events: Array<{ readonly at: number; readonly isReturn: boolean; readonly call: Call }> = []
  for (const call of calls) {
    if (outputOf(call) === null) continue
    events.push({ at: call.calledAt, isReturn: false, call }, { at: call.returnedAt, isReturn: true, call })
  }
  events.sort((a, b) => a.at - b.at || Number(a.isReturn) - Number(b.isReturn))
  let floor = { revision: 0, call: null as Call | null }
  const floors = new Map<number, typeof floor>()
  for (const { call, isReturn } of events) {
    const output = outputOf(call)!
    if (!isReturn) {
      floors.set(call.id, floor)
      continue
    }
    const seen = floors.get(call.id)!
    const isBehind = output.revision < seen.revision || (usedRevision(output) && output.revision === seen.revision)
    if (isBehind && isOfThePresent(call)) {
      problems.push(`goes back behind ${seen.call === null ? "the start" : show(seen.call)}: ${show(call)}`)
    }
    if (output.revision > floor.revision) floor = { revision: output.revision, call }
  }
  return problems
}

const usedRevision = (output: CallOutput): boolean =>
  output._tag === "Set" || output._tag === "SetMany" || (output._tag === "Deleted" && output.deleted > 0) ||
  ((output._tag === "Modified" || output._tag === "Txn") && output.isChanged)

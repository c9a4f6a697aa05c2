/** Checks the history of all clients: no acknowledged write is lost or applied twice, and calls are linearizable. */
import { nowMicros } from "@distkv/harness"
import { checkLinearizable } from "@distkv/simulator"
import { entryModel, type EntryOutput, type ShownEntry } from "@distkv/simulator/internal"
import type { Call } from "../workloads/Protocol.ts"
import { type FinalEntry, type FinalState, isSameEntry } from "./FinalState.ts"
import { limitProblems } from "./Problems.ts"

/** The revision of a new cluster. */
export const firstRevision = 1

export interface AuditOptions {
  /** The longest time that a call may take. */
  readonly settledWithinMs: number
  /** The state before the first call. The calls do not touch its keys. Default: a new cluster. */
  readonly initial?: Omit<FinalState, "at">
  /** The number of revisions since then that belong to writes outside the history. Default: 0. */
  readonly otherRevisions?: number
}

interface History extends Required<AuditOptions> {
  readonly calls: ReadonlyArray<Call>
  readonly final: FinalState
  /** The final entries by key. */
  readonly entries: ReadonlyMap<string, FinalEntry>
}

type Check = (history: History) => Iterable<string>

const findShownEntry = (output: EntryOutput): ShownEntry | null | undefined => {
  switch (output._tag) {
    case "Read":
      return output.entry
    case "Set":
      return output.previous
    case "CompareFailed":
      return output.current
    case "Deleted":
      return undefined
  }
}

const format = ({ called, client, input, outcome, returned }: Call): string =>
  `${client} ${called}–${returned} ${JSON.stringify(input)} -> ${JSON.stringify(outcome)}`

export const usedRevision = (output: EntryOutput): boolean =>
  output._tag === "Set" || (output._tag === "Deleted" && output.deleted)

/** Exactly one write touches such a key. */
const isOwn = (key: string): boolean => key.startsWith("own/")

/** Each write has one revision and each revision one write. No value appears that was refused or never written. */
const checkExactlyOnce: Check = function*({ calls, final, initial, otherRevisions }) {
  const writeByValue = new Map<string, Call>()
  const writeByRevision = new Map<number, Call>()
  const revisionByValue = new Map<string, number>()
  let unknown = 0
  for (const call of calls) {
    if (call.input.op === "get") continue
    if (call.input.op === "set") writeByValue.set(call.input.value, call)
    if (call.outcome._tag === "Unknown") unknown++
    if (call.outcome._tag !== "Answered" || !usedRevision(call.outcome.output)) continue
    const { revision } = call.outcome.output
    const other = writeByRevision.get(revision)
    if (other !== undefined) yield `one revision for two writes: ${format(other)} and ${format(call)}`
    writeByRevision.set(revision, call)
    if (call.input.op === "set") revisionByValue.set(call.input.value, revision)
  }
  const checkShown = function*({ modRevision, value }: ShownEntry, source: () => string): Iterable<string> {
    const write = writeByValue.get(value)
    if (write === undefined) return yield `a value that was never written: ${value} in ${source()}`
    if (write.outcome._tag === "Refused") yield `refused, but applied: ${format(write)} in ${source()}`
    const known = revisionByValue.get(value)
    if (known !== undefined && known !== modRevision) {
      yield `one write at two revisions, ${known} and ${modRevision}: ${format(write)} in ${source()}`
    }
    revisionByValue.set(value, modRevision)
  }
  for (const call of calls) {
    const entry = call.outcome._tag === "Answered" ? findShownEntry(call.outcome.output) : undefined
    if (entry !== null && entry !== undefined) yield* checkShown(entry, () => format(call))
  }
  const initialKeys = new Set(initial.entries.map(({ key }) => key))
  for (const entry of final.entries) {
    if (initialKeys.has(entry.key)) continue
    yield* checkShown(entry, () => "the final state")
    if (isOwn(entry.key) && entry.version !== 1) yield `${entry.key} was written ${entry.version} times`
  }
  const unexplained = final.revision - initial.revision - writeByRevision.size - otherRevisions
  if (unexplained < 0 || unexplained > unknown) {
    yield `revisions ${initial.revision} to ${final.revision} after ${writeByRevision.size} acknowledged writes and ` +
      `${unknown} of unknown outcome: ${unexplained} revisions are unexplained`
  }
}

/** Every acknowledged write of an own key is in the final state. `checkSharedKeys` covers the other keys. */
const checkNothingLost: Check = function*({ calls, entries }) {
  for (const call of calls) {
    const { input, outcome } = call
    if (input.op !== "set" || !isOwn(input.key) || outcome._tag !== "Answered") continue
    const entry = entries.get(input.key)
    if (entry?.value !== input.value || entry.modRevision !== outcome.output.revision) yield `lost: ${format(call)}`
  }
}

const checkInitialUnchanged: Check = function*({ entries, initial }) {
  for (const entry of initial.entries) {
    const now = entries.get(entry.key)
    if (!isSameEntry(entry, now)) {
      yield `lost or changed: ${JSON.stringify(entry)} is now ${JSON.stringify(now ?? null)}`
    }
  }
}

/** A call that begins after a reply with revision r sees at least r, on any key. A write gets a higher revision. */
const checkRealTime: Check = function*({ calls, initial }) {
  const answered = calls.flatMap((call) => call.outcome._tag === "Answered" ? [{ call, ...call.outcome }] : [])
  const byReturn = answered.toSorted((a, b) => a.call.returned - b.call.returned)
  let floor = initial.revision
  let next = 0
  for (const { call, output } of answered.sort((a, b) => a.call.called - b.call.called)) {
    for (; next < byReturn.length && byReturn[next]!.call.returned < call.called; next++) {
      floor = Math.max(floor, byReturn[next]!.output.revision)
    }
    if (output.revision < floor || (usedRevision(output) && output.revision === floor)) {
      yield `not ordered after revision ${floor}: ${format(call)}`
    }
  }
}

/** Searches a linearization for each shared key. The final state counts as one more read. */
const checkSharedKeys: Check = function*({ calls, entries, final }) {
  const shared = calls.filter(({ input, outcome }) => !isOwn(input.key) && outcome._tag !== "Refused")
  for (const [key, own] of Map.groupBy(shared, ({ input }) => input.key)) {
    const operations = own.map(({ called, input, outcome, returned }) =>
      outcome._tag === "Answered"
        ? { called, returned, input, output: outcome.output }
        : { called, returned: Infinity, input, output: undefined }
    )
    const output: EntryOutput = { _tag: "Read", revision: final.revision, entry: entries.get(key) ?? null }
    operations.push({ called: final.at, returned: nowMicros(), input: { op: "get", key }, output })
    const verdict = checkLinearizable(entryModel, operations)
    if (verdict._tag === "Unknown") {
      return yield `the search for an order of ${key} gave up after ${verdict.steps} steps`
    }
    if (verdict._tag === "Illegal") {
      return yield `no order explains the history of ${key}; nothing fits after ` +
        `${JSON.stringify(verdict.longest.slice(-5))}: ${JSON.stringify(verdict.stuck.slice(0, 5))}`
    }
  }
}

const checkDeadlines: Check = function*({ calls, settledWithinMs }) {
  for (const call of calls) {
    if ((call.returned - call.called) / 1000 > settledWithinMs) yield `settled late: ${format(call)}`
  }
}

const checks = [
  checkExactlyOnce,
  checkNothingLost,
  checkInitialUnchanged,
  checkRealTime,
  checkSharedKeys,
  checkDeadlines
]

/** Returns the first problems that each check finds; none if the history is valid. */
export const audit = (calls: ReadonlyArray<Call>, final: FinalState, options: AuditOptions): ReadonlyArray<string> => {
  const entries = new Map(final.entries.map((entry) => [entry.key, entry]))
  const initial = { revision: firstRevision, entries: [] }
  const history = { initial, otherRevisions: 0, ...options, calls, final, entries }
  return checks.flatMap((check) => limitProblems(check(history)))
}

/**
 * Recovers a node's state at its start, from its last checkpoint and its log. The log after the checkpoint is read
 * once, to find the memberships in it and to fill the window of recent entries in memory.
 */
import { Effect } from "effect"
import { StorageFailed, untrustedData } from "../DistKvError.ts"
import { commandKind } from "../domain/Command.ts"
import { flawOfFeatures } from "../domain/Features.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import { emptyMembership } from "../domain/Membership.ts"
import { type LogId, type LogIndex, logStart } from "../domain/Position.ts"
import { TermRuns } from "../domain/TermRuns.ts"
import { LogStore, type RecoveredLog } from "../ports/LogStore.ts"
import { StateStore } from "../ports/StateStore.ts"
import { RaftLog } from "../raft/log/RaftLog.ts"
import { MembershipLog } from "../raft/membership/MembershipLog.ts"
import { decodeCommand } from "../store/Commands.ts"
import { StateMachine } from "../store/StateMachine.ts"
import { TokenChanges } from "../store/tables/TokenChanges.ts"
import { ProgramLevel } from "./ProgramLevel.ts"

const pageBytes = 4 * 1024 * 1024

export interface Recovered {
  readonly log: RaftLog
  readonly machine: StateMachine
  readonly memberships: MembershipLog
}

const isSamePlace = (a: LogId, b: LogId | null): boolean => b !== null && a.index === b.index && a.term === b.term

export const recoverState = Effect.fnUntraced(function*(
  found: RecoveredLog,
  windowBytes: number
): Effect.fn.Return<Recovered, StorageFailed, LogStore | StateStore> {
  const logStore = yield* LogStore
  const stateStore = yield* StateStore
  const meta = yield* stateStore.recover
  const applied = meta?.applied ?? logStart
  let terms = new TermRuns(found.terms, found.last, found.base)
  let { sizes } = found
  const isAhead = applied.index > found.base.index && terms.termAt(applied.index) !== applied.term
  if (isAhead && isSamePlace(applied, yield* stateStore.installed)) {
    // The node ended after it had installed a snapshot, but before its log began anew after that.
    yield* logStore.write({ hardState: null, entries: [], reset: applied })
    terms = new TermRuns([], applied.index, applied)
    sizes = []
  }
  const { last } = terms
  if (terms.termAt(applied.index) !== applied.term) {
    return yield* untrustedData(
      `the checkpointed state is at entry ${applied.index} of term ${applied.term}, but the log, which ends ` +
        `at ${found.last}, does not contain that entry: log and state do not belong together`
    )
  }
  const log = new RaftLog(terms, sizes)
  const memberships = new MembershipLog(
    meta === null ? (0 as LogIndex) : applied.index,
    meta?.membership ?? emptyMembership
  )
  let window: Array<LogEntry> = []
  let weight = 0
  const tokenChanges = new TokenChanges()
  for (let from = applied.index + 1; from <= last;) {
    const page = yield* logStore.read(from as LogIndex, last, pageBytes)
    if (page.length === 0) {
      return yield* new StorageFailed({ message: `the log is missing entry ${from}, although it ends at ${last}` })
    }
    let oldest = 0
    for (const entry of page) {
      if (entry.kind === commandKind.Configure) {
        const command = decodeCommand(entry.record)
        if (command._tag === "Configure") memberships.append(entry.index, command.membership)
      }
      tokenChanges.logged(entry)
      window.push(entry)
      weight += entry.record.length
      while (weight > windowBytes && oldest < window.length - 1) weight -= window[oldest++]!.record.length
    }
    // Only entries that fit into the window stay in memory, however many there are.
    if (oldest > 0) window = window.slice(oldest)
    from += page.length
  }
  for (let i = window.length - 1; i >= 0; i--) log.prepend(window[i]!)
  const flaw = flawOfFeatures(memberships.current.features ?? 0, memberships.current.level, (yield* ProgramLevel)())
  if (flaw !== null) return yield* new StorageFailed({ message: flaw })
  return { log, memberships, machine: new StateMachine(stateStore, meta, tokenChanges) }
})

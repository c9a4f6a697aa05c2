/**
 * Work on the stores of a stopped node: checking them, applying the rest of the log, and creating the first state of a
 * new cluster.
 */
import { Clock, Effect, Result, type Scope } from "effect"
import { isStorageFailed, StorageFailed } from "../DistKvError.ts"
import { describeThrown } from "../domain/calls/Realms.ts"
import { compareKeys, type Key } from "../domain/Entry.ts"
import { ownFeatures, ownLevel } from "../domain/Features.ts"
import type { HistoryEvent } from "../domain/HistoryEvent.ts"
import type { ClusterId, Identity } from "../domain/Identity.ts"
import { keepsPast } from "../domain/LogRules.ts"
import type { Member, Membership } from "../domain/Membership.ts"
import { after, type LogId, type LogIndex, type Revision, type Term } from "../domain/Position.ts"
import type { MalformedSnapshot, SnapshotHeader } from "../domain/Snapshot.ts"
import type { Token } from "../domain/Token.ts"
import { stamp } from "../formats/RecordCodec.ts"
import { SnapshotWriter } from "../formats/SnapshotWriter.ts"
import { LogStore, type RecoveredLog } from "../ports/LogStore.ts"
import {
  headerOfState,
  type SnapshotUnwritten,
  type StateMeta,
  StateStore,
  withoutHistory
} from "../ports/StateStore.ts"
import { type Aging, countAge } from "../raft/leases/BackupAge.ts"
import { listPredecessors, withPredecessors } from "../raft/membership/TombstoneNotes.ts"
import { founding } from "../raft/rules/Reconfiguration.ts"
import { decodeCommand, encodeCommand } from "../store/Commands.ts"
import { checkExpiryIndex, countRows } from "../store/expiry/IndexCheck.ts"
import { chooseStart, isForNewCluster, SnapshotRenewal } from "../store/SnapshotRenewal.ts"
import { applyRowChanges } from "../store/tables/ChangedRows.ts"
import { isOfLeaseTable } from "../store/tables/Leases.ts"
import { RowTables } from "../store/tables/RowTables.ts"
import { isOfToken } from "../store/tables/Tokens.ts"
import { drawChance } from "./Identify.ts"
import { recoverState } from "./Recovery.ts"

export type { Aging } from "../raft/leases/BackupAge.ts"
export { drawClusterId, drawIncarnation, drawNodeId } from "./Identify.ts"

/** The results of checking a log and a state. If nothing is damaged, `problems` is empty. */
export interface LogFindings {
  readonly found: RecoveredLog
  /** The term of the last entry. Of two logs, the one with the higher last term is more up to date (paper §5.4.1). */
  readonly lastTerm: Term
  readonly entries: number
  readonly bytes: number
  readonly problems: ReadonlyArray<string>
}
export interface StateFindings {
  readonly meta: StateMeta | null
  readonly entries: number
  readonly bytes: number
  readonly events: number
  readonly sessions: number
  readonly problems: ReadonlyArray<string>
}

const pageBytes = 4 * 1024 * 1024
/** The number of rows checked per turn. */
const rowsPerTurn = 2048
/** The maximum number of problems to report. A damaged store can have thousands. */
const problemsMost = 20

const checkNotDiscarded: Effect.Effect<void, StorageFailed, StateStore> = Effect.gen(function*() {
  if (((yield* StateStore).discardedFor?.() ?? null) === null) return
  return yield* new StorageFailed({
    message: "this node has discarded its outdated state to make room for a snapshot, and has not installed one yet: " +
      "start it in its cluster, or use the directory of another member"
  })
})

/** The recovered log, without a check of its records. */
export const foundLog: Effect.Effect<{ readonly found: RecoveredLog }, StorageFailed, LogStore> = Effect.gen(
  function*() {
    return { found: yield* (yield* LogStore).recover }
  }
)

/** Reads every record of the log: checksums, order, terms, and whether each is a command that this program knows. */
export const checkLog: Effect.Effect<LogFindings, StorageFailed, LogStore> = Effect.gen(function*() {
  const store = yield* LogStore
  const found = yield* store.recover
  const problems: Array<string> = []
  let entries = 0
  let bytes = 0
  let term: Term = found.base.term
  let from = found.first
  let step = pageBytes
  while (from <= found.last && problems.length < problemsMost) {
    const page = yield* Effect.result(store.read(from, found.last, step))
    if (page._tag === "Failure") {
      // A record of this page is damaged. The next ones are read one by one, so that all after it are still checked.
      if (step === 1) {
        problems.push(page.failure.message)
        from = after(from)
      }
      step = 1
      continue
    }
    if (page.success.length === 0) {
      problems.push(`the log is missing entry ${from}, although it ends at ${found.last}`)
      break
    }
    for (const entry of page.success) {
      if (entry.index !== from) problems.push(`entry ${entry.index} is in the place of entry ${from}`)
      if (entry.term < term) problems.push(`the term drops from ${term} to ${entry.term} at entry ${entry.index}`)
      term = entry.term
      from = after(entry.index)
      entries++
      bytes += entry.record.length
      const flaw = attempt(() => void decodeCommand(entry.record))
      if (flaw !== null) problems.push(`entry ${entry.index}: ${flaw}`)
    }
  }
  return { found, lastTerm: term, entries, bytes, problems }
})

/** Reads every row of the state, and compares the totals with those that the state has recorded. */
export const checkState: Effect.Effect<StateFindings, StorageFailed, StateStore> = Effect.gen(function*() {
  const store = yield* StateStore
  yield* checkNotDiscarded
  const meta = yield* store.recover
  const problems: Array<string> = []
  const note = (problem: string) => {
    if (problems.length < problemsMost) problems.push(problem)
  }
  const revision = meta?.revision ?? 0
  let entries = 0
  let bytes = 0
  let last: Key | null = null
  while (problems.length < problemsMost) {
    let seen = 0
    const failure = attempt(() => {
      for (const { createRevision, key, modRevision, value, version } of store.scanUnsafe(scanFrom(last))) {
        if (key === last) continue
        if (last !== null && compareKeys(last, key) > 0) note(`the key ${JSON.stringify(key)} is out of order`)
        if (createRevision > modRevision || modRevision > revision || version < 1) {
          note(`the entry ${JSON.stringify(key)} has invalid revisions`)
        }
        last = key
        entries++
        bytes += value.length
        if (++seen === rowsPerTurn) break
      }
    })
    // The scan cannot continue after a damaged row.
    if (failure !== null) note(failure)
    if (failure !== null || seen < rowsPerTurn) break
    yield* Effect.yieldNow
  }
  if (meta !== null && problems.length === 0 && entries !== meta.keys) {
    note(`the state holds ${entries} entries, but its metadata says ${meta.keys}`)
  }
  const events = yield* checkHistory(store, meta, note)
  let rows = 0
  const failure = attempt(() => {
    rows = countRows(store.sessionsUnsafe())
    const flaw = new RowTables().open(store)
    if (flaw !== null) note(`a session row is damaged: ${flaw}`)
    const difference = store.expiry === undefined ? null : checkExpiryIndex(store.expiry, store.sessionsUnsafe())
    if (difference !== null) note(`the index of expiring keys is damaged: ${difference}`)
  })
  if (failure !== null) note(failure)
  return { meta, entries, bytes, events, sessions: rows, problems }
})

const scanFrom = (from: Key | null) => ({ from, to: null, prefix: null, reverse: false, keysOnly: false })

/** The error message of `look`; null if it succeeds. */
const attempt = (look: () => void): string | null => {
  const looked = Result.try(look)
  if (Result.isSuccess(looked)) return null
  return describeThrown(looked.failure)
}

/**
 * Every kept revision has an event, in order, except for the first one of a cluster that began with a readable past.
 * Returns how many revisions were seen.
 */
const checkHistory = Effect.fnUntraced(function*(
  store: StateStore["Service"],
  meta: StateMeta | null,
  note: (problem: string) => void
): Effect.fn.Return<number> {
  if (meta === null) return 0
  let seen = 0
  let written = 0
  const mayBeEmpty = meta.compactRevision === 0 && keepsPast(meta.membership)
  for (let next = meta.compactRevision + 1; next <= meta.revision; next++) {
    let event: HistoryEvent | undefined
    const failure = attempt(() => (event = store.eventAtUnsafe(next as Revision)))
    if (failure === null && next === 1 && mayBeEmpty && event?.revision !== next) continue
    if (failure !== null || event === undefined || event.revision !== next) {
      note(failure ?? `the history is missing revision ${next}`)
      return seen
    }
    if (event.historyBytes < written) note(`the history's byte count drops at revision ${next}`)
    written = event.historyBytes
    if (++seen % rowsPerTurn === 0) yield* Effect.yieldNow
  }
  return seen
})

/** The data of a stopped node: its cluster's members, and its entries as of the end of its log. */
export interface Remains {
  readonly membership: Membership
  readonly applied: LogId
  readonly revision: Revision
  readonly keys: number
  /** The next piece of a snapshot without history; null after the last piece. */
  readonly next: Effect.Effect<Uint8Array | null, StorageFailed>
}

/**
 * Applies the rest of the log in memory, without changing the disk. The last entries may not be committed, but without
 * them, acknowledged writes that are on this disk could be lost.
 */
export const remains: Effect.Effect<Remains, StorageFailed, LogStore | StateStore> = Effect.gen(function*() {
  const logStore = yield* LogStore
  yield* checkNotDiscarded
  const found = yield* logStore.recover
  const { machine, memberships } = yield* recoverState(found, 1)
  while (machine.applied < found.last) {
    const page = yield* logStore.read(after(machine.applied), found.last, pageBytes)
    for (const entry of page) machine.apply(entry)
    if (page.length === 0) {
      return yield* new StorageFailed({ message: `the log is missing entry ${after(machine.applied)}` })
    }
  }
  const membership = memberships.current
  const { meta, sessions } = machine.freeze()
  const rows = applyRowChanges((yield* StateStore).sessionsUnsafe(), sessions)
  const chunks: Array<Uint8Array> = []
  const writer = new SnapshotWriter(headerOfState(withoutHistory(meta), null), (chunk) => void chunks.push(chunk))
  let from: Key | null = null
  let isOver = false
  let hasEntries = true
  const addEntries = (): void => {
    for (const entry of machine.scan(scanFrom(from))) {
      if (entry.key === from) continue
      writer.add({ _tag: "Entry", entry })
      from = entry.key
      if (chunks.length > 0) return
    }
    hasEntries = false
  }
  const addRow = (): void => {
    const { done, value: row } = rows.next()
    isOver = done === true
    if (done === true) writer.end()
    else if (isForNewCluster(row) || isOfToken(row) || isOfLeaseTable(row)) writer.add({ _tag: "Session", row })
  }
  const next = Effect.try({
    try: () => {
      while (chunks.length === 0 && !isOver) {
        if (hasEntries) addEntries()
        else addRow()
      }
      return chunks.shift() ?? null
    },
    catch: (cause) => isStorageFailed(cause) ? cause : new StorageFailed({ message: "the state cannot be read", cause })
  })
  // A new cluster has no leases, and no entries that are attached to one.
  const keys = meta.keys - (meta.leased ?? 0)
  return { membership, applied: meta.applied, revision: meta.revision, keys, next }
})

/**
 * Fills empty stores with the entries of a snapshot, as those of a new cluster whose only member is `identity`. Returns
 * the header and tokens of the original snapshot, and the first revision of the new cluster.
 */
export const beginFrom = Effect.fnUntraced(function*<E, R>(
  identity: Identity & { readonly clusterId: NonNullable<Identity["clusterId"]> },
  self: Omit<Member, "standing">,
  pieces: Effect.Effect<Uint8Array | null, E, R>,
  { keepsTtls = false, replaces, ...options }: {
    /** Keys keep the time that they had left, and the age of the snapshot does not count. */
    readonly keepsTtls?: boolean | undefined
    readonly dropTokens?: boolean | undefined
    readonly minRevision?: number | undefined
    /** The cluster that is recovered. Its members stop when they find the new one. */
    readonly replaces?: Pick<Remains, "applied" | "membership"> & { readonly clusterId: ClusterId } | undefined
  } = {}
): Effect.fn.Return<
  SnapshotHeader & { readonly newRevision: Revision; readonly tokens: ReadonlyArray<Token>; readonly aging: Aging },
  E | MalformedSnapshot | SnapshotUnwritten | StorageFailed,
  R | LogStore | StateStore | Scope.Scope
> {
  const logStore = yield* LogStore
  const stateStore = yield* StateStore
  yield* logStore.saveIdentity(identity)
  const predecessors = replaces === undefined
    ? []
    : [...listPredecessors(replaces.membership), { clusterId: replaces.clusterId, last: replaces.applied }]
  const membership = { ...withPredecessors(founding(self), predecessors), features: ownFeatures, level: ownLevel }
  const beginning = { ...options, nowMs: yield* Clock.currentTimeMillis, chance: yield* drawChance }
  const renewal = new SnapshotRenewal({ ...beginning, clusterId: identity.clusterId, membership })
  const incoming = yield* stateStore.receive
  const malformed = (cause: unknown) => cause as MalformedSnapshot
  while (true) {
    const piece = yield* pieces
    if (piece === null) break
    for (const chunk of yield* Effect.try({ try: () => renewal.push(piece), catch: malformed })) {
      yield* incoming.append(chunk)
    }
  }
  const { header, rest } = yield* Effect.try({ try: () => renewal.end(), catch: malformed })
  for (const chunk of rest) yield* incoming.append(chunk)
  const { last, revision } = yield* incoming.prepare
  yield* incoming.install
  const { commands, ...aging } = yield* countAge(renewal.leases, last.term, keepsTtls ? null : beginning.nowMs)
  const entries = commands.map((command, i) => stamp(encodeCommand(command), last.term, last.index + 1 + i as LogIndex))
  yield* logStore.write({ hardState: { term: last.term, votedFor: null }, reset: last, entries })
  if (chooseStart(header, beginning).isClockBehind) {
    yield* Effect.logWarning(
      `revision ${header.revision} is ahead of this machine's clock, so clusters that are made from the same ` +
        "data may not begin in order: check the clock, and reset resources that keep fencing tokens"
    )
  }
  return { ...header, newRevision: revision, tokens: renewal.tokens, aging }
})

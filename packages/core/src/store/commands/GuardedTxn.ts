/**
 * A transaction: if all guards hold, it executes the operations of one branch, else those of the other, all at one
 * revision. `store/commands/TxnRun.ts` executes it.
 *
 * Payload: numbers of guards u8, of operations of the first branch u8, of the second u8, flags u8 (1 sets a key with a
 * time to live, 2 grants a lease, 4 increments, 8 claims jobs, 16 is wide), the grant as in `GrantLease.ts`, the claim
 * as in `jobs/ClaimPart.ts`, if it is wide the high bytes of the three numbers, then all guards and operations as in
 * `TxnParts.ts`. The sizes of its reads of the past may follow (`PastReadSizes.ts`).
 */
import type { JobClaim } from "../../domain/calls/JobClaim.ts"
import { countGuardedEntries } from "../../domain/calls/UnchangedRange.ts"
import { commandKind, type CommandOf, maxTxnOperations, maxWideTxnOperations } from "../../domain/Command.ts"
import type { Key } from "../../domain/Entry.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { conflictIn, isIncrement, isTimedSet, maxTxnEntries, type TxnOperation } from "../../domain/Txn.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import { kindOf, newRecord } from "../../formats/RecordHeader.ts"
import type { EntryPlan } from "../indexes/EntryPlan.ts"
import { addEntryEvents, findPlan } from "../indexes/Planning.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { grantBytes, putGrant, readGrant, tryGrant } from "./GrantLease.ts"
import { partOfClaim, readClaim } from "./jobs/ClaimPart.ts"
import { type Applied, deleteEvent, nextRevision, nothing, putEvent, type StoreCounters } from "./KeyValue.ts"
import { putSizes, readSizes, sizesBytes } from "./PastReadSizes.ts"
import { beginTxnPlan, prepareTxn } from "./PreparedTxn.ts"
import { partBytes, partOfOperation, putPart, readOperation } from "./TxnParts.ts"
import { type Executed, type FinishedTxn, runOnView, TxnRun } from "./TxnRun.ts"
import { partOfAnyGuard, readAnyGuard } from "./UnchangedPart.ts"

type GuardedTxn = CommandOf<"GuardedTxn">

const countsBytes = 4
const flagsAt = recordHeaderBytes + 3
const timed = 1
const granting = 2
const counting = 4
const claiming = 8
const wide = 16

const isWide = ({ guards, otherwise, whenHeld }: GuardedTxn): boolean =>
  Math.max(guards.length, whenHeld.length, otherwise.length) > maxTxnOperations

const contentFlagsOf = ({ claim, grant, otherwise, whenHeld }: GuardedTxn): number =>
  (whenHeld.some(isTimedSet) || otherwise.some(isTimedSet) ? timed : 0) | (grant === undefined ? 0 : granting) |
  (whenHeld.some(isIncrement) || otherwise.some(isIncrement) ? counting : 0) | (claim === undefined ? 0 : claiming)

const flagsOf = (command: GuardedTxn): number => contentFlagsOf(command) | (isWide(command) ? wide : 0)

export const isGranting = (record: Uint8Array): boolean => (record[flagsAt]! & granting) !== 0

export const isCounting = (record: Uint8Array): boolean =>
  kindOf(record) === commandKind.GuardedTxn && (record[flagsAt]! & counting) !== 0

/** True for a txn that has a claim, and neither guards nor operations. */
export const isOnlyClaiming = (record: Uint8Array): boolean =>
  kindOf(record) === commandKind.GuardedTxn && record[flagsAt] === claiming &&
  record.subarray(recordHeaderBytes, flagsAt).every((count) => count === 0)

/** The claim in a valid record of any kind, without decoding the rest. */
export const peekClaim = (record: Uint8Array): JobClaim | null => {
  if (kindOf(record) !== commandKind.GuardedTxn || (record[flagsAt]! & claiming) === 0) return null
  const reader = new ByteReader(record, recordHeaderBytes + countsBytes)
  if (isGranting(record)) readGrant(reader)
  return readClaim(reader)
}

const countLongerBranch = (record: Uint8Array): number => {
  const held = record[recordHeaderBytes + 1]!
  const other = record[recordHeaderBytes + 2]!
  if ((record[flagsAt]! & wide) === 0) return Math.max(held, other)
  const reader = new ByteReader(record, recordHeaderBytes + countsBytes)
  if (isGranting(record)) readGrant(reader)
  if ((record[flagsAt]! & claiming) !== 0) readClaim(reader)
  const high = reader.view(3)
  return Math.max(held + (high[1]! << 8), other + (high[2]! << 8))
}

const addedBytes = ({ pastReads }: GuardedTxn): number => pastReads === undefined ? 0 : sizesBytes

export const guardedTxn: Definition<GuardedTxn> = {
  ...ordinary,

  encode: (command) => {
    const { claim, grant, guards, otherwise, pastReads, whenHeld } = command
    const counts = [guards.length, whenHeld.length, otherwise.length]
    if (Math.max(...counts) > maxWideTxnOperations) {
      throw new RangeError(`more than ${maxWideTxnOperations} guards or operations`)
    }
    const parts = [...guards.map(partOfAnyGuard), ...whenHeld.map(partOfOperation), ...otherwise.map(partOfOperation)]
    const claimPart = claim === undefined ? null : partOfClaim(claim)
    const otherBytes = countsBytes + (grant === undefined ? 0 : grantBytes(grant)) + addedBytes(command) +
      (claimPart === null ? 0 : partBytes(claimPart)) + (isWide(command) ? counts.length : 0)
    const record = newRecord(parts.reduce((sum, part) => sum + partBytes(part), otherBytes))
    record.set(counts, recordHeaderBytes)
    record[flagsAt] = flagsOf(command)
    let at = recordHeaderBytes + countsBytes
    if (grant !== undefined) at = putGrant(record, at, grant)
    if (claimPart !== null) at = putPart(record, at, claimPart)
    if (isWide(command)) { for (const count of counts) record[at++] = count >> 8 }
    for (const part of parts) at = putPart(record, at, part)
    if (pastReads !== undefined) putSizes(record, at, pastReads)
    return record
  },

  read: (reader) => {
    let guardCount = reader.u8()
    let heldCount = reader.u8()
    let otherCount = reader.u8()
    const flags = reader.flags(timed | granting | counting | claiming | wide)
    const grant = (flags & granting) === 0 ? undefined : readGrant(reader)
    const claim = (flags & claiming) === 0 ? undefined : readClaim(reader)
    if ((flags & wide) !== 0) {
      guardCount += reader.u8() << 8
      heldCount += reader.u8() << 8
      otherCount += reader.u8() << 8
    }
    if (Math.max(guardCount, heldCount, otherCount) > maxWideTxnOperations) {
      reader.reject("too many guards or operations")
    }
    const command: { -readonly [Name in keyof GuardedTxn]: GuardedTxn[Name] } = {
      _tag: "GuardedTxn",
      guards: readAll(reader, guardCount, readAnyGuard),
      whenHeld: readAll(reader, heldCount, readOperation),
      otherwise: readAll(reader, otherCount, readOperation)
    }
    if (grant !== undefined) command.grant = grant
    if (claim !== undefined) command.claim = claim
    if (flags !== flagsOf(command)) reader.reject("flags that do not fit the operations")
    return reader.left === sizesBytes ? { ...command, pastReads: readSizes(reader) } : command
  },

  addedBytes,

  guessChanges: countLongerBranch,

  prepare: (command, source) => prepareTxn(source, (mode) => new TxnRun(source, command, mode)),

  apply: (view, counters, command, cluster) => {
    const finished = view.txn ??
      runOnView(view, counters, cluster, (source, mode) => new TxnRun(source, command, mode))
    const { changes, end } = finished
    if (end._tag !== "Executed") return nothing(end)
    const plan = findPlan(view, beginTxnPlan(cluster, finished))
    if (plan?._tag === "IndexRefused") return nothing(plan)
    const { succeeded } = end
    const refusal = succeeded && command.grant !== undefined
      ? tryGrant(command.grant, counters.revision, cluster)
      : null
    if (refusal !== null) return nothing(refusal)
    return makeChanges(counters, end, changes, plan)
  },

  isForwardable: ({ guards, otherwise, whenHeld }, maxValueBytes) =>
    countGuardedEntries(guards) <= maxTxnEntries &&
    [whenHeld, otherwise].every((branch) => conflictIn(branch) === null && branch.every(fits(maxValueBytes))),

  mayChange: ({ claim, otherwise, whenHeld }, isOne) =>
    claim !== undefined || whenHeld.some(changes(isOne)) || otherwise.some(changes(isOne)),
  needsClock: (record) => (record[flagsAt]! & (timed | counting)) !== 0,
  freesSpaceWith: ({ claim, otherwise, whenHeld }) =>
    claim === undefined && [...whenHeld, ...otherwise].every(({ _tag }) => _tag !== "Set")
}

export const makeChanges = (
  counters: StoreCounters,
  { deleted, responses, succeeded, taken }: Executed,
  changes: FinishedTxn["changes"],
  plan: EntryPlan | null
): Applied => {
  const revision = changes.length === 0 ? counters.revision : nextRevision(counters)
  const events = changes.map(({ attachment, before, entry }, position) =>
    entry === null
      ? deleteEvent(counters, revision, position, before)
      : putEvent(counters, revision, position, entry.key, entry.value, attachment, before)
  )
  const outcome = { _tag: "TxnDone", revision, succeeded, deleted, responses } as const
  return {
    outcome: taken === undefined ? outcome : Object.assign(outcome, { taken }),
    events: addEntryEvents(counters, events, plan)
  }
}

export const readAll = <A>(reader: ByteReader, count: number, read: (reader: ByteReader) => A): ReadonlyArray<A> => {
  const all: Array<A> = []
  for (let i = 0; i < count && reader.flaw === null; i++) all.push(read(reader))
  return all
}

export const fits = (maxValueBytes: number) => (operation: TxnOperation): boolean =>
  operation._tag !== "Set" || operation.value.length <= maxValueBytes

export const changes = (isOne: (key: Key) => boolean) => (operation: TxnOperation): boolean =>
  operation._tag === "Set" || operation._tag === "Delete" ? isOne(operation.key) : operation._tag === "DeleteRange"

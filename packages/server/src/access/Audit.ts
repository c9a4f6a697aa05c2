/**
 * Logs who has deleted a range, compacted, taken a backup, or changed tokens or members. Each protocol calls this for
 * its callers. A line has a bounded length, and no keys, values or secrets.
 */
import type { Txn, TxnRange, TxnResponse, TxnResult } from "@distkv/core"
import type { Done, Run } from "@distkv/core/internal"
import { Cause, Effect, Exit, Option, Stream } from "effect"
import type { Caller } from "./Caller.ts"
import { isLocalSocket } from "./ConnectionRights.ts"
import { RateLimit } from "./RateLimit.ts"

/** What a call does, as in "the member n2" and "removed". */
export interface Action {
  readonly subject: string
  readonly verb: string
}

/** The most characters of a name or address in a line. */
const maxQuoted = 128

/** Programs may delete ranges all the time. Beyond this rate, a caller's lines have the level debug. */
const rangeLinesPerSecond = 10

const rates = new WeakMap<Caller, { readonly limit: RateLimit; isExceeded: boolean }>()

const quote = (text: string): string => JSON.stringify(text.slice(0, maxQuoted)) + (text.length > maxQuoted ? "…" : "")

export const actions = {
  compact: (revision: number): Action => ({ subject: `the history up to revision ${revision}`, verb: "compacted" }),
  member: (id: string, verb: "added" | "removed" | "promoted" | "demoted"): Action => ({
    subject: `the member ${quote(id)}`,
    verb
  }),
  address: (id: string, address: string): Action => ({
    subject: `the address of the member ${quote(id)}`,
    verb: `changed to ${quote(address)}`
  }),
  transfer: (to: string | undefined): Action => ({
    subject: "the leadership",
    verb: to === undefined ? "transferred" : `transferred to ${quote(to)}`
  }),
  token: (name: string, verb: "created" | "revoked", role?: string): Action => ({
    subject: `the token ${name.slice(0, maxQuoted)}${role === undefined ? "" : ` with the role ${role}`}`,
    verb
  }),
  upgrade: { subject: "the upgrade", verb: "finished" } satisfies Action
}

const describeCaller = ({ rights, via }: Caller): string =>
  `${quote(rights.name)} (${isLocalSocket(rights) ? "local socket" : via})`

/** A write that is interrupted, as when its client has gone, can still take effect. */
const mayHaveApplied = (cause: Cause.Cause<unknown>): boolean =>
  Option.match(Cause.findErrorOption(cause), {
    onNone: () => true,
    onSome: (error) => (error as { readonly applied?: unknown }).applied === "unknown"
  })

const logAction = (caller: Caller, { subject, verb }: Action, isSure: boolean): Effect.Effect<void> =>
  Effect.logInfo(`${subject} ${isSure ? "was" : "may have been"} ${verb} by ${describeCaller(caller)}`)

/** Logs the call unless it has surely failed. The caller is null for the node's own program, which is not logged. */
export const audit = <A, E, R>(
  caller: Caller | null,
  action: Action,
  call: Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  caller === null ? call : Effect.onExit(
    call,
    (exit) =>
      Exit.isSuccess(exit) || mayHaveApplied(exit.cause) ? logAction(caller, action, Exit.isSuccess(exit)) : Effect.void
  )

/** Logs at the first bytes, since a part of a backup reveals data too. */
export const auditBackup = <E>(
  caller: Caller | null,
  pieces: Stream.Stream<Uint8Array, E>
): Stream.Stream<Uint8Array, E> =>
  caller === null
    ? pieces
    : Stream.onFirst(pieces, () => logAction(caller, { subject: "a backup", verb: "started" }, true))

/** The bounds are left out: keys can be secrets, such as the ids of sessions, and lines also reach traces. */
const describeRanges = (ranges: ReadonlyArray<TxnRange>): string => {
  if (ranges.some(({ from, prefix, to }) => !from && !prefix && to === undefined)) return "the whole store"
  return ranges.length === 1 ? "a range" : `${ranges.length} ranges`
}

/** `done` is null if the outcome is unknown. */
const logRanges = (
  caller: Caller,
  ranges: ReadonlyArray<TxnRange>,
  done: { readonly deleted: number; readonly revision: number } | null
): Effect.Effect<void> => {
  if (ranges.length === 0 || done?.deleted === 0) return Effect.void
  const [keys, verb] = done === null
    ? ["keys", "may have been deleted"]
    : done.deleted === 1
    ? ["1 key", `was deleted at revision ${done.revision}`]
    : [`${done.deleted} keys`, `were deleted at revision ${done.revision}`]
  const line = `${keys} of ${describeRanges(ranges)} ${verb} by ${describeCaller(caller)}`
  let rate = rates.get(caller)
  if (rate === undefined) rates.set(caller, rate = { limit: new RateLimit(rangeLinesPerSecond), isExceeded: false })
  const wasExceeded = rate.isExceeded
  rate.isExceeded = rate.limit.take(performance.now()) > 0
  if (!rate.isExceeded) return Effect.logInfo(line)
  return wasExceeded ? Effect.logDebug(line) : Effect.logInfo(`${line}; its next ones may be logged at the level debug`)
}

export const auditDeleteRange = <A extends { readonly deleted: number; readonly revision: number }, E>(
  caller: Caller | null,
  range: TxnRange,
  call: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  caller === null ? call : Effect.onExit(
    call,
    (exit) =>
      Exit.isSuccess(exit)
        ? logRanges(caller, [range], exit.value)
        : mayHaveApplied(exit.cause)
        ? logRanges(caller, [range], null)
        : Effect.void
  )

type Branch = Txn["then"]

const isRangeDelete = (op: NonNullable<Branch>[number]): boolean => "deleteRange" in op

const listRanges = (branch: Branch = []): ReadonlyArray<TxnRange> =>
  branch.flatMap((op) => "deleteRange" in op ? [op.deleteRange] : [])

/** Logs the ranges in which the operations that a txn has executed have deleted keys. */
export const logExecuted = (
  caller: Caller,
  operations: Branch = [],
  { responses, revision }: { readonly responses: ReadonlyArray<TxnResponse>; readonly revision: number }
): Effect.Effect<void> => {
  const counts = operations.map((op, i) => isRangeDelete(op) ? (responses[i] as { deleted: number }).deleted : 0)
  const deleted = counts.reduce((sum, count) => sum + count, 0)
  return logRanges(caller, listRanges(operations.filter((_, i) => counts[i]! > 0)), { deleted, revision })
}

/** Logs the ranges of a txn that has failed, if it may have deleted them. */
export const logUnknown = (caller: Caller, operations: Branch, cause: Cause.Cause<unknown>): Effect.Effect<void> =>
  mayHaveApplied(cause) ? logRanges(caller, listRanges(operations), null) : Effect.void

export const logTxn = (caller: Caller, txn: Txn, exit: Exit.Exit<TxnResult, unknown>): Effect.Effect<void> =>
  Exit.isSuccess(exit)
    ? logExecuted(caller, exit.value.succeeded ? txn.then : txn.else, exit.value)
    : logUnknown(caller, [...txn.then ?? [], ...txn.else ?? []], exit.cause)

/** For a txn that was checked. Without a range delete, it returns `done` itself, so that other txns cost no more. */
export const auditTxn = <E>(caller: Caller | null, run: Run, txn: Txn, done: Done<TxnResult, E>): Done<TxnResult, E> =>
  caller === null || !(txn.then?.some(isRangeDelete) === true || txn.else?.some(isRangeDelete) === true)
    ? done
    : withLog(caller, run, txn, done)

const withLog = <E>(caller: Caller, run: Run, txn: Txn, done: Done<TxnResult, E>): Done<TxnResult, E> => (exit) => {
  run(logTxn(caller, txn, exit))
  done(exit)
}

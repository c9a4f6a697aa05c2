/** Applies the functions of `modify` calls to an entry in memory. Consecutive calls can share a write. */
import { type Effect, Exit, Latch, Result } from "effect"
import type { AttachOptions, EntryChange, LeaseOption } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { type LeaseId, withTtl } from "../domain/Lease.ts"
import { millisOf } from "../domain/Milliseconds.ts"
import type { Revision } from "../domain/Position.ts"
import { attachNames, checkAttachment } from "../requests/AttachChecks.ts"
import { type Checked, invalid, isObject } from "../requests/Checks.ts"
import { isDeferred, refuseAsyncChange } from "../requests/FunctionChecks.ts"
import { owned } from "../requests/Values.ts"
import { checkValue } from "../requests/WriteChecks.ts"

export type Modifier = (entry: Entry | null) => readonly [result: unknown, change: EntryChange]

/** The result of a function that cannot decide yet. Its call keeps its place, and it is called again after `work`. */
export class Pending {
  readonly work: Effect.Effect<void>
  /** Opens when the work has ended, or its caller is gone. */
  readonly ended: Latch.Latch = Latch.makeUnsafe()

  constructor(work: Effect.Effect<void>) {
    this.work = work
  }
}

/** A new value, and what the key is attached to. */
export interface NewValue {
  readonly value: Uint8Array
  readonly attached: AttachOptions & LeaseOption
}

/** A new value, a deletion, or null for no change. */
type Change = NewValue | "delete" | null

/** The result of one call's function. */
export interface Decision<Call> {
  readonly call: Call
  readonly change: Change
  /** The result of the call if the decision holds. */
  readonly exit: Exit.Exit<unknown, InvalidRequest>
}

export interface SharedChange<Call> {
  /** The decisions of the first calls, as many as can share a write. */
  readonly decisions: ReadonlyArray<Decision<Call>>
  /** Their combined change. */
  readonly change: Change
  /** Their part of `maxSharedBytes`. */
  readonly bytes: number
  /** What the next call waits for, if that is why it has no decision. */
  readonly pending?: Pending
}

/** The calls that share a write may have values of this many bytes together, so that other fibers do not wait long. */
const maxSharedBytes = 4 * 1024 * 1024
/** Counted for each call. */
const callBytes = 1024
/** A larger value is written before the next call sees it, because a remote node may refuse it. */
const maxPassedBytes = 64 * 1024

/**
 * True if only `next` has to be written. A delete is written alone, because an entry that is created again starts with
 * a new `createRevision` and version 1. A lease must reach the store, which checks that it exists.
 */
const canReplace = (next: NonNullable<Change>, before: NonNullable<Change>): boolean =>
  next !== "delete" && before !== "delete" &&
  (before.attached.lease === undefined || before.attached.lease === next.attached.lease)

/** Calls the functions one after the other, each with the entry that the one before left. Continues `begun`. */
export const changeTogether = <Call extends { readonly f: Modifier }>(
  calls: ReadonlyArray<Call>,
  key: Key,
  stored: Entry | null,
  valueBytes: number,
  begun: SharedChange<Call> = { decisions: [], change: null, bytes: 0 }
): SharedChange<Call> => {
  const decisions = [...begun.decisions]
  let { bytes, change } = begun
  while (decisions.length < calls.length) {
    const entry = change === null ? stored : change === "delete" ? null : entryAfter(key, stored, change)
    const size = callBytes + (entry?.value.length ?? 0)
    if (decisions.length > 0 && bytes + size > maxSharedBytes) break
    const decision = decide(calls[decisions.length]!, entry, valueBytes)
    const result = Exit.isSuccess(decision.exit) ? decision.exit.value : null
    if (result instanceof Pending) return { decisions, change, bytes, pending: result }
    bytes += size
    const next = decision.change
    if (next !== null && change !== null && !canReplace(next, change)) break
    decisions.push(decision)
    if (next === null) continue
    change = next === "delete" ? next : { value: next.value, attached: attachedAfter(change, next.attached) }
    if (change !== "delete" && change.value.length > maxPassedBytes) break
  }
  return { decisions, change, bytes }
}

/** The lease or ttl after two changes in a row. With `keepLease`, the second keeps that of the first. */
const attachedAfter = (before: Change, attached: NewValue["attached"]): NewValue["attached"] =>
  attached.keepLease === true && before !== null && before !== "delete" ? before.attached : attached

/** The entry after its value is set. Until the change is committed, it has no revision, which is shown as 0. */
export const entryAfter = (
  key: Key,
  stored: Entry | null,
  { attached, value }: NewValue,
  revision: Revision = 0 as Revision
): Entry =>
  withTtl<Entry>(
    {
      key,
      value,
      createRevision: stored?.createRevision ?? revision,
      modRevision: revision,
      version: (stored?.version ?? 0) + 1,
      leaseId: attached.keepLease === true ? stored?.leaseId ?? null : (attached.lease ?? null) as LeaseId | null
    },
    attached.keepLease === true
      ? stored?.ttl
      : attached.ttl === undefined
      ? undefined
      : Math.ceil(millisOf(attached.ttl))
  )

/** A function that throws, or returns anything but a change, changes nothing. */
const decide = <Call extends { readonly f: Modifier }>(
  call: Call,
  entry: Entry | null,
  valueBytes: number
): Decision<Call> => {
  const decided = Result.try(() => {
    const returned: unknown = call.f(entry === null ? null : owned(entry))
    if (!Array.isArray(returned) || returned.length !== 2) {
      return isDeferred(returned) ? refuseAsyncChange("modify") : invalid("f must return [result, change]")
    }
    const change = checkChange(returned[1], entry, valueBytes)
    return change instanceof InvalidRequest ? change : { result: returned[0] as unknown, change }
  })
  if (Result.isFailure(decided)) return { call, change: null, exit: Exit.die(decided.failure) }
  const { success } = decided
  if (success instanceof InvalidRequest) return { call, change: null, exit: Exit.fail(success) }
  const change = entry === null && success.change === "delete" ? null : success.change
  return { call, change, exit: Exit.succeed(success.result) }
}

const changeNames: ReadonlySet<string> = new Set(["value", ...attachNames])

const checkChange = (change: unknown, entry: Entry | null, valueBytes: number): Checked<Change> => {
  if (change === null || change === "delete") return change
  if (!isObject(change) || !("value" in change)) return invalid('a change must be { value }, "delete" or null')
  for (const name in change) {
    if (!changeNames.has(name)) return invalid(`unknown property ${JSON.stringify(name)} of a change`)
  }
  const { value: given, ...attached } = change as { readonly value: Uint8Array | string } & NewValue["attached"]
  const value = checkValue(given, valueBytes)
  if (value instanceof InvalidRequest) return value
  const isTimed = entry !== null && (entry.leaseId !== null || entry.ttl !== undefined)
  if (isTimed && (attached.keepLease ?? attached.ttl ?? attached.lease) === undefined) {
    return invalid(
      `the key has ${entry.leaseId === null ? "a ttl" : "a lease"}, and the change does not say what becomes of it. ` +
        "Return { value, keepLease: true } to keep it, or keepLease: false to make the key permanent"
    )
  }
  const checked = checkAttachment(attached)
  // The caller may write to its array later. The `slice` of a Buffer would not copy it.
  return checked instanceof InvalidRequest ? checked : { value: new Uint8Array(value), attached }
}

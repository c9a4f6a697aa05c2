/**
 * One run of a transaction's function: what it has read, and what it wants to write. Both APIs build their `tx` on it.
 *
 * Each method takes effect when it is called, not when its Effect runs. So a read sees exactly the writes before it.
 */
import { Effect, Exit } from "effect"
import type { ReplacedValue } from "../collections/Codec.ts"
import type { DeleteOptions, ListResult } from "../DistKv.ts"
import { type Compacted, CompareFailed, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { SortedKeys } from "../domain/calls/SortedKeys.ts"
import type { Entry } from "../domain/Entry.ts"
import type { KeyInterval } from "../domain/KeyInterval.ts"
import type { Revision } from "../domain/Position.ts"
import { isIncrement, maxListed } from "../domain/Txn.ts"
import { checkOptions, refuse } from "../recipes/Arguments.ts"
import { attachNames, checkSetAttachment } from "../requests/AttachChecks.ts"
import { type Checked, invalid, keyOf } from "../requests/Checks.ts"
import { asksForAll, completePage } from "../requests/lists/WholeList.ts"
import { findPreconditions, type Precondition } from "../requests/order/Preconditions.ts"
import { findSingleUses, type SingleUse, usedTwice } from "../requests/order/SingleUse.ts"
import { checkGuard, checkOperation } from "../requests/TxnChecks.ts"
import { owned } from "../requests/Values.ts"
import { checkIfRevision, checkValue } from "../requests/WriteChecks.ts"
import { type DeleteOp, Guard, type SetOp } from "../Txn.ts"
import type { Deadline } from "./Deadline.ts"
import type { EndedReads } from "./EndedReads.ts"
import { findAsked, listWithWrites } from "./Listing.ts"
import { ReadSet } from "./ReadSet.ts"
import { RevisionReader, type Store } from "./RevisionReader.ts"
import type { TransactionListOptions, TransactionSetOptions } from "./TransactionCalls.ts"
import { combine, type Encoded, readThrough, type Write } from "./Write.ts"

/** The result of a write, which is always an `Exit`. */
export type Noted<E = CompareFailed> = Effect.Effect<void, InvalidRequest | E>

const encodedSetNames = [...attachNames, "ifRevision"]
const setNames = [...encodedSetNames, "keepValue"]
const noBytes = new Uint8Array()

const ended = "this tx was used after its function had ended; await all its calls within the function"

export const awaitRemedy: string = "await every read of tx and every ops; instead of forEach(async …), use for … of " +
  "or Promise.all, and with Effect, join every fiber"

const ifValid = <A, B, E>(
  checked: Checked<A>,
  next: (valid: A) => Effect.Effect<B, E>
): Effect.Effect<B, E | InvalidRequest> => checked instanceof InvalidRequest ? Effect.fail(checked) : next(checked)

export class Attempt {
  readonly reads: ReadSet = new ReadSet()
  readonly reader: RevisionReader
  readonly deadline: Deadline
  readonly writes: Map<string, Write> = new Map()
  /** The caller's own guards. */
  readonly guards: Array<Guard> = []
  /** The value that the function last got for each key, unless it has deleted the key since. */
  readonly shown: Map<string, ReplacedValue> = new Map()
  /** The indexes of the collections that it has written to. */
  readonly preconditions: Set<Precondition> = new Set()
  /** The marks of the jobs that it adds. */
  readonly singleUses: Set<SingleUse> = new Set()
  /** True if the function has got a value with marks, which its result may contain. */
  hasMarks = false
  /** True once the function has returned. The code that it has left running may still read and write. */
  hasReturned = false
  isOver = false
  /** What was first written after the function had returned. */
  lateWrite: string | null = null
  private readonly written = new SortedKeys<string>()

  constructor(kv: Store, deadline: Deadline, ended: EndedReads) {
    this.deadline = deadline
    this.reader = new RevisionReader(kv, deadline, this.reads, ended)
  }

  /** Fails if the function has left a write behind, since the commit would lack that or those that follow it. */
  checkLateWrites(): Noted<never> {
    return this.lateWrite === null ? Effect.void : refuse(
      `the transaction wrote ${this.lateWrite} after its function had returned, so nothing was changed: ${awaitRemedy}`
    )
  }

  /** Call it before each write of the function. */
  beginWrite(key?: string): void {
    if (this.hasReturned) this.lateWrite ??= key === undefined ? "to tx" : JSON.stringify(key)
  }

  get(key: string): Effect.Effect<Entry | null, ReadError | Compacted> {
    const write = this.writes.get(key)
    return ifValid(this.checkKey(key), () =>
      this.reader.get(key).pipe(
        Effect.flatMapEager((stored) => readThrough(key, stored, write)),
        Effect.mapEager((entry) => entry && this.show(entry))
      ))
  }

  /** The entries as they were before the transaction's own writes. */
  getStored(keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Entry | null>, ReadError | Compacted> {
    return Effect.map(this.reader.getMany(keys), (entries) => entries.map((entry) => entry && this.show(entry)))
  }

  hasWritten(range: KeyInterval): boolean {
    return this.written.within(range).length > 0
  }

  list(given: TransactionListOptions | undefined): Effect.Effect<ListResult, ReadError | Compacted> {
    if (this.isOver) return refuse(ended)
    const options = capture(given)
    const range = findAsked(options)
    const writes = (range === null ? [] : this.written.within(range)).map((key) =>
      [key, this.writes.get(key)!] as const
    )
    const read = (page: TransactionListOptions | undefined) => listWithWrites(this.reader, this.reads, writes, page)
    const readAfter = (after?: string) => read({ ...options, after, limit: maxListed })
    return Effect.map(
      asksForAll(options) ? Effect.flatMap(readAfter(), (first) => completePage(first, readAfter)) : read(options),
      (page) => options?.keysOnly === true ? page : { ...page, entries: page.entries.map((entry) => this.show(entry)) }
    )
  }

  set(key: string, value: Uint8Array | string, given: TransactionSetOptions | undefined): Noted {
    const options = capture(given)
    return Effect.flatMapEager(
      checkOptions(options, setNames),
      () =>
        ifValid(checkValue(capture(value), Infinity), (bytes) => this.put(key, Effect.succeed(bytes), options, bytes))
    )
  }

  /** For the value of a collection. `value` may be run several times. */
  setEncoded(key: string, value: Encoded, given: TransactionSetOptions | undefined): Noted {
    if (Exit.isExit(value) && Exit.isFailure(value)) return value
    const options = capture(given)
    return Effect.flatMapEager(checkOptions(options, encodedSetNames), () => this.put(key, value, options))
  }

  delete(key: string, given?: Pick<DeleteOptions, "ifRevision">): Noted<never> {
    const options = capture(given)
    return Effect.flatMapEager(
      checkOptions(options, ["ifRevision"]),
      () => this.note(key, "delete", options)
    )
  }

  add(given: ReadonlyArray<SetOp | DeleteOp>): Noted {
    if (this.isOver) return refuse(ended)
    const ops = capture(given)
    if (!Array.isArray(given)) return refuse("add needs an array of operations; wait for the result of queue.ops first")
    for (const checked of Array.from(ops, checkOperation(Infinity))) {
      if (checked instanceof InvalidRequest) return Effect.fail(checked)
      if ((checked._tag !== "Set" && checked._tag !== "Delete") || checked.previous || isIncrement(checked)) {
        return refuse("add takes only Op.set and Op.delete, without previous; use the calls of tx for anything else")
      }
    }
    for (const use of findSingleUses(ops)) {
      if (this.singleUses.has(use)) return Effect.fail(usedTwice())
      this.singleUses.add(use)
    }
    for (const precondition of findPreconditions(ops) ?? []) this.preconditions.add(precondition)
    return ops.reduce<Noted>((before, op) => Effect.flatMapEager(before, () => this.addOne(op)), Effect.void)
  }

  guard(given: Guard): Noted<never> {
    if (this.isOver) return refuse(ended)
    const guard = capture(given)
    return ifValid(checkGuard(guard), () => Effect.succeed(void this.guards.push(guard)))
  }

  private addOne(op: SetOp | DeleteOp): Noted {
    if ("delete" in op) return this.delete(op.delete.key)
    const { key, previous: _, value, ...options } = op.set
    return this.set(key, value, options)
  }

  private checkKey(key: string): Checked<string> {
    return this.isOver ? invalid(ended) : keyOf(key)
  }

  private show(entry: Entry): Entry {
    if (!this.reads.hasTooManyEntries) this.shown.set(entry.key, { bytes: entry.value })
    return owned(entry)
  }

  private put(key: string, value: Encoded, options: TransactionSetOptions = {}, bytes: Uint8Array = noBytes): Noted {
    return ifValid(checkSetAttachment(options, bytes), ({ keepValue = false, ...attached }): Noted => {
      const earlier = this.writes.get(key)
      if (earlier === "delete" && (keepValue || (attached.keepLease === true && !this.reads.isMissing(key)))) {
        return Effect.fail(new CompareFailed({ current: null, revision: this.reader.revision ?? 0 as Revision }))
      }
      const write = combine(earlier === "delete" ? undefined : earlier, { value: keepValue ? null : value, attached })
      return this.note(key, write, options)
    })
  }

  private note(key: string, write: Write, options: Pick<DeleteOptions, "ifRevision"> | undefined): Noted<never> {
    const checked = this.checkKey(key)
    if (checked instanceof InvalidRequest) return Effect.fail(checked)
    return ifValid(checkIfRevision(options, write === "delete" ? 1 : 0), (revision) => {
      if (revision !== null) this.guards.push(Guard.modRevision(key, "=", revision))
      if (write === "delete") this.shown.delete(key)
      if (!this.writes.has(key)) this.written.add(key)
      this.writes.set(key, write)
      return Effect.void
    })
  }
}

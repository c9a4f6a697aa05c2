/**
 * Executes a txn on the state as of one revision, over as many turns as that takes. It changes nothing: the caller does
 * that with `changes`, or only reads the answers.
 *
 * All replicas must judge a txn alike, but not all of them can read the past. So when a txn is applied, its reads of
 * earlier revisions are not done: their sizes are in the command, and the node that answers the caller reads them.
 *
 * Invariant: a txn that is applied depends on the log alone. Its reads, counts and deletes are within `maxTxnEntries`
 * and `maxTxnBytes`, or it is refused. Before the feature `measuredTxns`, this excludes its reads of earlier revisions.
 */
import { utf8Length } from "../../domain/Bytes.ts"
import type { JobClaim } from "../../domain/calls/JobClaim.ts"
import { type CommandOf, maxWideTxnOperations, type Outcome } from "../../domain/Command.ts"
import { addToCount, decodeCount, encodeCount } from "../../domain/counters/Count.ts"
import { compareKeys, type Entry, type Key } from "../../domain/Entry.ts"
import { closesIndexKeys } from "../../domain/LogRules.ts"
import type { Revision } from "../../domain/Position.ts"
import {
  type Increment,
  maxTxnBytes,
  maxTxnEntries,
  type PastReadSizes,
  type SetFlaw,
  type TxnIncrementResponse,
  type TxnListResponse,
  type TxnOperation,
  type TxnOperationOf,
  type TxnResponse,
  type TxnSize
} from "../../domain/Txn.ts"
import type { Scan, StoredMetadata } from "../../ports/StateStore.ts"
import { findOpenParts } from "../indexes/ClosedKeys.ts"
import { narrowed, pageBytes } from "../keys/PageBounds.ts"
import { candidatesOf } from "../keys/PastReads.ts"
import type { RangeSource } from "../keys/RangeAt.ts"
import { attachCounter, type LeaseTables } from "../tables/Attachment.ts"
import { rangeOf } from "./DeleteRange.ts"
import { claimJobs } from "./jobs/ClaimJobs.ts"
import type { KeyValueView, StoreCounters } from "./KeyValue.ts"
import { evaluateGuard } from "./TxnGuards.ts"
import { type KeyChange, TxnView } from "./TxnView.ts"

type Txn = CommandOf<"GuardedTxn">
type Refusal = Extract<Outcome, { readonly _tag: "TooManyEntries" | "Compacted" | "Future" | "TxnRefused" }>

export interface Executed {
  readonly _tag: "Executed"
  readonly succeeded: boolean
  readonly deleted: number
  /** Null if the branch reads earlier revisions, which is not done when it is applied. */
  readonly responses: ReadonlyArray<TxnResponse> | null
  /** The sides that a nested txn has taken. */
  readonly taken?: ReadonlySet<number>
}

export interface FinishedTxn {
  readonly end: Executed | Refusal
  readonly changes: ReadonlyArray<KeyChange>
  /** What it has counted against its limits. */
  readonly size?: TxnSize
}

/** How to execute a txn. */
export interface TxnMode {
  /** The revision before the txn. */
  readonly at: Revision
  /** The present revision, and the lowest one that can be read. */
  readonly revision: Revision
  readonly readableFrom: Revision
  /** The branch, if the txn was executed before and only its answer is missing. */
  readonly succeeded?: boolean
  /** The leases, if the txn is applied. Null if only its answer is missing; then it also reads earlier revisions. */
  readonly tables: LeaseTables | null
  /** True if range deletes leave out the keys of indexes. */
  readonly areIndexesClosed?: boolean
}

export type Running = Pick<TxnRun, "at" | "goOn">

export class TxnRun {
  readonly at: Revision
  private readonly view: TxnView
  private readonly source: RangeSource
  private readonly txn: Txn
  private readonly mode: TxnMode
  private readonly steps: Generator<void, Executed | Refusal>
  private end: Executed | Refusal | null = null
  /** The limits of `entries` and `bytes`. */
  private readonly most: number
  private readonly mostBytes: number
  /** The sizes of the reads that this run leaves out. */
  private readonly pastReads: PastReadSizes | undefined
  /** The entries that were returned, counted or deleted. */
  private entries = 0
  private bytes = 0
  private deleted = 0
  /** Why the last `set` cannot be done. */
  private flaw: SetFlaw | null = null

  constructor(source: RangeSource, txn: Txn, mode: TxnMode) {
    this.at = mode.at
    this.source = source
    this.txn = txn
    this.mode = mode
    this.view = new TxnView(source, mode.at, mode.tables)
    // A txn that was executed without `pastReads` had the limits once for the present, and once for the past.
    const times = mode.succeeded === undefined ? 1 : 2
    this.most = times * maxTxnEntries
    this.mostBytes = times * maxTxnBytes
    this.pastReads = mode.tables === null ? undefined : txn.pastReads
    this.steps = this.execute()
  }

  /** The amount counted so far. */
  get size(): TxnSize {
    return { entries: this.entries, bytes: this.bytes }
  }

  /** Continues until the source's `work` has reached `most`. Returns the result once there is one. */
  goOn(most: number): FinishedTxn | null {
    this.view.most = most
    if (this.end === null) {
      const { done, value } = this.steps.next()
      if (done !== true) return null
      this.end = value
    }
    return { end: this.end, changes: [...this.view.changes.values()], size: this.size }
  }

  private *execute(): Generator<void, Executed | Refusal> {
    const succeeded = this.mode.succeeded ?? (yield* this.allHold())
    if (succeeded) this.view.granted = this.txn.grant?.lease ?? null
    const past = succeeded ? this.pastReads?.whenHeld : this.pastReads?.otherwise
    this.entries = past?.entries ?? 0
    this.bytes = past?.bytes ?? 0
    const responses: Array<TxnResponse> = []
    let isComplete = true
    const { claim, otherwise, whenHeld } = this.txn
    const branch = !succeeded ? otherwise : claim === undefined ? whenHeld : [...whenHeld, claim]
    for (let index = 0; index < branch.length; index++) {
      const operation = branch[index]!
      const place = Math.min(index, maxWideTxnOperations - 1)
      const at = "at" in operation ? operation.at : null
      const refusal = at === null ? null : this.refusalAt(at)
      if (refusal !== null) return refusal
      if (at !== null && this.mode.tables !== null) isComplete = false
      else responses.push(yield* "_tag" in operation ? this.perform(operation) : this.claim(operation))
      const { flaw } = this
      if (flaw !== null) return { _tag: "TxnRefused", revision: this.mode.revision, succeeded, place, flaw }
      if (this.entries > this.most) return this.excess(maxTxnEntries)
      if (this.bytes > this.mostBytes) return this.excess(maxTxnBytes)
      if (this.source.work >= this.view.most) yield
    }
    return { _tag: "Executed", succeeded, deleted: this.deleted, responses: isComplete ? responses : null }
  }

  private refusalAt(at: Revision): Refusal | null {
    const { revision } = this.mode
    const readableFrom = Math.max(this.mode.readableFrom, this.pastReads?.from ?? 0) as Revision
    if (at > Math.min(revision, this.pastReads?.to ?? revision)) return { _tag: "Future", revision }
    return at < readableFrom ? { _tag: "Compacted", revision, compactRevision: readableFrom } : null
  }

  private excess(limit: number): Refusal {
    return { _tag: "TooManyEntries", revision: this.mode.revision, limit }
  }

  private *allHold(): Generator<void, boolean> {
    for (const guard of this.txn.guards) {
      if (!(yield* evaluateGuard(this.view, guard))) return false
      if (this.source.work >= this.view.most) yield
    }
    return true
  }

  private *perform(operation: TxnOperation): Generator<void, TxnResponse> {
    const { view } = this
    switch (operation._tag) {
      case "Set":
        return yield* operation.increment === undefined
          ? this.set(operation)
          : this.increment(operation.key, operation.increment)
      case "Delete": {
        const { key, previous } = operation
        const entry = previous ? this.returned(yield* view.get(key)) : undefined
        const before = view.changes.has(key) ? null : yield* view.metadata(key)
        if (before !== null) {
          if (!previous) this.entries++
          this.delete([before])
        }
        return entry === undefined ? { deleted: before !== null } : { deleted: before !== null, previous: entry }
      }
      case "DeleteRange":
        return yield* this.deleteRange(operation)
      case "Get":
        return this.returned(
          operation.at === null
            ? yield* view.get(operation.key)
            : yield* view.before(operation.key, false, operation.at)
        )
      case "List":
        return yield* this.list(operation)
    }
  }

  private *set(operation: TxnOperationOf<"Set">): Generator<void, TxnResponse> {
    const { view } = this
    const { keepValue, key, previous } = operation
    // A value that is kept is written again, so it counts like one that is returned.
    const replaced = previous || keepValue === true ? this.returned(yield* view.before(key, false)) : null
    const before = yield* view.metadata(key)
    const attachment = view.attachmentOf(operation, before)
    if (typeof attachment === "string") {
      this.flaw = attachment
      return null
    }
    view.set(key, keepValue === true && replaced !== null ? replaced.value : operation.value, before, attachment)
    return previous ? { created: before === null, previous: replaced } : { created: before === null }
  }

  private *increment(key: Key, { by, window }: Increment): Generator<void, TxnIncrementResponse | null> {
    const { mode: { tables }, view } = this
    const before = yield* view.metadata(key)
    const created = before === null
    if (tables === null) {
      // The clock of that time is not kept, but the entry that the txn wrote is.
      const written = (yield* view.before(key, false, (this.at + 1) as Revision))!
      view.set(key, written.value, before, written)
      return { created, value: decodeCount(written.value), endsInMs: written.ttl ?? null }
    }
    const [attachment, isOver] = attachCounter(window, before, tables)
    const value = addToCount(created || isOver ? undefined : (yield* view.before(key, false))?.value, by)
    if (typeof value === "string") {
      this.flaw = value
      return null
    }
    view.set(key, encodeCount(value), before, attachment)
    return { created, value, endsInMs: attachment.ttl ?? null }
  }

  /** Its entries count as deleted, so that the outcome shows whether the txn has used a revision. */
  private *claim(claim: JobClaim): Generator<void, TxnListResponse | null> {
    const response = yield* claimJobs(this.view, claim)
    if (typeof response === "string") {
      this.flaw = response
      return null
    }
    for (const entry of response.entries) this.returned(entry)
    this.deleted += response.entries.length
    return response
  }

  /** Counts an entry that is returned. */
  private returned(entry: Entry | null): Entry | null {
    if (entry !== null) {
      this.entries++
      this.bytes += weightOf(entry)
    }
    return entry
  }

  private delete(entries: ReadonlyArray<StoredMetadata>): void {
    this.deleted += entries.length
    this.view.delete(entries)
  }

  private *deleteRange({ limit, range }: TxnOperationOf<"DeleteRange">): Generator<void, TxnResponse> {
    const scans = findOpenParts(rangeOf(range), this.mode.areIndexesClosed === true)
    const doomed: Array<Entry> = []
    let more = false
    for (const scan of scans) {
      if (more || this.entries > this.most) break
      yield* this.view.entries(scan, (entry) => {
        more = doomed.length === limit
        if (more) return false
        doomed.push(entry)
        return ++this.entries <= this.most
      })
    }
    this.delete(doomed)
    for (const scan of scans) this.view.cleared(more ? endAfter(scan, doomed.at(-1)!.key) : scan)
    return limit === null ? { deleted: doomed.length } : { deleted: doomed.length, more }
  }

  private *list(operation: TxnOperationOf<"List">): Generator<void, TxnListResponse> {
    const { after, at, count, from, keysOnly, limit, prefix, reverse, to } = operation
    const scan: Scan = { from, to, prefix, reverse, keysOnly }
    const entries: Array<Entry> = []
    let bytes = 0
    let more = false
    yield* this.within(narrowed({ after, scan }), at, (entry) => {
      if (entry.key === after) return true
      const weight = weightOf(entry)
      more = entries.length === limit || (entries.length > 0 && bytes + weight > pageBytes)
      if (more) return false
      bytes += weight
      entries.push(entry)
      return this.entries + entries.length <= this.most
    })
    this.bytes += bytes
    if (!count) {
      this.entries += entries.length
      return { entries, more }
    }
    const counted = yield* this.view.count(scan, at, this.most - this.entries)
    // The page is a part of what was counted.
    this.entries += counted
    return { entries, more, count: counted }
  }

  private within(scan: Scan, at: Revision | null, each: (entry: Entry) => boolean): Generator<void, void> {
    return at === null ? this.view.entries(scan, each) : this.view.entriesAt(scan, at, each)
  }
}

/** The part of a scan up to and including a key, which may lie beyond its end. */
const endAfter = (scan: Scan, key: Key): Scan =>
  scan.to !== null && compareKeys(scan.to, key) <= 0 ? scan : { ...scan, to: `${key}\0` }

const weightOf = ({ key, value }: Entry): number => utf8Length(key) + value.length

/** Executes a txn in one step, on any view of the present state. */
export const runOnView = (
  view: KeyValueView,
  { compactRevision, revision }: StoreCounters,
  tables: LeaseTables,
  begin: (source: RangeSource, mode: TxnMode) => Running
): FinishedTxn => {
  const source: RangeSource = {
    work: 0,
    order: () => true,
    metadata: view.metadata,
    entryAt: (key) => view.get(key) ?? null,
    candidates: (scan) => candidatesOf(view.scan(scan))
  }
  const mode = {
    at: revision,
    revision,
    readableFrom: compactRevision,
    tables,
    areIndexesClosed: closesIndexKeys(tables.membership)
  }
  return begin(source, mode).goOn(Number.POSITIVE_INFINITY)!
}

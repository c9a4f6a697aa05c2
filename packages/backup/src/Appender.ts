/**
 * Continues the chain from a node's log, one record at a time.
 *
 * Invariants: only entries that no leader can replace are appended, without a gap, and only to a chain that this
 * cluster owns and whose last entry is in this log. A writer of an earlier term appends nothing after one of a later
 * term, and only the sole voter appends after a seal.
 */
import type { LogStore, StorageFailed } from "@distkv/core"
import { type BucketFailed, checksumOf, type Permit, type RaftNode } from "@distkv/core/internal/backup"
import { Data, Effect } from "effect"
import { type Chain, type ChainError, recordKey } from "./chain/Chain.ts"
import { Recency } from "./chain/Recency.ts"
import { ChainUnusable, type Head, headAfter, headOfEpoch, type Link, type Mark } from "./chain/Record.ts"
import { listSetbacks } from "./chain/Setbacks.ts"
import type { Comparison } from "./Comparison.ts"
import { readLog } from "./LogReading.ts"
import { Marks } from "./Marks.ts"
import { MomentClock } from "./MomentClock.ts"
import { PastReaders } from "./PastReaders.ts"
import { findReplacement, type Replaced } from "./Replacement.ts"

/** This node is about to learn that it no longer leads. */
class Outranked extends Data.TaggedError("Outranked")<{ readonly message: string; readonly isTransient: true }> {}

export type AppendError = ChainError | Outranked | Replaced | StorageFailed

/** Even an empty record costs a request when it is replayed. */
const leastWeight = 32 * 1024
/** The share of `takeoverAfter` for which a record permits serving. The rest allows for clocks that differ. */
const permittedShare = 0.9

export interface AppenderParts {
  readonly node: RaftNode
  readonly chain: Chain
  readonly logStore: LogStore["Service"]
  readonly comparison: Comparison
  readonly permit: Permit
  readonly takeoverMs: number | null
  readonly keepMs: number
}

export class Appender {
  readonly marks = new Marks()
  readonly clock: MomentClock
  readonly pastReaders: PastReaders
  /** The last record of the cluster's own chain, as far as this node knows. */
  tail: Link | null = null
  /** When this node's last successful append in `term` began (milliseconds, monotonic). */
  appendedAt = Number.NEGATIVE_INFINITY
  /** When this node last knew that `tail` was the last record (milliseconds, monotonic). */
  lookedAt = Number.NEGATIVE_INFINITY
  /** Negative until this node first writes. */
  term = -1
  /** True after a list has shown that a record has vanished. `Keeping` then checks all objects. */
  needsCheck = false
  /** While writes wait for their upload: the last record when an object was found missing. */
  private brokenAt = 0
  private isTailSure = false
  private readonly parts: AppenderParts
  private readonly recency: Recency

  constructor(parts: AppenderParts) {
    this.parts = parts
    this.clock = new MomentClock(parts.node.clock)
    this.pastReaders = new PastReaders(parts.permit)
    this.recency = new Recency(parts.node.clock, parts.keepMs)
  }

  /** True if only a snapshot can continue the chain, as when the log no longer has the entries that follow it. */
  hasGap(tail: Link): boolean {
    return tail.base === null || tail.base.from <= this.brokenAt ||
      tail.last.index < this.parts.node.state.log.base.index || this.pastReaders.blocks(tail)
  }

  /** No write may be acknowledged while no restore could find it, so entries wait for a snapshot that begins later. */
  noteMissingObject({ number }: Link): void {
    if (this.parts.permit.holdsCommits) this.brokenAt = Math.max(this.brokenAt, number)
  }

  /** Must precede each use of `clock` that changes the bucket. */
  readonly alignClock: Effect.Effect<void, BucketFailed> = Effect.suspend(() =>
    Effect.map(this.clock.align(this.parts.chain.bucket), (ms) => this.marks.shift(ms))
  )

  /** The state as it is now. */
  mark(): Mark {
    const { machine } = this.parts.node.state
    return { at: this.clock.now(), index: machine.applied, revision: machine.revision }
  }

  /** This node writes as the leader or the sole voter of this term. Another node may have appended meanwhile. */
  begin(term: number): void {
    if (term !== this.term) this.parts.chain.refresh()
    this.term = term
    this.appendedAt = Number.NEGATIVE_INFINITY
    this.isTailSure = false
  }

  /** The record to continue from. It claims an empty bucket. */
  readonly findTail: Effect.Effect<Link, AppendError> = Effect.gen({ self: this }, function*() {
    const { chain, comparison, node: { state }, takeoverMs } = this.parts
    while (!this.isTailSure) {
      const began = this.recency.now()
      const tail = (yield* this.readTail) ??
        (yield* chain.append(headOfEpoch(null, state.clusterId!, takeoverMs, state.machine.revision)))
      if (tail === null) continue
      const replaced = findReplacement(chain, tail, state.clusterId)
      if (replaced !== null) return yield* replaced
      if (tail.clusterId !== state.clusterId) {
        const message = `${chain.bucket.url} holds the backup of another cluster, ${tail.clusterId}, so nothing is ` +
          "written there: give this cluster a prefix of its own"
        return yield* new ChainUnusable({ message })
      }
      if (comparison.isPending && state.term === this.term) yield* comparison.check(tail)
      const isClosed = tail.standing !== "open" && !state.ownMembership.isSoleVoter
      if (tail.term > this.term || isClosed) {
        return yield* new Outranked({ message: `a later leader has written to ${chain.bucket.url}`, isTransient: true })
      }
      yield* comparison.check(tail)
      this.pastReaders.noteTail(tail)
      this.recency.noteListed(began)
      this.take(tail)
    }
    return this.tail!
  })

  /** The tail in the bucket, or the one that this node knows if the latest records have vanished. */
  private readonly readTail: Effect.Effect<Link | null, ChainError> = Effect.gen({ self: this }, function*() {
    const [known, found] = [this.tail, yield* this.parts.chain.readTail]
    if (known === null || found === null) return found ?? known
    const isEarlier = found.clusterId === known.clusterId
      ? found.term <= known.term && found.standing !== "dead"
      : known.ancestors.includes(found.clusterId)
    return isEarlier && found.number < known.number ? known : found
  })

  /** Lets `findTail` read the chain again. */
  doubt(): void {
    this.isTailSure = false
  }

  /** Notices a record of another writer, such as `distkv recover`. A read costs a twelfth of a list. */
  lookAfter(tail: Link): Effect.Effect<void, ChainError> {
    const began = this.recency.now()
    return Effect.map(this.parts.chain.bucket.read(recordKey(tail.number + 1)), (next) => {
      this.lookedAt = began.monotonic
      if (next === null) this.recency.noteFree(began)
      else this.doubt()
    })
  }

  /**
   * Appends the next entries up to `target`, as many as fit. `change` completes the head. Returns false if another
   * writer was first.
   */
  readonly append = Effect.fnUntraced({ self: this }, function*(
    this: Appender,
    tail: Link,
    target: number,
    change: (head: Head) => Head = (head) => head
  ): Effect.fn.Return<boolean, AppendError> {
    const { chain, node, permit, takeoverMs } = this.parts
    const { state } = node
    yield* this.alignClock
    const read = this.hasGap(tail) ? [] : yield* readLog(this.parts, tail.last.index + 1, target)
    const entries = this.pastReaders.admit(tail, read)
    const end = entries.at(-1)
    const last = end === undefined ? tail.last : { index: end.index, checksum: checksumOf(end.record) }
    // While commits wait for uploads, the moments of entries follow in a later record.
    const marks = this.marks.between(tail.moment, last.index)
    const [began, { recency, term }] = [this.recency.now(), this]
    const at = began.monotonic
    const { lastAt: earlierAt, ...earlier } = headAfter(tail)
    const lastAt = end === undefined ? earlierAt : permit.holdsCommits ? this.clock.now() : undefined
    const head = change({
      ...earlier,
      ...(lastAt !== undefined && { lastAt }),
      term,
      standing: "open",
      last,
      marks,
      ...listSetbacks(tail, marks),
      moment: marks.at(-1) ?? tail.moment,
      reached: Math.max(tail.reached, state.machine.revision),
      weight: tail.weight + Math.max(leastWeight, entries.reduce((sum, { record }) => sum + record.length, 0)),
      takeoverMs,
      leaseMs: permit.wantedLeaseMs
    })
    // A write that needs the history which a new snapshot lacks must stay out of the log from now on.
    permit.historyFrom = Math.max(permit.historyFrom, head.base?.historyFrom ?? 0)
    this.isTailSure = false
    let isListed = true
    const isAwaited = permit.holdsCommits && end !== undefined && head.standing === "open"
    const link = yield* chain.append(head, entries, () => {
      isListed = !isAwaited || !recency.noteCreated(began)
      return !isListed
    })
    if (link === null) return false
    if (isListed) recency.noteListed(began)
    this.take(link)
    this.appendedAt = at
    permit.give(term, at + permittedShare * (takeoverMs ?? 0), link.leaseMs)
    if (takeoverMs !== null && !permit.holdsCommits) node.offer({ _tag: "GoOn" })
    return true
  })

  private take(tail: Link): void {
    const { chain, node, permit } = this.parts
    // Another leader may have begun the chain anew in the emptied bucket.
    if (tail.number < this.brokenAt) this.brokenAt = 0
    // An earlier record may have been pruned.
    if (chain.lostRecord >= (tail.base?.from ?? Infinity) && chain.lostRecord <= tail.number) {
      this.noteMissingObject(tail)
    }
    this.needsCheck ||= chain.lostRecord > 0
    chain.lostRecord = 0
    this.lookedAt = node.state.parts.clock()
    this.tail = tail
    this.isTailSure = true
    permit.uploadedIndex = tail.base === null ? 0 : tail.last.index
    permit.historyFrom = tail.base?.historyFrom ?? 0
    if (permit.historyFrom === 0) permit.historyWantedAt = null
    if (tail.base !== null) this.marks.dropUpTo(tail.moment.index)
    if (permit.holdsCommits) node.offer({ _tag: "GoOn" })
  }
}

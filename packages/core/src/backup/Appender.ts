/**
 * Continues the chain from a node's log, one record at a time.
 *
 * Invariants: only committed entries are appended, without a gap, and only to a chain that this cluster owns and whose
 * last entry is in this log. A writer of an earlier term appends nothing after one of a later term, and only the sole
 * voter appends after a seal.
 */
import { Data, Effect } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import type { LogIndex } from "../domain/Position.ts"
import { checksumOf } from "../formats/RecordCodec.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { LogStore } from "../ports/LogStore.ts"
import type { Permit } from "../raft/leases/Permit.ts"
import type { Chain, ChainError } from "./chain/Chain.ts"
import { objectBytes } from "./chain/Parts.ts"
import { ChainUnusable, type Head, headAfter, headOfEpoch, type Link, type Mark } from "./chain/Record.ts"
import { Marks, readWallClock } from "./Marks.ts"

/** Another cluster has taken this one's place, or may take it at any moment. */
export class Replaced extends Data.TaggedError("Replaced")<{ readonly message: string }> {}

/** This node is about to learn that it no longer leads. */
class Outranked extends Data.TaggedError("Outranked")<{ readonly message: string; readonly isTransient: true }> {}

export type AppendError = ChainError | Outranked | Replaced | StorageFailed

/** Even an empty record costs a request when it is replayed. */
const leastWeight = 32 * 1024
/** The share of `takeoverAfter` for which a record permits serving. The rest allows for clocks that differ. */
const permittedShare = 0.9

/** Null unless the chain says that this cluster must never serve again. */
export const findReplacement = ({ bucket }: Chain, tail: Link, clusterId: string | null): Replaced | null => {
  const reason = tail.clusterId === clusterId
    ? tail.standing === "dead" ? "was declared dead" : null
    : tail.ancestors.some((id) => id === clusterId)
    ? `was replaced by cluster ${tail.clusterId}`
    : null
  return reason === null ? null : new Replaced({ message: `this cluster ${reason}, as ${bucket.url} says` })
}

export interface AppenderParts {
  readonly node: RaftNode
  readonly chain: Chain
  readonly logStore: LogStore["Service"]
  readonly permit: Permit
  readonly takeoverMs: number | null
}

export class Appender {
  readonly marks = new Marks()
  /** The last record of the cluster's own chain, as far as this node knows. */
  tail: Link | null = null
  /** When this node's last successful append in `term` began (milliseconds, monotonic). */
  appendedAt = Number.NEGATIVE_INFINITY
  /** Negative until this node first writes. */
  term = -1
  private isTailSure = false
  private readonly parts: AppenderParts

  constructor(parts: AppenderParts) {
    this.parts = parts
  }

  /** The last entry that no leader can replace. Nothing commits without a sole voter, so its whole log counts. */
  get horizon(): number {
    const { commit, durable, ownMembership } = this.parts.node.state
    return ownMembership.isSoleVoter ? Math.max(commit, durable.index) : commit
  }

  /** True if the log no longer has the entries that follow the chain. Only a snapshot can continue it. */
  hasGap({ base, last }: Link): boolean {
    return base === null || last.index < this.parts.node.state.log.base.index
  }

  /** The state as it is now. */
  mark(): Mark {
    const { clock, state: { machine } } = this.parts.node
    return { at: readWallClock(clock), index: machine.applied, revision: machine.revision }
  }

  /** This node writes as the leader or the sole voter of this term. Another node may have appended meanwhile. */
  begin(term: number): void {
    this.term = term
    this.appendedAt = Number.NEGATIVE_INFINITY
    this.isTailSure = false
  }

  /** The record to continue from. It claims an empty bucket. */
  readonly findTail: Effect.Effect<Link, AppendError> = Effect.gen({ self: this }, function*() {
    const { chain, node: { state }, takeoverMs } = this.parts
    while (!this.isTailSure) {
      const tail = (yield* chain.readTail) ??
        (yield* chain.append(headOfEpoch(null, state.clusterId!, takeoverMs, state.machine.revision)))
      if (tail === null) continue
      const replaced = findReplacement(chain, tail, state.clusterId)
      if (replaced !== null) return yield* replaced
      if (tail.clusterId !== state.clusterId) {
        const message = `${chain.bucket.url} holds the backup of another cluster, ${tail.clusterId}, so nothing is ` +
          "written there: give this cluster a prefix of its own"
        return yield* new ChainUnusable({ message })
      }
      const isClosed = tail.standing !== "open" && !state.ownMembership.isSoleVoter
      if (tail.term > this.term || isClosed) {
        return yield* new Outranked({ message: `a later leader has written to ${chain.bucket.url}`, isTransient: true })
      }
      yield* this.checkLog(tail)
      this.take(tail)
    }
    return this.tail!
  })

  private readonly checkLog = Effect.fnUntraced({ self: this }, function*(
    this: Appender,
    { last }: Link
  ): Effect.fn.Return<void, ChainUnusable | StorageFailed> {
    const isAhead = last.index > this.horizon
    const [entry] = isAhead || last.checksum === null ? [] : yield* this.readLog(last.index, last.index)
    if (isAhead || (entry !== undefined && checksumOf(entry.record) !== last.checksum)) {
      const message = `${this.parts.chain.bucket.url} has writes of this cluster that this node lacks, so nothing is ` +
        "written there. If its directory is an old copy, restore the backup, or use a new prefix"
      return yield* new ChainUnusable({ message })
    }
  })

  /** Empty if the log has dropped the first of them. */
  private readLog(first: number, last: number): Effect.Effect<ReadonlyArray<LogEntry>, StorageFailed> {
    const { logStore, node: { state: { durable, log } } } = this.parts
    const from = first as LogIndex
    if (first > last || first <= log.base.index) return Effect.succeed([])
    const recent = log.slice(from, objectBytes, last - first + 1)
    if (recent !== undefined) return Effect.succeed(recent)
    return Effect.map(
      logStore.read(from, Math.min(last, durable.index) as LogIndex, objectBytes),
      (entries) => entries[0]?.index === first ? entries : []
    )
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
    const entries = this.hasGap(tail) ? [] : yield* this.readLog(tail.last.index + 1, target)
    const end = entries.at(-1)
    const last = end === undefined ? tail.last : { index: end.index, checksum: checksumOf(end.record) }
    const marks = end === undefined ? [] : this.marks.between(tail.moment, last.index)
    const [at, { term }] = [state.parts.clock(), this]
    const head = change({
      ...headAfter(tail),
      term,
      standing: "open",
      last,
      marks,
      moment: marks.at(-1) ?? tail.moment,
      reached: Math.max(tail.reached, state.machine.revision),
      weight: tail.weight + Math.max(leastWeight, entries.reduce((sum, { record }) => sum + record.length, 0)),
      takeoverMs,
      leaseMs: permit.wantedLeaseMs
    })
    this.isTailSure = false
    const link = yield* chain.append(head, entries)
    if (link === null) return false
    this.take(link)
    this.appendedAt = at
    permit.give(term, at + permittedShare * (takeoverMs ?? 0), link.leaseMs)
    if (takeoverMs !== null) node.offer({ _tag: "GoOn" })
    return true
  })

  private take(tail: Link): void {
    this.tail = tail
    this.isTailSure = true
    this.parts.permit.uploadedIndex = tail.base === null ? 0 : tail.last.index
    if (tail.base !== null) this.marks.dropUpTo(tail.last.index)
  }
}

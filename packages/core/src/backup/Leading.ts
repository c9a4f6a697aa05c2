/**
 * A leader's work on the chain, for one term. One fiber marks the state every second while it changes, one appends, and
 * one uploads snapshots and prunes. None of them holds more than a few objects, and no call waits for them, except for
 * the permit of `takeoverAfter`.
 */
import { Duration, Effect, Latch } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { findLongestTtl, type Permit } from "../raft/leases/Permit.ts"
import type { Appender, AppendError, Replaced } from "./Appender.ts"
import type { Chain } from "./chain/Chain.ts"
import { snapshotsPrefix } from "./chain/Parts.ts"
import { findFloor, prune } from "./chain/Pruning.ts"
import { type Base, type Head, type Link, withBase } from "./chain/Record.ts"
import { readWallClock } from "./Marks.ts"
import type { Problem } from "./Problem.ts"
import { type Uploaded, uploadSnapshot } from "./SnapshotUpload.ts"

export interface LeadingParts {
  readonly node: RaftNode
  readonly appender: Appender
  /** The same chain, with requests that are tried again. */
  readonly patient: Chain
  readonly permit: Permit
  readonly problems: { readonly appending: Problem; readonly keeping: Problem }
  readonly takeoverMs: number | null
  readonly keepMs: number
  /** A smaller chain gets no new snapshot, however small the last one is. */
  readonly leastChainBytes: number
}

const markEveryMs = 1000
const retryMs = { shortest: 250, longest: 5000 }
/** A permit outlasts the loss of two heartbeats. */
const heartbeatsPerTakeover = 4
const leasesEveryMs = 60_000
const ordinaryLeaseMs = 30_000
const longestPrunePauseMs = 600_000

export const findLongestLease = ({ state }: RaftNode): number => findLongestTtl(state.machine.leases)

/** Puts a snapshot into the chain if it still belongs there; otherwise the next pruning removes it. */
export const announce = ({ base, mark }: Uploaded) => (head: Head): Head =>
  base.from >= (head.base?.from ?? 0) && base.index >= (head.base?.index ?? 0) ? withBase(head, base, mark) : head

export class Leading {
  private readonly parts: LeadingParts
  private readonly wake = Latch.makeUnsafe(false)
  private readonly appended = Latch.makeUnsafe(false)
  /** What the next record is to publish. */
  private uploaded: Uploaded | null = null
  private floor: Base | null = null
  /** The index of the snapshot that is being uploaded. */
  private uploading: number | null = null
  private prunedTo = 0
  private offeredAt: number

  constructor(parts: LeadingParts) {
    this.parts = parts
    this.offeredAt = parts.node.state.parts.clock()
  }

  /** The leader must have applied its first entry, so that it knows all leases. */
  readonly run: Effect.Effect<never, Replaced | StorageFailed> = Effect.suspend(() => {
    const { appender, node, permit } = this.parts
    appender.begin(node.state.term)
    permit.shortenLeases(findLongestLease(node))
    return Effect.raceAllFirst([this.mark(), this.watchLeases(), this.shortenLeases(), this.write(), this.keep()]).pipe(
      Effect.ensuring(Effect.sync(() => permit.neededAfter = Number.POSITIVE_INFINITY))
    )
  })

  private readonly mark = Effect.fnUntraced({ self: this }, function*(this: Leading): Effect.fn.Return<never> {
    const { appender, node: { state: { conditions, machine } } } = this.parts
    while (true) {
      const mark = appender.mark()
      appender.marks.add(mark)
      this.wake.openUnsafe()
      const isDemanded = () => this.parts.permit.demandedIndex > mark.index
      yield* Effect.raceFirst(Effect.sleep(markEveryMs), conditions.until(isDemanded))
      yield* conditions.until(() => machine.applied > mark.index)
    }
  })

  private readonly watchLeases = Effect.fnUntraced({ self: this }, function*(this: Leading): Effect.fn.Return<never> {
    const { node: { state: { conditions } }, permit } = this.parts
    while (true) {
      yield* conditions.until(() => permit.awaitsLongerLeases)
      this.wake.openUnsafe()
      yield* conditions.until(() => !permit.awaitsLongerLeases)
    }
  })

  /** One long lease must not delay locks after every later takeover. */
  private readonly shortenLeases = Effect.fnUntraced({ self: this }, function*(this: Leading): Effect.fn.Return<never> {
    const { node, permit } = this.parts
    const { conditions, log, machine } = node.state
    while (true) {
      yield* Effect.sleep(leasesEveryMs)
      yield* conditions.until(() => machine.applied === log.last)
      const longest = findLongestLease(node)
      // Ordinary locks come and go, and each would otherwise wait for the bucket.
      if (machine.applied === log.last && permit.wantedLeaseMs > ordinaryLeaseMs) permit.shortenLeases(longest)
    }
  })

  private readonly write = Effect.fnUntraced({ self: this }, function*(
    this: Leading
  ): Effect.fn.Return<never, Replaced | StorageFailed> {
    const { appender, node, permit, problems: { appending }, takeoverMs } = this.parts
    const heartbeatMs = (takeoverMs ?? Number.POSITIVE_INFINITY) / heartbeatsPerTakeover
    let pauseMs = retryMs.shortest
    while (true) {
      this.wake.closeUnsafe()
      const stepped = yield* Effect.result(this.step(heartbeatMs))
      if (stepped._tag === "Success") {
        yield* appending.clear("the backup is being written again")
        pauseMs = retryMs.shortest
        const needed = this.uploading ?? this.uploaded?.base.index
        const { tail } = appender
        permit.neededAfter = (tail === null || appender.hasGap(tail) ? needed : tail.last.index) ?? Infinity
        const dueInMs = takeoverMs === null ? Infinity : appender.appendedAt + heartbeatMs - node.state.parts.clock()
        if (stepped.success === "idle") yield* Effect.timeoutOption(this.wake.await, Duration.millis(dueInMs))
        continue
      }
      const { failure } = stepped
      if (failure._tag === "Replaced" || failure._tag === "StorageFailed") return yield* failure
      // The log is not kept for a bucket that is away. A snapshot bridges the gap.
      permit.neededAfter = Number.POSITIVE_INFINITY
      const effect = takeoverMs === null ? "" : ", and with takeoverAfter the store serves only while it can"
      yield* appending.note(`the backup cannot be written${effect}`, failure)
      this.offerLeadership()
      yield* Effect.sleep(Math.min(pauseMs, heartbeatMs / 4))
      pauseMs = Math.min(2 * pauseMs, retryMs.longest)
    }
  })

  /** Another voter may reach the bucket. */
  private offerLeadership(): void {
    const { node: { offer, state }, permit, takeoverMs } = this.parts
    const now = state.parts.clock()
    if (takeoverMs === null || now < permit.endIn(state.term) || now < this.offeredAt + takeoverMs / 2) return
    this.offeredAt = now
    const deadline = now + state.parts.electionTimeout
    offer({ _tag: "Administer", command: { _tag: "Transfer", to: null }, deadline, hops: 0, done: () => undefined })
  }

  /** Appends a record if one is due. */
  private readonly step = Effect.fnUntraced({ self: this }, function*(
    this: Leading,
    heartbeatMs: number
  ): Effect.fn.Return<"idle" | "more", AppendError> {
    const { appender, node: { state }, permit, takeoverMs } = this.parts
    const tail = yield* appender.findTail
    this.appended.openUnsafe()
    const { floor, uploaded } = this
    const target = appender.marks.latest?.index ?? 0
    const hasGap = appender.hasGap(tail)
    const snapshot = uploaded !== null && (hasGap || tail.last.index >= uploaded.base.index) ? uploaded : null
    const isDue = snapshot !== null || floor !== null || (!hasGap && target > tail.last.index) ||
      tail.takeoverMs !== takeoverMs || permit.awaitsLongerLeases ||
      (takeoverMs !== null && state.parts.clock() >= appender.appendedAt + heartbeatMs)
    if (!isDue) return "idle"
    const publish = (head: Head): Head => {
      const raised = floor !== null && floor.record > (head.floor?.record ?? 0) ? { ...head, floor } : head
      return snapshot === null ? raised : announce(snapshot)(raised)
    }
    if (yield* appender.append(tail, snapshot === null ? target : 0, publish)) {
      if (snapshot !== null) this.uploaded = null
      if (this.floor === floor) this.floor = null
    }
    return "more"
  })

  private readonly keep = Effect.fnUntraced({ self: this }, function*(
    this: Leading
  ): Effect.fn.Return<never, StorageFailed> {
    const { appender, keepMs, node: { state }, problems: { keeping } } = this.parts
    let lookAt = 0
    while (true) {
      yield* this.appended.await
      this.appended.closeUnsafe()
      const isLookDue = state.parts.clock() >= lookAt
      const kept = yield* Effect.result(this.keepOnce(appender.tail!, isLookDue))
      if (kept._tag === "Success") {
        if (isLookDue) lookAt = state.parts.clock() + Math.min(keepMs / 4, longestPrunePauseMs)
        yield* keeping.clear()
        continue
      }
      const { failure } = kept
      if (failure._tag === "StorageFailed") return yield* failure
      const isTransient = failure._tag !== "BucketFailed" || failure.isTransient
      yield* keeping.note("the backup's snapshots cannot be added or pruned", { message: failure.message, isTransient })
      yield* Effect.sleep(retryMs.longest)
      this.appended.openUnsafe()
    }
  })

  private readonly keepOnce = Effect.fnUntraced(
    { self: this },
    function*(this: Leading, tail: Link, isLookDue: boolean) {
      const { appender, keepMs, leastChainBytes, node, patient } = this.parts
      const { base, floor, weight } = tail
      const isGone = isLookDue && base !== null &&
        (yield* patient.bucket.list(snapshotsPrefix + base.folder)).keys.length === 0
      if (isGone) yield* Effect.logError(`the latest snapshot was deleted from ${patient.bucket.url}: adding another`)
      const hasOutgrown = weight > Math.max(base?.bytes ?? 0, leastChainBytes)
      if (this.uploaded === null && (isGone || hasOutgrown || appender.hasGap(tail))) yield* this.upload(tail)
      if (floor !== null && floor.record > this.prunedTo) {
        yield* prune(patient, floor)
        this.prunedTo = floor.record
      }
      if (!isLookDue) return
      this.floor = yield* findFloor(patient, tail, readWallClock(node.clock) - keepMs)
      this.wake.openUnsafe()
    }
  )

  private readonly upload = Effect.fnUntraced({ self: this }, function*(this: Leading, tail: Link) {
    const { node, patient, permit } = this.parts
    const { machine } = node.state
    const wanted = Math.max(machine.applied, tail.last.index)
    while (machine.checkpointed < wanted) {
      node.checkpointer.soon()
      yield* Effect.sleep(50)
    }
    this.uploaded = yield* uploadSnapshot(node, patient, tail, (index) => {
      this.uploading = index
      permit.neededAfter = Math.min(permit.neededAfter, index)
    }).pipe(Effect.ensuring(Effect.sync(() => this.uploading = null)))
    this.wake.openUnsafe()
  })
}

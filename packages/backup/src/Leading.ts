/**
 * A leader's work on the chain, for one term. One fiber marks the state every second while it changes, one appends, and
 * one uploads snapshots and prunes. None of them holds more than a few objects, and no call waits for them, except for
 * the permit of `takeoverAfter`.
 */
import type { StorageFailed } from "@distkv/core"
import { findLongestTtl, type Permit, type RaftNode } from "@distkv/core/internal/backup"
import { Duration, Effect, Latch } from "effect"
import type { Appender, AppendError } from "./Appender.ts"
import type { Chain } from "./chain/Chain.ts"
import { type Head, withBase } from "./chain/Record.ts"
import { cannotCompare } from "./Comparison.ts"
import { Keeping } from "./Keeping.ts"
import type { Problem } from "./Problem.ts"
import type { Replaced } from "./Replacement.ts"
import { idleLookMs } from "./Silence.ts"
import type { Uploaded } from "./SnapshotUpload.ts"

export interface LeadingParts {
  readonly node: RaftNode
  readonly appender: Appender
  /** The same chain, with requests that are tried again. */
  readonly patient: Chain
  readonly permit: Permit
  readonly problems: { readonly appending: Problem; readonly keeping: Problem }
  readonly takeoverMs: number | null
  readonly keepMs: number
  readonly intervalMs: number
  /** A smaller chain gets no new snapshot, however small the last one is. */
  readonly leastChainBytes: number
}

const markEveryMs = 1000
const retryMs = { shortest: 250, longest: 5000 }
/** A permit outlasts the loss of two heartbeats. */
const heartbeatsPerTakeover = 4
/** A leader that cannot compare its log with the chain offers its place this often. */
const offerEveryMs = 10_000
const leasesEveryMs = 60_000
const ordinaryLeaseMs = 30_000

export const findLongestLease = ({ state }: RaftNode): number => findLongestTtl(state.machine.leases)

/** Puts a snapshot into the chain if it still belongs there; otherwise the next pruning removes it. */
const announce = ({ base, mark }: Uploaded) => (head: Head): Head =>
  base.from >= (head.base?.from ?? 0) && base.index >= (head.base?.index ?? 0) ? withBase(head, base, mark) : head

export class Leading {
  private readonly parts: LeadingParts
  private readonly wake = Latch.makeUnsafe(false)
  private readonly keeping: Keeping
  /** The entries up to this index are due, and later ones from `dueAt` on (milliseconds, monotonic). */
  private dueIndex = 0
  private dueAt = Number.NEGATIVE_INFINITY
  private offeredAt: number

  constructor(parts: LeadingParts) {
    this.parts = parts
    this.keeping = new Keeping(parts, () => this.wake.openUnsafe())
    this.offeredAt = parts.node.state.parts.clock()
  }

  /** The leader must have applied its first entry, so that it knows all leases. */
  readonly run: Effect.Effect<never, Replaced | StorageFailed> = Effect.suspend(() => {
    const { appender, node, permit } = this.parts
    appender.begin(node.state.term)
    permit.shortenLeases(findLongestLease(node))
    return Effect.raceAllFirst([
      this.mark(),
      this.watchLeases(),
      this.shortenLeases(),
      this.write(),
      this.keeping.run()
    ]).pipe(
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
      yield* Effect.raceFirst(Effect.sleep(Math.min(markEveryMs, this.parts.intervalMs)), conditions.until(isDemanded))
      yield* conditions.until(() => machine.applied > mark.index)
    }
  })

  private readonly watchLeases = Effect.fnUntraced({ self: this }, function*(this: Leading): Effect.fn.Return<never> {
    const { node: { state: { conditions } }, permit } = this.parts
    while (true) {
      const { awaitsLongerLeases, demandedIndex } = permit
      this.wake.openUnsafe()
      yield* conditions.until(() =>
        permit.awaitsLongerLeases !== awaitsLongerLeases || permit.demandedIndex > demandedIndex
      )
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
        const needed = this.keeping.snapshotIndex
        const { tail } = appender
        permit.neededAfter = (tail === null || appender.hasGap(tail) ? needed : tail.last.index) ?? Infinity
        const heartbeatAt = takeoverMs === null ? Infinity : appender.appendedAt + heartbeatMs
        const entriesAt = (appender.marks.latest?.index ?? 0) > this.dueIndex ? this.dueAt : Infinity
        const dueInMs = Math.ceil(Math.min(heartbeatAt, entriesAt, this.lookAt) - node.state.parts.clock())
        if (stepped.success === "idle") yield* Effect.timeoutOption(this.wake.await, Duration.millis(dueInMs))
        continue
      }
      const { failure } = stepped
      if (failure._tag === "Replaced" || failure._tag === "StorageFailed") return yield* failure
      // The log is not kept for a bucket that is away. A snapshot bridges the gap.
      permit.neededAfter = Number.POSITIVE_INFINITY
      const effect = takeoverMs === null ? "" : ", and with takeoverAfter the store serves only while it can"
      yield* appending.note(`the backup cannot be written${effect}`, failure)
      this.offerLeadership(failure === cannotCompare)
      yield* Effect.sleep(Math.min(pauseMs, heartbeatMs / 4))
      pauseMs = Math.min(2 * pauseMs, retryMs.longest)
    }
  })

  /** When an idle leader looks at the chain (I153). That wakes `keeping` too, so it follows `backupKeep`. */
  private get lookAt(): number {
    return this.parts.appender.lookedAt + Math.min(idleLookMs, Math.max(markEveryMs, this.parts.keepMs / 4))
  }

  /** Another voter may reach the bucket, or know that its log continues the chain. */
  private offerLeadership(isInDoubt: boolean): void {
    const { node: { offer, state }, permit, takeoverMs } = this.parts
    const now = state.parts.clock()
    const isUnfit = isInDoubt || (takeoverMs !== null && now >= permit.endIn(state.term))
    if (!isUnfit || now < this.offeredAt + (takeoverMs === null ? offerEveryMs : takeoverMs / 2)) return
    this.offeredAt = now
    const deadline = now + state.parts.electionTimeout
    offer({ _tag: "Administer", command: { _tag: "Transfer", to: null }, deadline, hops: 0, done: () => undefined })
  }

  /** Appends a record if one is due. */
  private readonly step = Effect.fnUntraced({ self: this }, function*(
    this: Leading,
    heartbeatMs: number
  ): Effect.fn.Return<"idle" | "more", AppendError> {
    const { keeping, parts: { appender, intervalMs, node: { state }, patient, permit, takeoverMs } } = this
    const tail = yield* appender.findTail
    keeping.wake()
    const { floor, uploaded } = keeping
    const now = state.parts.clock()
    const target = appender.marks.latest?.index ?? 0
    // With a short interval, the marks set the pace.
    const isUrgent = intervalMs <= markEveryMs || uploaded !== null || permit.demandedIndex > this.dueIndex
    if (target > this.dueIndex && (isUrgent || now >= this.dueAt)) {
      ;[this.dueIndex, this.dueAt] = [target, now + intervalMs]
    }
    const hasGap = appender.hasGap(tail)
    const snapshot = uploaded !== null && (hasGap || tail.last.index >= uploaded.base.index) ? uploaded : null
    // A gap keeps the entries out of the chain, but a successor must still learn how long their leases last.
    const hasNews = hasGap ? permit.wantedLeaseMs > tail.leaseMs : this.dueIndex > tail.last.index
    const isDue = snapshot !== null || floor !== null || hasNews ||
      tail.takeoverMs !== takeoverMs || tail.name !== (patient.name ?? undefined) || permit.awaitsLongerLeases ||
      (takeoverMs !== null && now >= appender.appendedAt + heartbeatMs)
    if (!isDue) return now < this.lookAt ? "idle" : yield* Effect.as(appender.lookAfter(tail), "more" as const)
    const publish = (head: Head): Head => {
      const raised = floor !== null && floor.record > (head.floor?.record ?? 0) ? { ...head, floor } : head
      return snapshot === null || !appender.pastReaders.allows(snapshot.base) ? raised : announce(snapshot)(raised)
    }
    if (yield* appender.append(tail, snapshot === null ? target : 0, publish)) {
      if (snapshot !== null) keeping.uploaded = null
      if (keeping.floor === floor) keeping.floor = null
    }
    return "more"
  })
}

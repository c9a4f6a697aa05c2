/**
 * A leader's work on the chain, for one term. One fiber marks the state every second while it changes, one appends, and
 * one uploads snapshots and prunes. None of them holds more than a few objects. Calls wait for them only through the
 * `Permit`. While commits do, entries are appended at once, and all that arrive meanwhile share the next record.
 */
import type { StorageFailed } from "@distkv/core"
import { findLongestTtl, type Permit, type RaftNode } from "@distkv/core/internal/backup"
import { Duration, Effect, Latch } from "effect"
import type { Appender, AppendError } from "./Appender.ts"
import type { Chain } from "./chain/Chain.ts"
import { type Head, type Link, withBase } from "./chain/Record.ts"
import { cannotCompare } from "./Comparison.ts"
import { Keeping } from "./Keeping.ts"
import { isSettledLeader } from "./LogReading.ts"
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
/** While commits wait, so does the change of voters, which a closing replica needs within seconds. */
const retryMs = { shortest: 250, longest: 5000, whileCommitsWait: 1000 }
/** A permit outlasts the loss of two heartbeats. */
const heartbeatsPerTakeover = 4
/** A leader that cannot compare its log with the chain offers its place this often. */
const offerEveryMs = 10_000
/** Without `takeoverAfter`, so does one whose commits have waited this long. No successor serves without the bucket. */
const offerAfterMs = 60_000
/** Each record costs money. While commits wait for them, there are so many in a second, and as many in a burst. */
const recordsPerSecond = 40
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
  private failingSince: number | null = null
  /** The earliest time of the next record that commits wait for. */
  private pacedAt = Number.NEGATIVE_INFINITY
  /** False if it began before it knew the leases that earlier leaders have granted. */
  private readonly knowsLeases: boolean

  constructor(parts: LeadingParts) {
    this.parts = parts
    this.keeping = new Keeping(parts, () => this.wake.openUnsafe())
    this.offeredAt = parts.node.state.parts.clock()
    this.knowsLeases = isSettledLeader(parts.node)
  }

  readonly run: Effect.Effect<never, Replaced | StorageFailed> = Effect.suspend(() => {
    const { appender, node, permit } = this.parts
    appender.begin(node.state.term)
    if (this.knowsLeases) permit.shortenLeases(findLongestLease(node))
    return Effect.raceAllFirst([
      this.mark(),
      this.watchDemands(),
      this.shortenLeases(),
      this.write(),
      this.keeping.run()
    ]).pipe(
      Effect.ensuring(Effect.sync(() => {
        permit.neededAfter = Number.POSITIVE_INFINITY
        permit.isStuck = false
        permit.historyWantedAt = null
      }))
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

  private readonly watchDemands = Effect.fnUntraced({ self: this }, function*(this: Leading): Effect.fn.Return<never> {
    const { node: { state: { conditions } }, permit } = this.parts
    while (true) {
      const { agreedIndex, awaitsLongerLeases, demandedIndex, historyWantedAt, holdsCommits } = permit
      this.wake.openUnsafe()
      yield* conditions.until(() =>
        permit.awaitsLongerLeases !== awaitsLongerLeases || permit.demandedIndex > demandedIndex ||
        permit.holdsCommits !== holdsCommits || permit.historyWantedAt !== historyWantedAt ||
        (holdsCommits && permit.agreedIndex > agreedIndex)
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
        this.failingSince = null
        const { tail } = appender
        const hasGap = tail === null || appender.hasGap(tail)
        permit.neededAfter = (hasGap ? this.keeping.snapshotIndex : tail.last.index) ?? Infinity
        this.noteStuck(hasGap)
        const heartbeatAt = takeoverMs === null ? Infinity : appender.appendedAt + heartbeatMs
        const entriesAt = (appender.marks.latest?.index ?? 0) > this.dueIndex ? this.dueAt : Infinity
        const dueInMs = Math.ceil(
          Math.min(heartbeatAt, entriesAt, this.findMomentsAt(tail), this.lookAt) - node.state.parts.clock()
        )
        if (stepped.success === "idle") yield* Effect.timeoutOption(this.wake.await, Duration.millis(dueInMs))
        continue
      }
      const { failure } = stepped
      if (failure._tag === "Replaced" || failure._tag === "StorageFailed") return yield* failure
      // The log is not kept for a bucket that is away. A snapshot bridges the gap.
      permit.neededAfter = Number.POSITIVE_INFINITY
      this.failingSince ??= node.state.parts.clock()
      this.noteStuck(true)
      yield* appending.note(`the backup cannot be written${this.describeEffect()}`, failure)
      this.offerLeadership(failure === cannotCompare)
      yield* Effect.sleep(Math.min(pauseMs, heartbeatMs / 4))
      pauseMs = Math.min(2 * pauseMs, permit.holdsCommits ? retryMs.whileCommitsWait : retryMs.longest)
    }
  })

  private noteStuck(isStuck: boolean): void {
    const { node, permit } = this.parts
    if (permit.isStuck && !isStuck && permit.holdsCommits) node.offer({ _tag: "GoOn" })
    permit.isStuck = isStuck
  }

  private describeEffect(): string {
    const { permit, takeoverMs } = this.parts
    if (takeoverMs !== null) return ", and with takeoverAfter the store serves only while it can"
    return permit.holdsCommits ? ", so the store takes no writes" : ""
  }

  /** When a record is due for the moments of uploaded writes, so that a restore finds them by their time. */
  private findMomentsAt(tail: Link | null): number {
    const { appendedAt, marks } = this.parts.appender
    const latest = tail === null ? undefined : marks.between(tail.moment, tail.last.index).at(-1)
    return latest !== undefined && latest.revision > tail!.moment.revision ? appendedAt + markEveryMs : Infinity
  }

  private awaitPace(): Effect.Effect<void> {
    const now = this.parts.node.state.parts.clock()
    this.pacedAt = Math.max(this.pacedAt + 1000 / recordsPerSecond, now - 1000)
    return this.pacedAt > now ? Effect.sleep(this.pacedAt - now) : Effect.void
  }

  /** When an idle leader looks at the chain (I153). That wakes `keeping` too, so it follows `backupKeep`. */
  private get lookAt(): number {
    return this.parts.appender.lookedAt + Math.min(idleLookMs, Math.max(markEveryMs, this.parts.keepMs / 4))
  }

  /** Another voter may reach the bucket, or know that its log continues the chain. */
  private offerLeadership(isInDoubt: boolean): void {
    const { node: { offer, state }, permit, takeoverMs } = this.parts
    const now = state.parts.clock()
    const isUnfit = isInDoubt || (takeoverMs === null
      ? permit.holdsCommits && now >= this.failingSince! + offerAfterMs
      : now >= permit.endIn(state.term))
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
    if (!this.knowsLeases && appender.appendedAt === Number.NEGATIVE_INFINITY) permit.allowsLease(tail.leaseMs)
    keeping.wake()
    if (permit.holdsCommits && permit.agreedIndex > tail.last.index && !appender.hasGap(tail)) yield* this.awaitPace()
    const { floor, uploaded } = keeping
    const now = state.parts.clock()
    const target = permit.holdsCommits ? permit.agreedIndex : appender.marks.latest?.index ?? 0
    // With a short interval, the marks set the pace.
    const isUrgent = permit.holdsCommits || intervalMs <= markEveryMs || uploaded !== null ||
      permit.demandedIndex > this.dueIndex
    if (target > this.dueIndex && (isUrgent || now >= this.dueAt)) {
      ;[this.dueIndex, this.dueAt] = [target, now + intervalMs]
    }
    const hasGap = appender.hasGap(tail)
    const snapshot = uploaded !== null && (hasGap || tail.last.index >= uploaded.base.index) ? uploaded : null
    // A gap keeps the entries out of the chain, but a successor must still learn how long their leases last.
    const hasNews = hasGap ? permit.wantedLeaseMs > tail.leaseMs : this.dueIndex > tail.last.index
    const isDue = snapshot !== null || floor !== null || hasNews || now >= this.findMomentsAt(tail) ||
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

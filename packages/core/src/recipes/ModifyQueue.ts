/** Serves all `modify` calls of this process for one key. */
import { Cause, type Clock, Deferred, Effect, Exit, Random, Result } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { LeaseNotFound, WriteError } from "../DistKvError.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { withTtl } from "../domain/Lease.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import type { Revision } from "../domain/Position.ts"
import { type ModifyCall, type ModifyError, unserved } from "./ModifyCall.ts"
import { ModifyShedding } from "./ModifyShedding.ts"
import { changeTogether, type Decision, entryAfter, type NewValue, type SharedChange } from "./SharedChange.ts"
import type { Tickets } from "./Tickets.ts"
import { Turns } from "./Turns.ts"

/** Without `list`, the process does not take turns with others. */
export type StoreCalls = Pick<DistKv["Service"], "get" | "set" | "delete"> & Partial<Pick<DistKv["Service"], "list">>

export interface ModifyQueueParts {
  readonly calls: StoreCalls
  readonly tickets: Tickets | null
  readonly key: Key
  readonly valueBytes: number
  readonly clock: Clock.Clock
}

type Shared = SharedChange<ModifyCall>

/** The entry, as far as this process knows it. */
interface Known {
  readonly entry: Entry | null
  /** The store's revision at that time. */
  readonly revision: Revision
  /** It was the present entry at some time after all taken calls had begun. */
  readonly isConfirmed: boolean
}

/** A node checks deadlines at intervals, and a server measures the time itself: errors come about so late or early. */
const toleranceMs = 10
const maxPauseMs = 100
/** The number of writes, successful or not, after which there is a pause. */
const writesInARow = 4
/** Calls that have decided wait this long for pending ones to share their write. */
const gatherMs = 50

/** A new entry has nothing to keep. */
const chooseAttachment = ({ attached }: NewValue, entry: Entry | null): NewValue["attached"] =>
  entry === null && attached.keepLease === true ? {} : attached

export class ModifyQueue {
  private waiting: Array<ModifyCall> = []
  /** Ends the wait for another call. */
  private idle: Deferred.Deferred<void> | null = null
  private taken: ReadonlyArray<ModifyCall> = []
  private known: Known | null = null
  /** Guards that failed in a row. */
  private failures = 0
  /** All calls of a refused write. Each is now served by itself, which shows whether it is at fault. */
  private suspects: ReadonlySet<ModifyCall> = new Set()
  /** All writes so far. */
  private writes = 0
  /** The duration of the last write. */
  private writeMs = 0
  private readonly shedding = new ModifyShedding()
  private readonly calls: StoreCalls
  private readonly key: Key
  private readonly valueBytes: number
  private readonly clock: Clock.Clock
  private readonly turns: Turns | null

  constructor({ calls, clock, key, tickets, valueBytes }: ModifyQueueParts) {
    this.calls = calls
    this.key = key
    this.valueBytes = valueBytes
    this.clock = clock
    this.turns = tickets && new Turns({ calls, tickets, key, now: () => this.now() })
  }

  /** Serves calls until none is left, and then calls `end`. */
  run(end: () => void): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      while (this.waiting.length > 0) {
        this.take()
        while (this.taken.length > 0) {
          yield* Effect.catchCause(
            Effect.suspend(() => this.attempt()),
            (cause) => Effect.sync(() => this.fail(cause, this.taken))
          )
          this.taken = this.taken.filter(({ isOver }) => !isOver)
        }
        if (this.turns !== null) yield* this.turns.end()
        if (this.waiting.length === 0) yield* this.linger()
      }
      end()
    })
  }

  /** Queues a call. */
  add(call: ModifyCall): void {
    this.waiting.push(call)
    if (this.idle !== null) Deferred.doneUnsafe(this.idle, Effect.void)
  }

  /**
   * Waits for another call, as long as a write takes. So `pause` also applies to a caller that changes the key in a
   * loop, and its next call needs no read.
   */
  private linger(): Effect.Effect<void> {
    const idle = this.idle = Deferred.makeUnsafe<void>()
    const ms = Math.min(this.writeMs, maxPauseMs)
    return Effect.map(Effect.raceFirst(Deferred.await(idle), Effect.sleep(ms)), () => void (this.idle = null))
  }

  private now(): number {
    return monotonicMs(this.clock)
  }

  /** The timeout of a call that has to end at this time. */
  private timeout(until: number): number {
    return Math.min(maxCallMs, Math.max(1, until - this.now()))
  }

  /**
   * Takes the first call, and the next ones while they have about as much time left, up to twice as much: a write ends
   * at the first deadline, and then its outcome may be unknown to all. Calls that are taken already stay so.
   */
  private take(): void {
    this.waiting = this.waiting.filter(({ isOver }) => !isOver)
    const first = this.taken[0] ?? this.waiting[0]
    if (first === undefined) return
    const now = this.now()
    const latest = now + 2 * Math.max(0, first.deadline - now)
    for (const call of this.waiting) {
      if (call !== first && (call.deadline < first.deadline - toleranceMs || call.deadline > latest)) break
      call.isTaken = true
    }
    this.taken = [...this.taken, ...this.waiting.filter(({ isTaken }) => isTaken)]
    this.waiting = this.waiting.filter(({ isTaken }) => !isTaken)
    if (this.known !== null) this.known = { ...this.known, isConfirmed: false }
  }

  /** Makes one call of the store, and answers the calls that it decides. */
  private attempt(): Effect.Effect<void> {
    const { known, taken, turns } = this
    const now = this.now()
    const late = this.findLate(now)
    if (late.length > 0) return Effect.sync(() => this.fail(Cause.fail(unserved()), late))
    const until = taken.reduce((least, { deadline }) => Math.min(least, deadline), Infinity)
    turns?.serveUntil(until)
    if (known === null) return turns?.checkDuring(this.read("stale", until)) ?? this.read("stale", until)
    const gathered = this.gather(known, now + Math.min(gatherMs, (until - now) / 2), until)
    return Effect.map(
      Effect.flatMapEager(gathered, (shared) => this.conclude(shared, known, until)),
      () => this.shedding.noteAttempt(this.now() - now)
    )
  }

  /** The calls whose time is over, or too short. No write is under way, so they have had no effect. */
  private findLate(now: number): ReadonlyArray<ModifyCall> {
    const { shedding, taken, waiting } = this
    return shedding.isNeeded(taken[0]!, waiting.at(-1) ?? taken.at(-1)!, now)
      ? [...taken, ...waiting].filter((call) => shedding.sheds(call, now))
      : taken.filter(({ deadline }) => deadline <= now)
  }

  /** Collects decisions. It waits for the first call up to the deadline, and for further ones up to `writeAt`. */
  private gather(known: Known, writeAt: number, until: number, begun?: Shared): Effect.Effect<Shared> {
    const calls = this.suspects.has(this.taken[0]!) ? this.taken.slice(0, 1) : this.taken
    const shared = changeTogether(calls, this.key, known.entry, this.valueBytes, begun)
    const { decisions: { length }, pending } = shared
    const call = this.taken[length]
    if (pending === undefined || call === undefined || call.isOver) return Effect.succeed(shared)
    call.prepare(pending)
    const left = (length === 0 ? until : writeAt) - this.now()
    return left <= 0 ? Effect.succeed(shared) : Effect.flatMap(
      Effect.timeoutOption(pending.ended.await, Math.ceil(left)),
      () => call.isOver || this.now() >= until ? Effect.succeed(shared) : this.gather(known, writeAt, until, shared)
    )
  }

  private conclude({ change, decisions }: Shared, known: Known, until: number): Effect.Effect<void> {
    const { turns } = this
    if (decisions.length === 0) return Effect.void
    if (change !== null) {
      const write = Effect.suspend(() => this.write(change, decisions, known, until))
      return turns?.writeOrWait(write, () => this.startOver()) ?? write
    }
    // Another process may have changed the entry, so a decision to do nothing holds only for a confirmed one.
    if (!known.isConfirmed) return this.read("linearizable", until)
    return Effect.sync(() => this.succeed(decisions, known.revision))
  }

  /** After a wait, the entry is read again, and the calls that came meanwhile share the turn. */
  private startOver(): void {
    this.known = null
    this.take()
  }

  private read(consistency: "stale" | "linearizable", until: number): Effect.Effect<void> {
    const isConfirmed = consistency === "linearizable"
    const options = { consistency, minRevision: this.turns?.revision, timeout: this.timeout(until) }
    return Effect.match(this.calls.get(this.key, options), {
      onSuccess: ({ createRevision, key, leaseId, modRevision, revision, ttl, value, version }) => {
        const entry = withTtl<Entry>({ key, value, createRevision, modRevision, version, leaseId }, ttl)
        this.known = { entry, revision, isConfirmed }
      },
      onFailure: (error) => {
        if (error._tag === "KeyNotFound") this.known = { entry: null, revision: error.revision, isConfirmed }
        else this.refuse(error, this.taken, until)
      }
    })
  }

  private write(
    change: NewValue | "delete",
    decisions: ReadonlyArray<Decision<ModifyCall>>,
    { entry }: Known,
    until: number
  ): Effect.Effect<void> {
    const { calls, key, turns } = this
    const began = this.now()
    const options = { ifRevision: entry?.modRevision ?? 0, timeout: this.timeout(until) }
    const call: Effect.Effect<{ readonly revision: Revision }, WriteError | LeaseNotFound> = change === "delete"
      ? calls.delete(key, options)
      : calls.set(key, change.value, { ...options, ...chooseAttachment(change, entry) })
    return Effect.gen({ self: this }, function*() {
      const written = yield* Effect.result(call)
      this.writeMs = this.now() - began
      turns?.noteWrite(this.writeMs)
      if (Result.isSuccess(written)) {
        const { revision } = written.success
        const after = change === "delete" ? null : entryAfter(key, entry, change, revision)
        this.known = { entry: after, revision, isConfirmed: true }
        this.failures = 0
        this.succeed(decisions, revision)
        if (turns !== null) yield* turns.end()
      } else if (written.failure._tag === "CompareFailed") {
        const { current, revision } = written.failure
        this.failures++
        if (turns !== null) yield* turns.enterIfLate()
        // Over HTTP, an empty value may stand for a large one.
        const isComplete = current === null || current.value.length > 0
        this.known = isComplete ? { entry: current, revision, isConfirmed: true } : null
        if (!isComplete) yield* this.read("linearizable", until)
      } else {
        const changing = decisions.filter((decision) => decision.change !== null).map(({ call }) => call)
        const { failure } = written
        // An index may refuse a field that an earlier call has set.
        if (changing.length > 1 && failure._tag === "InvalidRequest" && failure.tooLarge !== true) {
          return void (this.suspects = new Set(decisions.map(({ call }) => call)))
        }
        // Only the last call's value and lease reached the store.
        const { _tag } = failure
        const isInvalid = _tag === "InvalidRequest" || _tag === "LeaseNotFound"
        return this.refuse(written.failure, isInvalid ? changing.slice(-1) : changing, until)
      }
      if (++this.writes % writesInARow === 0) yield* this.pause(until)
    })
  }

  /**
   * Leaves a gap for nearby processes, so that they need no ticket, and for writers that take none.
   * The wait is random, and longer after several failures.
   */
  private pause(until: number): Effect.Effect<void> {
    const most = Math.min((2 + this.failures) * this.writeMs, maxPauseMs, (until - this.now()) / 2)
    if (most <= 0 || this.turns?.isActive === true) return Effect.void
    // After failures, the entry will probably have changed again.
    if (this.failures > 0) this.known = null
    return Effect.flatMap(Random.nextBetween(0, most), (ms) => Effect.sleep(ms))
  }

  private succeed(decisions: ReadonlyArray<Decision<ModifyCall>>, revision: Revision): void {
    for (const { call, exit } of decisions) call.settle(Exit.map(exit, (result) => ({ result, revision })))
  }

  /**
   * Answers these calls with an error. If it only says that the time is over, it answers all calls whose time is over,
   * and the others go on.
   */
  private refuse(error: ModifyError, calls: ReadonlyArray<ModifyCall>, until: number): void {
    const now = this.now() + toleranceMs
    const isLate = (error._tag === "NoLeader" || error._tag === "DeadlineExceeded") && now >= until
    // The write may still be executed.
    if (error.applied === "unknown") this.known = null
    this.fail(Cause.fail(error), isLate ? this.taken.filter(({ deadline }) => deadline <= now) : calls)
  }

  private fail(cause: Cause.Cause<ModifyError>, calls: ReadonlyArray<ModifyCall>): void {
    for (const call of calls) call.settle(Exit.failCause(cause))
  }
}

/**
 * Sends the keep-alives of a process in batches, so that thousands cost as much as one. Nodes send them to their
 * leader, and remote clients to a node.
 *
 * A missing answer may be lost or only slow. So an attempt runs until its callers' deadline, and further attempts
 * overlap it. The first answer counts.
 */
import { Cause, Deferred, Effect, Exit, Fiber, Option } from "effect"
import { DeadlineExceeded, LeaseNotFound, Overloaded, type ReadError } from "../../DistKvError.ts"
import { type LeaseId, maxLeasesAtOnce } from "../../domain/Lease.ts"

/** The time that each lease has left in milliseconds; null if there is none. */
type Times = ReadonlyArray<number | null>

/** All times are in milliseconds, on the monotonic clock. */
interface Call {
  readonly leases: ReadonlyArray<LeaseId>
  readonly deadline: number
  /** The time after which an unanswered attempt is overlapped by another. */
  readonly repeatAfter: number
  readonly answer: Deferred.Deferred<Times, ReadError>
  /** The time of the next attempt. */
  dueAt: number
  /** The number of running attempts that end at the deadline. Their errors say more than a timer could. */
  finalAttempts: number
  lastError: ReadError | null
}

export interface KeepAliveBatchParts {
  /** Milliseconds, monotonic. */
  readonly now: () => number
  /** Sleeps on the clock of `now`. Default: on the caller's. */
  readonly sleep?: (ms: number) => Effect.Effect<void>
  /** Another attempt starts after at most this time without an answer, in milliseconds. */
  readonly patience: number
  /** Makes one attempt. `overdue` counts the attempts that had to be overlapped since the last success. */
  readonly ask: (leases: ReadonlyArray<LeaseId>, timeoutMs: number, overdue: number) => Effect.Effect<Times, ReadError>
}

/** The pause after a failed attempt, in milliseconds. */
const pauseMs = 20
/** New calls wait this long for a running attempt, and longer if there are more than five, in milliseconds. */
const gatherMs = 50
/** Deadlines this close together count as one, in milliseconds. */
const toleranceMs = 100
/** A call is attempted at least this often before its deadline. */
const attemptsPerCall = 4
/** Beyond this number of running attempts, there is only one more at a time, which ends after `patience`. */
const maxOverlap = 32
/** Starts a fork in this turn of the event loop, because in a busy process a few turns outlast a lease. */
const inThisTurn = { startImmediately: true } as const

/** The most leases in unanswered calls. Without a leader, each call stays until its deadline. */
export const maxWaitingLeases = 64 * maxLeasesAtOnce

export class KeepAliveBatch {
  private readonly parts: KeepAliveBatchParts
  private readonly sleep: (ms: number) => Effect.Effect<void>
  private readonly waiting = new Set<Call>()
  private waitingLeases = 0
  private hasWorker = false
  private running = 0
  private overdue = 0

  constructor(parts: KeepAliveBatchParts) {
    this.parts = parts
    this.sleep = parts.sleep ?? Effect.sleep
  }

  /** The time that the lease has left, in milliseconds. */
  ask(lease: LeaseId, timeout: number): Effect.Effect<number, ReadError | LeaseNotFound> {
    return Effect.flatMap(
      this.askAll([lease], timeout),
      ([time = null]) => time === null ? Effect.fail(new LeaseNotFound({ lease })) : Effect.succeed(time)
    )
  }

  /** The same for at most `maxLeasesAtOnce` leases. */
  askAll(leases: ReadonlyArray<LeaseId>, timeout: number): Effect.Effect<Times, ReadError> {
    // An interruption must not come between setting `hasWorker` and the fork.
    return Effect.uninterruptibleMask((restore) => {
      if (leases.length === 0) return Effect.succeed([])
      if (this.waitingLeases + leases.length > maxWaitingLeases) return Effect.fail(tooMany())
      const call = this.add(leases, timeout)
      const answer = Deferred.await(call.answer)
      const leave = () => Effect.sync(() => this.remove(call))
      if (this.hasWorker) return Effect.onExit(restore(this.limit(answer, timeout)), leave)
      this.hasWorker = true
      // The worker serves other callers too, so it does not end with this one.
      return Effect.andThen(Effect.forkDetach(this.work(), inThisTurn), Effect.onExit(restore(answer), leave))
    })
  }

  private add(leases: ReadonlyArray<LeaseId>, timeout: number): Call {
    const now = this.parts.now()
    const call: Call = {
      leases,
      deadline: now + timeout,
      repeatAfter: Math.min(this.parts.patience, timeout / attemptsPerCall),
      answer: Deferred.makeUnsafe(),
      dueAt: now,
      finalAttempts: 0,
      lastError: null
    }
    this.waiting.add(call)
    this.waitingLeases += leases.length
    return call
  }

  /** The worker may sleep for `patience`, so a shorter timeout needs its own timer. */
  private limit(answer: Effect.Effect<Times, ReadError>, timeout: number): Effect.Effect<Times, ReadError> {
    if (timeout >= this.parts.patience) return answer
    return Effect.raceFirst(answer, Effect.flatMap(this.sleep(timeout), unanswered))
  }

  /** Runs until no call waits. Its end interrupts the attempts that are still running. */
  private work(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      const { now, patience } = this.parts
      let latest: Fiber.Fiber<Times, ReadError> | null = null
      while (this.waiting.size > 0) {
        const due = this.running > maxOverlap ? [] : this.takeDue()
        const isRunning = latest !== null && latest.pollUnsafe() === undefined
        if (due.length > 0) {
          if (isRunning) this.overdue++
          latest = yield* this.startAttempt(due)
        } else if (!isRunning) latest = null
        const gather = Math.min(patience, gatherMs * Math.max(1, this.running / 5))
        const timer = this.sleep(Math.max(1, Math.min(gather, this.nextEvent() - now())))
        yield* latest === null ? timer : Effect.raceFirst(Fiber.await(latest), timer)
        this.expire()
      }
      this.hasWorker = false
      this.overdue = 0
    })
  }

  /** The earliest deadline that the worker must enforce, or the next repetition if that is earlier. */
  private nextEvent(): number {
    const now = this.parts.now()
    let next = Infinity
    for (const { deadline, dueAt, finalAttempts } of this.waiting) {
      next = Math.min(next, finalAttempts === 0 ? deadline : Infinity, dueAt > now ? dueAt : Infinity)
    }
    return next
  }

  private expire(): void {
    const now = this.parts.now()
    for (const call of this.waiting) {
      if (call.deadline <= now && call.finalAttempts === 0) this.settle(call, Exit.fail(call.lastError ?? unanswered()))
    }
  }

  /** Takes as many calls as fit into one message, and moves them to the end of the line. */
  private takeDue(): ReadonlyArray<Call> {
    const now = this.parts.now()
    const due: Array<Call> = []
    let count = 0
    for (const call of this.waiting) {
      if (call.dueAt > now || call.deadline <= now) continue
      if ((count += call.leases.length) > maxLeasesAtOnce && due.length > 0) break
      due.push(call)
    }
    for (const call of due) {
      call.dueAt = now + call.repeatAfter
      this.waiting.delete(call)
      this.waiting.add(call)
    }
    return due
  }

  private startAttempt(calls: ReadonlyArray<Call>): Effect.Effect<Fiber.Fiber<Times, ReadError>> {
    const { ask, now, patience } = this.parts
    const latest = calls.reduce((most, { deadline }) => Math.max(most, deadline), -Infinity)
    const end = this.running++ < maxOverlap ? latest : Math.min(latest, now() + patience)
    const ending = calls.filter(({ deadline }) => deadline <= end && deadline >= end - toleranceMs)
    for (const call of ending) call.finalAttempts++
    const leases = calls.flatMap((call) => call.leases)
    const asked = Effect.suspend(() => ask(leases, Math.max(1, end - now()), this.overdue))
    return Effect.map(Effect.forkChild(asked, inThisTurn), (fiber) => {
      fiber.addObserver((exit) => {
        this.running--
        for (const call of ending) call.finalAttempts--
        if (Exit.isSuccess(exit)) this.succeed(calls, exit.value)
        else this.fail(calls, exit.cause)
      })
      return fiber
    })
  }

  private succeed(calls: ReadonlyArray<Call>, times: Times): void {
    this.overdue = 0
    let from = 0
    for (const call of calls) this.settle(call, Exit.succeed(times.slice(from, from += call.leases.length)))
  }

  /** Schedules another attempt, unless the failure is final. */
  private fail(calls: ReadonlyArray<Call>, cause: Cause.Cause<ReadError>): void {
    const error = Option.getOrNull(Cause.findErrorOption(cause))
    const now = this.parts.now()
    for (const call of calls) {
      if (error === null || isFinal(error) || call.deadline <= now) this.settle(call, Exit.failCause(cause))
      call.lastError = error
      call.dueAt = now + pauseMs
    }
  }

  private settle(call: Call, exit: Exit.Exit<Times, ReadError>): void {
    this.remove(call)
    Deferred.doneUnsafe(call.answer, exit)
  }

  private remove(call: Call): void {
    if (this.waiting.delete(call)) this.waitingLeases -= call.leases.length
  }
}

const isFinal = ({ _tag }: ReadError): boolean =>
  _tag === "InvalidRequest" || _tag === "Shutdown" || _tag === "StorageFailed"

const tooMany = (): Overloaded =>
  new Overloaded({
    message: "too many leases are waiting for the leader; try again later, or use fewer",
    reason: "limit",
    retryAfterMs: 1000
  })

/** The error if the leader has not answered in time. */
export const unanswered = (): DeadlineExceeded =>
  new DeadlineExceeded({ message: "the leader did not answer within the deadline" })

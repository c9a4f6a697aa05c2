/**
 * Asks how long leases last, once for all callers of this process, so that thousands of keep-alives cost as much as
 * one.
 *
 * A question may be lost with the leader that received it. It can be repeated without harm, and is, until its callers'
 * deadlines. Nodes ask their leader; remote clients ask a node.
 */
import { Deferred, Effect, Result } from "effect"
import { DeadlineExceeded, LeaseNotFound, Overloaded, type ReadError } from "../DistKvError.ts"
import { type LeaseId, maxLeasesAtOnce } from "../domain/Lease.ts"

/** The time that each lease has left in milliseconds; null if there is none. */
type Times = ReadonlyArray<number | null>

interface Question {
  readonly leases: ReadonlyArray<LeaseId>
  /** Milliseconds, monotonic. */
  readonly deadline: number
  readonly answer: Deferred.Deferred<Times, ReadError>
}

export interface LeaseQuestionsParts {
  /** Milliseconds, monotonic. */
  readonly now: () => number
  /** Sleeps on the clock of `now`. Default: on the caller's. */
  readonly sleep?: (ms: number) => Effect.Effect<void>
  /** An attempt may take this long, in milliseconds. */
  readonly patience: number
  readonly ask: (leases: ReadonlyArray<LeaseId>, timeoutMs: number) => Effect.Effect<Times, ReadError>
}

/** The pause before a question is repeated, in milliseconds. */
const pauseMs = 20

/** One caller's deadline does not cut the attempt of others below this, in milliseconds. */
const leastSharedMs = 100

/** The most leases in unanswered questions. Without a leader, each question stays until its deadline. */
export const maxWaitingLeases = 64 * maxLeasesAtOnce

export class LeaseQuestions {
  private readonly parts: LeaseQuestionsParts
  private waiting: Array<Question> = []
  private waitingLeases = 0
  private isAtWork = false

  constructor(parts: LeaseQuestionsParts) {
    this.parts = parts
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
    return Effect.suspend(() => {
      if (leases.length === 0) return Effect.succeed([])
      if (this.waitingLeases + leases.length > maxWaitingLeases) return Effect.fail(tooMany())
      this.waitingLeases += leases.length
      const answer = Deferred.makeUnsafe<Times, ReadError>()
      this.waiting.push({ leases, deadline: this.parts.now() + timeout, answer })
      if (this.isAtWork) return this.within(timeout, Deferred.await(answer))
      this.isAtWork = true
      // It serves other callers too, so it does not end with this one.
      return Effect.andThen(Effect.forkDetach(this.work()), Deferred.await(answer))
    })
  }

  /** An attempt ends with the earliest deadline of its questions, but does not know those that come later. */
  private within(timeout: number, answer: Effect.Effect<Times, ReadError>): Effect.Effect<Times, ReadError> {
    const { patience, sleep = Effect.sleep } = this.parts
    return timeout >= patience ? answer : Effect.raceFirst(answer, Effect.flatMap(sleep(timeout), unanswered))
  }

  private work(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      while (this.waiting.length > 0) {
        const asked = this.take()
        const { sleep = Effect.sleep } = this.parts
        const left = this.timeFor(asked)
        const answered = yield* Effect.result(this.parts.ask(asked.flatMap(({ leases }) => leases), Math.max(1, left)))
        if (Result.isSuccess(answered)) this.settle(asked, answered.success)
        else {
          this.repeat(asked, answered.failure)
          yield* sleep(pauseMs)
        }
      }
      this.isAtWork = false
    })
  }

  private timeFor(asked: ReadonlyArray<Question>): number {
    const now = this.parts.now()
    const shortest = asked.reduce((least, { deadline }) => Math.min(least, deadline - now), this.parts.patience)
    const longest = asked.reduce((most, { deadline }) => Math.max(most, deadline - now), 0)
    return Math.max(shortest, Math.min(longest, leastSharedMs))
  }

  /** Takes as many questions as fit into one message. */
  private take(): ReadonlyArray<Question> {
    let count = 0
    const over = this.waiting.findIndex(({ leases }) => (count += leases.length) > maxLeasesAtOnce)
    return this.waiting.splice(0, over < 0 ? this.waiting.length : Math.max(1, over))
  }

  /** Keeps the questions that may still be answered, and fails the others. */
  private repeat(asked: ReadonlyArray<Question>, error: ReadError): void {
    const isFinal = error._tag === "InvalidRequest" || error._tag === "Shutdown" || error._tag === "StorageFailed"
    for (const question of asked) {
      if (!isFinal && question.deadline > this.parts.now()) this.waiting.push(question)
      else this.answer(question, Effect.fail(error))
    }
  }

  private settle(asked: ReadonlyArray<Question>, times: Times): void {
    let from = 0
    for (const question of asked) {
      const to = from + question.leases.length
      this.answer(question, Effect.succeed(times.slice(from, to)))
      from = to
    }
  }

  private answer({ answer, leases }: Question, result: Effect.Effect<Times, ReadError>): void {
    this.waitingLeases -= leases.length
    Deferred.doneUnsafe(answer, result)
  }
}

const tooMany = (): Overloaded =>
  new Overloaded({ message: "too many leases are waiting for the leader; try again later", retryAfterMs: 1000 })

/** The error if the leader has not answered in time. */
export const unanswered = (): DeadlineExceeded =>
  new DeadlineExceeded({ message: "the leader did not answer within the deadline" })

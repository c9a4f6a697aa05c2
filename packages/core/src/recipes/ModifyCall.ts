/** One call of `modify`, between its caller and the fiber that serves its key. */
import { Deferred, Effect, type Exit } from "effect"
import type { ModifyResult } from "../DistKv.ts"
import { type CompareFailed, DeadlineExceeded, type LeaseNotFound, type WriteError } from "../DistKvError.ts"
import type { Modifier, Pending } from "./SharedChange.ts"
import { bindToCaller } from "./ThisProcess.ts"

export type ModifyError = Exclude<WriteError, CompareFailed> | LeaseNotFound

/** The error of a call that did nothing before its deadline, although there was a leader. */
export const unserved = (): DeadlineExceeded =>
  new DeadlineExceeded({
    message: "other changes of the key, or an asynchronous schema, took until the deadline; nothing was done"
  })

export class ModifyCall {
  readonly f: Modifier
  /** On the monotonic clock, in milliseconds. */
  readonly deadline: number
  readonly timeout: number
  /** The call is being worked on. */
  isTaken = false
  /** The call was answered, or its caller is gone. */
  isOver = false
  private pending: Pending | null = null
  private answer: Exit.Exit<ModifyResult<unknown>, ModifyError> | null = null
  /** Completed when there is an answer, or new work. */
  private news = Deferred.makeUnsafe<void>()

  /** Call it in the caller's fiber. */
  constructor(f: Modifier, now: number, timeout: number) {
    this.f = bindToCaller(f)
    this.deadline = now + timeout
    this.timeout = timeout
  }

  /** Has the caller begin the work, unless it has done so already. */
  prepare(pending: Pending): void {
    if (pending === this.pending) return
    this.pending = pending
    Deferred.doneUnsafe(this.news, Effect.void)
  }

  /** Only the first answer counts. */
  settle(answer: Exit.Exit<ModifyResult<unknown>, ModifyError>): void {
    this.isOver = true
    this.answer ??= answer
    Deferred.doneUnsafe(this.news, Effect.void)
  }

  /** The caller's part. Pending work runs here, so that it has the caller's services, and ends with the call. */
  awaitAnswer(): Effect.Effect<ModifyResult<unknown>, ModifyError> {
    // Once the call is taken, the store's own calls end in time, and report what happened.
    const untilLate = Effect.flatMap(Effect.sleep(this.timeout), () => {
      if (this.isTaken) return Effect.never
      // From now on, it must not be taken.
      this.isOver = true
      return Effect.fail(unserved())
    })
    return Effect.raceFirst(this.workUntilAnswered(), untilLate)
  }

  private workUntilAnswered(): Effect.Effect<ModifyResult<unknown>, ModifyError> {
    return Effect.flatMap(Deferred.await(this.news), () => {
      if (this.answer !== null) return this.answer
      const { ended, work } = this.pending!
      this.news = Deferred.makeUnsafe()
      const working = Effect.andThen(work, Effect.sync(() => ended.openUnsafe()))
      return Effect.flatMap(Effect.forkChild(working, { startImmediately: true }), () => this.workUntilAnswered())
    })
  }

  /** The caller is gone, so the calls behind it need not wait for its work. */
  leave(): void {
    this.isOver = true
    this.pending?.ended.openUnsafe()
  }
}

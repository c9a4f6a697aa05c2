/** One call of `modify`, between its caller and the fiber that serves its key. */
import { Deferred, Effect, Latch } from "effect"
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
  readonly answer: Deferred.Deferred<ModifyResult<unknown>, ModifyError> = Deferred.makeUnsafe()
  /** The call is being worked on. */
  isTaken = false
  /** The call was answered, or its caller is gone. */
  isOver = false
  private pending: Pending | null = null
  private readonly hasWork = Latch.makeUnsafe()

  /** Call it in the caller's fiber. */
  constructor(f: Modifier, deadline: number) {
    this.f = bindToCaller(f)
    this.deadline = deadline
  }

  /** Has the caller begin the work, unless it has done so already. */
  prepare(pending: Pending): void {
    if (pending === this.pending) return
    this.pending = pending
    this.hasWork.openUnsafe()
  }

  /** The caller's part. Pending work runs here, so that it has the caller's services, and ends with the call. */
  awaitAnswer(timeout: number): Effect.Effect<ModifyResult<unknown>, ModifyError> {
    // Once the call is taken, the store's own calls end in time, and report what happened.
    const untilLate = Effect.flatMap(Effect.sleep(timeout), () => {
      if (this.isTaken) return Effect.never
      // From now on, it must not be taken.
      this.isOver = true
      return Effect.fail(unserved())
    })
    const work = Effect.flatMap(this.hasWork.await, () => {
      const { ended, work } = this.pending!
      this.hasWork.closeUnsafe()
      return Effect.forkChild(Effect.andThen(work, Effect.sync(() => ended.openUnsafe())), { startImmediately: true })
    })
    return Effect.raceAllFirst([Deferred.await(this.answer), untilLate, Effect.forever(work)])
  }

  /** The caller is gone, so the calls behind it need not wait for its work. */
  leave(): void {
    this.isOver = true
    this.pending?.ended.openUnsafe()
  }
}

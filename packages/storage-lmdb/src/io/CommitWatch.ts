/** Watches commits: the first one that fails or hangs stops the store permanently. */
import { StorageFailed } from "@distkv/core"
import { isError } from "@distkv/core/internal"
import { isPromise } from "node:util/types"
import { type Done, toError, untilDone } from "./Done.ts"
import type { FailStop } from "./Failure.ts"
import { describeCause } from "./Failure.ts"

/**
 * Fewest checks within a commit's timeout. A single timer would fire immediately after the process had been
 * suspended for that long, before the event loop could deliver the completed commit. Each check takes a turn of that
 * loop, and there are more of them than any commit needs turns, so a host that blocks every turn stops no node either.
 */
const checksPerTimeout = 100
/** While a node closes, each check counts this many times. So the default timeout holds it up for about 10 s. */
const hurriedWeight = 30
const longestCheckMs = 100

/** Watches one commit at a time. Commits that follow each other closely share a timer. */
export class CommitWatch {
  readonly #name: string
  readonly #timeoutMs: number
  readonly #checkMs: number
  readonly #failStop: FailStop
  #timer: NodeJS.Timeout | undefined
  #checks = 0
  #done: Done | null = null

  /** `name` is that of the log or environment in messages. */
  constructor(name: string, timeoutMs: number, failStop: FailStop) {
    this.#name = name
    this.#timeoutMs = timeoutMs
    this.#checkMs = Math.min(longestCheckMs, Math.ceil(timeoutMs / checksPerTimeout))
    this.#failStop = failStop
  }

  /** `done` gets a `StorageFailed` if the commit fails or is stuck. */
  begin(done: Done): void {
    this.#done = done
    // The next check of a running timer may be due at once, so it does not count.
    this.#checks = this.#timer === undefined ? 0 : -1
    this.#timer ??= setInterval(() => this.#check(), this.#checkMs).unref()
  }

  /** Takes the result of the commit. It is ignored if the commit was given up. */
  readonly end: Done = (failure) => {
    const done = this.#done
    this.#done = null
    if (failure === null || failure instanceof StorageFailed) done?.(failure)
    else done?.(this.#failStop.fail(`a commit to the ${this.#name} failed: ${describeCause(failure)}`, failure))
  }

  stopTimer(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #check(): void {
    if (this.#done === null) return this.stopTimer()
    const { isHurried } = this.#failStop
    this.#checks += isHurried ? hurriedWeight : 1
    if (this.#checks * this.#checkMs < this.#timeoutMs) return
    const time = isHurried ? "too long for a closing node" : `more than ${this.#timeoutMs} ms`
    this.end(this.#failStop.fail(`a commit to the ${this.#name} has taken ${time}: the disk is stuck`))
  }
}

/** Resolves when the commit does; rejects with `StorageFailed`. */
export const watched = (
  name: string,
  committed: Promise<void>,
  commitTimeoutMs: number,
  failStop: FailStop
): Promise<void> => {
  const watch = new CommitWatch(name, commitTimeoutMs, failStop)
  committed.then(() => watch.end(null), async (cause: unknown) => watch.end(toError(await reasonOfCommit(cause))))
  return untilDone((done) => watch.begin(done)).finally(() => watch.stopTimer())
}

/**
 * The cause of a failed commit. LMDB attaches it to the error as another promise, whose rejection must be handled. That
 * promise may never settle, so it gets one turn of the event loop.
 */
const reasonOfCommit = async (cause: unknown): Promise<unknown> => {
  if (!isError(cause) || !("commitError" in cause) || !isPromise(cause.commitError)) return cause
  const reason = cause.commitError.then(() => cause, (error: unknown) => error)
  const turn = new Promise((resolve) => {
    setImmediate(() => resolve(cause))
  })
  return await Promise.race([reason, turn])
}

/** After a failed commit, closing waits this long for pending operations, in milliseconds; they may never complete. */
const closeAfterFailureMs = 2000

/** True if `work` settles within that time. */
export const settlesSoon = async (work: Promise<unknown>): Promise<boolean> => {
  const late = new Promise<boolean>((resolve) => {
    setTimeout(() => resolve(false), closeAfterFailureMs).unref()
  })
  return await Promise.race([work.then(() => true, () => true), late])
}

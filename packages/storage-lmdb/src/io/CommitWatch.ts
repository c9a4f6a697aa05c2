/** Watches commits: the first one that fails or hangs stops the store permanently. */
import { StorageFailed } from "@distkv/core"
import { isError } from "@distkv/core/internal"
import { isPromise } from "node:util/types"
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

/** Resolves when the commit does; rejects with `StorageFailed`. `name` is the environment's name in messages. */
export const watched = async (
  name: string,
  committed: Promise<void>,
  commitTimeoutMs: number,
  failStop: FailStop
): Promise<void> => {
  let timer: NodeJS.Timeout | undefined
  const checkMs = Math.min(longestCheckMs, Math.ceil(commitTimeoutMs / checksPerTimeout))
  let checks = 0
  const stuck = new Promise<never>((_, reject) => {
    timer = setInterval(() => {
      checks += failStop.isHurried ? hurriedWeight : 1
      if (checks * checkMs < commitTimeoutMs) return
      const time = failStop.isHurried ? "too long for a closing node" : `more than ${commitTimeoutMs} ms`
      reject(failStop.fail(`a commit to the ${name} has taken ${time}: the disk is stuck`))
    }, checkMs).unref()
  })
  try {
    await Promise.race([committed, stuck])
  } catch (cause) {
    if (cause instanceof StorageFailed) throw cause
    const reason = await reasonOfCommit(cause)
    throw failStop.fail(`a commit to the ${name} failed: ${describeCause(reason)}`, reason)
  } finally {
    clearInterval(timer)
  }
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

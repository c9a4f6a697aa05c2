/** Polling with a time limit. */
import { setTimeout as sleep } from "node:timers/promises"
import { inspect } from "node:util"

/** The system under test misbehaved or missed a time limit. Any other error may be a defect of the harness. */
export class Violation extends Error {}

/** The message of a violation. Other errors come with their stack and causes. */
export const describeError = (error: unknown): string => {
  if (!(error instanceof Violation)) return inspect(error)
  return error.cause === undefined ? error.message : `${error.message}\ncaused by ${describeError(error.cause)}`
}

/** Monotonic microseconds, comparable between the processes of a machine. */
export const nowMicros = (): number => Number(process.hrtime.bigint() / 1000n)

/**
 * Polls until the result is not undefined. A `Violation` ends the wait at once. Other errors, such as a refused
 * connection, are retried, and the last one becomes the cause of the timeout.
 */
export const until = async <A>(
  condition: string,
  limitMs: number,
  poll: () => Promise<A | undefined> | A | undefined,
  everyMs = 20
): Promise<A> => {
  const deadline = performance.now() + limitMs
  let cause: unknown
  do {
    try {
      const result = await poll()
      if (result !== undefined) return result
    } catch (error) {
      if (error instanceof Violation) throw error
      cause = error
    }
    await sleep(everyMs)
  } while (performance.now() < deadline)
  throw new Violation(`not within ${limitMs / 1000} s: ${condition}`, { cause })
}

/** A write of the log reports its end to a callback, because a promise at each of its layers would add up. */
import { isError } from "@distkv/core/internal"

/** Is called once, with null after a success. It must not throw. */
export type Done = (failure: Error | null) => void

/** Nothing that was thrown may pass for a success, not even null. */
export const toError = (cause: unknown): Error => isError(cause) ? cause : new Error(String(cause), { cause })

export const reportTo = (done: Done, work: Promise<unknown>): void =>
  void work.then(() => done(null), (cause: unknown) => done(toError(cause)))

export const untilDone = (start: (done: Done) => void): Promise<void> =>
  new Promise((resolve, reject) => start((failure) => failure === null ? resolve() : reject(failure)))

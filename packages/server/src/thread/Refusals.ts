/** The errors of a node that cannot run in a thread, but may be able to run without one. */
import { InvalidRequest } from "@distkv/core"

const reasons = new WeakMap<object, string>()

export const refuseThread = (reason: string, remedy?: string): InvalidRequest => {
  const error = new InvalidRequest({ message: `${reason}: ${remedy ? `${remedy}, or ` : ""}leave out thread` })
  reasons.set(error, reason)
  return error
}

/** Undefined for any other error. */
export const findThreadRefusal = (error: object): string | undefined => reasons.get(error)

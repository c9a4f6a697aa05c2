/** Tells what a reply that is no success means. */
import type { ServiceError } from "@distkv/core/internal/contract"
import { errorOf } from "../contract/Problem.ts"

/** The reply is not a node's answer to the call. */
export interface NoAnswer {
  readonly detail: string
  /** False if the call certainly had no effect. */
  readonly mayBeRead: boolean
}

/**
 * A 408 means that a node or a proxy gave up waiting for the request, as after a pause of its process. Older nodes call
 * this `InvalidRequest`. Any other 4xx of a proxy also means that it did not pass the request on.
 */
export const judgeRefusal = (url: string, status: number, body: string): ServiceError | NoAnswer => {
  const error = errorOf(body)
  if (status === 408 && error?._tag !== "LockTimeout") {
    return { detail: `${url} did not receive the request in time`, mayBeRead: false }
  }
  return error ?? {
    detail: `${url} replied with status ${status}, but not as a distkv node does`,
    mayBeRead: status < 400 || status >= 500
  }
}

/** Tells what a reply that is no success means. */
import { KeyNotFound, type ServiceError } from "@distkv/core/internal/contract"
import type { ReplyHeaders } from "../connections/Pool.ts"
import { errorOf } from "../contract/Problem.ts"

/** The reply is not a node's answer to the call. */
export interface NoAnswer {
  readonly detail: string
  /** False if the call certainly had no effect. */
  readonly mayBeRead: boolean
}

const consistencies = ["linearizable", "lease", "stale"] as const

/**
 * A 408 means that a node or a proxy gave up waiting for the request, as after a pause of its process. Any other 4xx of
 * a proxy also means that it did not pass the request on.
 */
export const judgeRefusal = (
  url: string,
  status: number,
  body: string,
  headers?: ReplyHeaders
): ServiceError | NoAnswer => {
  const error = errorOf(body)
  if (error?._tag === "KeyNotFound") {
    const consistency = consistencies.find((one) => one === headers?.get("distkv-consistency"))
    if (consistency !== undefined) return new KeyNotFound({ key: error.key, revision: error.revision, consistency })
  }
  if (status === 408 && error?._tag !== "LockTimeout") {
    return { detail: `${url} did not receive the request in time`, mayBeRead: false }
  }
  return error ?? {
    detail: `${url} replied with status ${status}, but not as a distkv node does`,
    mayBeRead: status < 400 || status >= 500
  }
}

/** The options of a mounted dashboard, for both APIs. */
import {
  type Checked,
  type DurationInput,
  findUnknownName,
  InvalidRequest,
  readMillis
} from "@distkv/core/internal/contract"
import type { Effect } from "effect"
import type { HttpServerRequest } from "effect/http/HttpServerRequest"

/** The options of `DistKvDashboard.layer`. */
export interface DashboardOptions {
  /** Decides on each request, and only true admits it. Behind a login of your own, pass `() => true`. */
  readonly authorize: (request: HttpServerRequest) => boolean | Effect.Effect<boolean>
  /**
   * `"jobs"` shows and manages queues and schedules, and shows no other keys. `"read"` shows all keys too, and changes
   * nothing. `"admin"` shows and changes both. Default: `"jobs"`.
   */
  readonly access?: "jobs" | "read" | "admin" | undefined
  /** The prefix of the queues. Default: `"queue/"`. */
  readonly prefix?: string | undefined
  /** A job that has run for this long is reported as stuck. Default: 10 minutes. */
  readonly stuckAfter?: DurationInput | undefined
}

export interface MountOptions {
  /** Gives its verdict as it is, in a Promise or in an Effect. Callers without types may leave it out. */
  readonly authorize: ((request: never) => unknown) | undefined
  readonly access: "jobs" | "read" | "admin"
  /** The prefix of the queues. */
  readonly prefix: string
  readonly stuckAfterMs: number | undefined
}

export const isPrefix = (prefix: unknown): boolean =>
  typeof prefix === "string" && prefix !== "" && prefix.isWellFormed()
export const badPrefix = 'prefix must be the prefix of the queues, such as "queue/"'

const refuse = (message: string): InvalidRequest => new InvalidRequest({ message })

export const checkMountOptions = (
  options: Omit<DashboardOptions, "authorize"> & Partial<Pick<MountOptions, "authorize">> = {}
): Checked<MountOptions> => {
  if (typeof options !== "object" || options === null) return refuse("dashboard needs an object of options")
  if ("headers" in options) return refuse("mount the result of kv.dashboard(), with its parentheses")
  const unknown = findUnknownName(options, new Set(["authorize", "access", "prefix", "stuckAfter"]))
  if (unknown !== undefined) return refuse(`dashboard has no option ${JSON.stringify(unknown)}`)
  const { access = "jobs", authorize, prefix = "queue/", stuckAfter } = options
  if (authorize !== undefined && typeof authorize !== "function") {
    return refuse("authorize must be a function of the request that returns true or false")
  }
  if (!["jobs", "read", "admin"].includes(access)) return refuse('access must be "jobs", "read" or "admin"')
  if (!isPrefix(prefix)) return refuse(badPrefix)
  if (stuckAfter === undefined) return { access, authorize, prefix, stuckAfterMs: undefined }
  const ms = readMillis("stuckAfter", stuckAfter)
  if (typeof ms !== "number") return ms
  if (ms <= 0) return refuse('stuckAfter must be a positive duration, such as "10m"')
  return { access, authorize, prefix, stuckAfterMs: Math.min(ms, Number.MAX_SAFE_INTEGER) }
}

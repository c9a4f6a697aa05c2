/** The options of a mounted dashboard, for both APIs. */
import {
  type Checked,
  type DurationInput,
  findUnknownName,
  InvalidRequest,
  readMillis
} from "@distkv/core/internal/contract"

/** The options of `DistKvDashboard.layer`. */
export interface DashboardOptions {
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
  readonly access: "jobs" | "read" | "admin"
  /** The prefix of the queues. */
  readonly prefix: string
  readonly stuckAfterMs: number | undefined
}

export const isPrefix = (prefix: unknown): boolean =>
  typeof prefix === "string" && prefix !== "" && prefix.isWellFormed()
export const badPrefix = 'prefix must be the prefix of the queues, such as "queue/"'

const refuse = (message: string): InvalidRequest => new InvalidRequest({ message })

export const checkMountOptions = (options: DashboardOptions): Checked<MountOptions> => {
  if (typeof options !== "object" || options === null) return refuse("dashboard needs an object of options, or none")
  if ("headers" in options) return refuse("mount the result of kv.dashboard(), with its parentheses")
  const unknown = findUnknownName(options, new Set(["access", "prefix", "stuckAfter"]))
  if (unknown !== undefined) return refuse(`dashboard has no option ${JSON.stringify(unknown)}`)
  const { access = "jobs", prefix = "queue/", stuckAfter } = options
  if (!["jobs", "read", "admin"].includes(access)) return refuse('access must be "jobs", "read" or "admin"')
  if (!isPrefix(prefix)) return refuse(badPrefix)
  if (stuckAfter === undefined) return { access, prefix, stuckAfterMs: undefined }
  const ms = readMillis("stuckAfter", stuckAfter)
  if (typeof ms !== "number") return ms
  if (ms <= 0) return refuse('stuckAfter must be a positive duration, such as "10m"')
  return { access, prefix, stuckAfterMs: Math.min(ms, Number.MAX_SAFE_INTEGER) }
}

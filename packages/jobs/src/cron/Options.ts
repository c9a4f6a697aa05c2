/** Checks the arguments of a schedule, and fills in their defaults. */
import { type Checked, findUnknownName, InvalidRequest } from "@distkv/core/internal/contract"
import { invalid, isObject } from "@distkv/core/internal/jobs"
import { Result } from "effect"
import type { QueueOptions, WorkOptions } from "../JobQueueCalls.ts"
import { defaultQueuePrefix } from "../Layout.ts"
import { checkName, checkQueueOptions, checkWorkOptions, type QueueTerms, type WorkTerms } from "../Options.ts"
import { parseInstants } from "./Instants.ts"
import type { Declaration } from "./Layout.ts"
import { expandPattern, findOtherDialect } from "./Patterns.ts"

/** The options of a schedule. */
export interface CronOptions
  extends Pick<QueueOptions, "backoff" | "maxBackoff" | "keepFailed">, Pick<WorkOptions, "timeout" | "leaseTtl">
{
  /** The IANA zone of the pattern, such as `"Europe/Berlin"`. Default: `"UTC"`. */
  readonly timeZone?: string | undefined
  /** After an outage, the latest missed instant runs once, unless this is `"skip"`. Default: `"run"`. */
  readonly missed?: "run" | "skip" | undefined
  /** How often a job is tried before it counts as failed. Default: 1. */
  readonly attempts?: number | undefined
  /** The prefix of its queue. With `"shop/queue/"`, the schedule is stored below `shop/cron/`. Default: `"queue/"`. */
  readonly prefix?: string | undefined
}

export interface ScheduleTerms {
  readonly declaration: Declaration
  readonly prefix: string
  readonly queue: QueueTerms
  readonly work: WorkTerms
}

const names = ["timeZone", "missed", "attempts", "backoff", "maxBackoff", "keepFailed", "timeout", "leaseTtl", "prefix"]
/** Leaves room in a key for the name and the id of a job. */
const maxPrefixLength = 200

export const checkSchedule = (name: string, pattern: string, options: CronOptions = {}): Checked<ScheduleTerms> => {
  const named = checkName("a schedule's name", name)
  if (named instanceof InvalidRequest) return named
  if (!isObject(options)) return invalid("options must be an object")
  const unknown = findUnknownName(options, new Set(names))
  if (unknown !== undefined) {
    return invalid(`unknown option ${JSON.stringify(unknown)}; the options are: ${names.join(", ")}`)
  }
  const { missed = "run", prefix = defaultQueuePrefix, timeZone = "UTC" } = options
  if (missed !== "run" && missed !== "skip") return invalid('missed must be "run" or "skip"')
  if (typeof prefix !== "string" || !prefix.isWellFormed() || prefix.length > maxPrefixLength) {
    return invalid(`prefix must be a well-formed string of at most ${maxPrefixLength} characters`)
  }
  // Only a declaration is refused. A pattern that is stored stays readable.
  const dialect = typeof pattern === "string" ? findOtherDialect(pattern) : null
  if (dialect !== null) return invalid(`the cron pattern ${JSON.stringify(pattern)} ${dialect}`)
  const instants = parseInstants(pattern, timeZone)
  if (Result.isFailure(instants)) return instants.failure
  const { attempts = 1, backoff, keepFailed, leaseTtl, maxBackoff, timeout } = options
  const queue = checkQueueOptions({ attempts, backoff, keepFailed, maxBackoff })
  if (queue instanceof InvalidRequest) return queue
  const work = checkWorkOptions({ leaseTtl, timeout })
  if (work instanceof InvalidRequest) return work
  return { declaration: { name, pattern: expandPattern(pattern), timeZone, missed }, prefix, queue, work }
}

/** Checks the options of queues, jobs and workers, and fills in their defaults. Times become milliseconds. */
import {
  type Checked,
  defaultTimeoutMs,
  type DurationInput,
  findUnknownName,
  InvalidRequest,
  readMillis
} from "@distkv/core/internal/contract"
import {
  defaultPriority,
  invalid,
  isObject,
  maxRunningLimit,
  maxTtlMs,
  priorities,
  refuseText
} from "@distkv/core/internal/jobs"
import type { JobOptions, QueueOptions, WorkOptions } from "./JobQueueCalls.ts"

export type QueueTerms = Readonly<Record<keyof QueueOptions, number>>
export type WorkTerms = Readonly<Record<Exclude<keyof WorkOptions, "onError">, number>> & Pick<WorkOptions, "onError">

export interface JobTerms {
  readonly id: string | undefined
  readonly delay: number
  readonly remember: number
  readonly priority: number
  readonly attempts: number | undefined
}

const hourMs = 3_600_000
const maxAttempts = 1e9
const maxConcurrency = 1000
const maxNameLength = 1000

/** `check` returns one field for each option that exists. */
const checkAll = <Options extends object, Terms extends object>(
  given: Options | undefined,
  check: (options: Partial<Options>) => { readonly [Name in keyof Terms]: Checked<Terms[Name]> }
): Checked<Terms> => {
  if (given !== undefined && !isObject(given)) return invalid("options must be an object")
  const terms = check(given ?? {})
  const names = Object.keys(terms)
  const unknown = findUnknownName(given, new Set(names))
  return unknown === undefined
    ? Object.values(terms).find((term) => term instanceof InvalidRequest) ?? terms as Terms
    : invalid(`unknown option ${JSON.stringify(unknown)}; the options are: ${names.join(", ")}`)
}

const checkTime = (name: string, input: DurationInput, least: number): Checked<number> => {
  const ms = readMillis(name, input)
  if (typeof ms !== "number") return ms
  return ms >= least && ms <= maxTtlMs ? Math.ceil(ms) : invalid(`${name} must be from ${least} ms to ten years`)
}

const checkLimit = (name: string, input: DurationInput, least: number): Checked<number> =>
  readMillis(name, input) === Infinity ? Infinity : checkTime(name, input, least)

/** A delay is often a time minus now, and that time may have passed. */
const checkDelay = (input: DurationInput): Checked<number> => {
  const ms = readMillis("delay", input)
  return typeof ms === "number" && ms < 0 ? 0 : checkTime("delay", input, 0)
}

const checkCount = (name: string, count: number, most: number): Checked<number> =>
  Number.isInteger(count) && count >= 1 && count <= most
    ? count
    : invalid(`${name} must be a whole number from 1 to ${most}`)

export const checkName = (what: string, name: string): Checked<string> =>
  typeof name === "string" && name !== "" && name.length <= maxNameLength
    ? name
    : refuseText(what, name, `${what} must be a string of 1 to ${maxNameLength} characters`)

export const checkQueueOptions = (options?: QueueOptions): Checked<QueueTerms> =>
  checkAll<QueueOptions, QueueTerms>(options, (given) => {
    const backoff = checkTime("backoff", given.backoff ?? 1000, 0)
    const longest = typeof backoff === "number" ? Math.max(backoff, hourMs) : hourMs
    return {
      attempts: checkCount("attempts", given.attempts ?? 10, maxAttempts),
      backoff,
      maxBackoff: checkTime("maxBackoff", given.maxBackoff ?? longest, 0),
      remember: checkTime("remember", given.remember ?? 0, 0),
      keepFailed: checkLimit("keepFailed", given.keepFailed ?? 30 * 24 * hourMs, 0),
      keepCompleted: checkTime("keepCompleted", given.keepCompleted ?? 0, 0)
    }
  })

/** How long a failed job is stored, in milliseconds; undefined for ever. Callers that wait for it get a second. */
export const findFailedTtl = ({ keepFailed, remember }: QueueTerms): number | undefined =>
  keepFailed === Infinity ? undefined : Math.max(keepFailed, remember, 1000)

export const checkWorkOptions = (options?: WorkOptions): Checked<WorkTerms> =>
  checkAll<WorkOptions, WorkTerms>(
    options,
    ({ concurrency = 1, leaseTtl = 30_000, maxRunning = Infinity, onError, timeout = Infinity }) => ({
      concurrency: checkCount("concurrency", concurrency, maxConcurrency),
      timeout: checkLimit("timeout", timeout, 1),
      leaseTtl: checkTime("leaseTtl", leaseTtl, 1),
      maxRunning: maxRunning === Infinity ? 0 : checkCount("maxRunning", maxRunning, maxRunningLimit),
      onError: onError === undefined || typeof onError === "function" ? onError : invalid("onError must be a function")
    })
  )

export const checkJobOptions = (options: JobOptions | undefined, queue: QueueTerms): Checked<JobTerms> =>
  checkAll<JobOptions, JobTerms>(options, ({ attempts, delay = 0, id, priority = defaultPriority, remember }) => ({
    id: id === undefined ? id : checkName("a job's id", id),
    delay: checkDelay(delay),
    priority: checkCount("priority", priority, priorities.length),
    attempts: attempts === undefined ? attempts : checkCount("attempts", attempts, maxAttempts),
    remember: id !== undefined
      ? checkTime("remember", remember ?? queue.remember, 0)
      : remember === undefined
      ? 0
      : invalid("remember needs the id that it should remember")
  }))

export const checkCloseOptions = (options?: Pick<WorkOptions, "timeout">): Checked<Pick<WorkTerms, "timeout">> =>
  checkAll<Pick<WorkOptions, "timeout">, Pick<WorkTerms, "timeout">>(options, ({ timeout = defaultTimeoutMs }) => ({
    timeout: checkLimit("timeout", timeout, 0)
  }))

/** How long running jobs get when their application stops, in both APIs. */
export const defaultShutdownMs = 20_000

export const checkShutdownOptions = (
  options?: { readonly shutdownTimeout?: DurationInput | undefined }
): Checked<{ readonly shutdownTimeout: number }> =>
  checkAll<NonNullable<typeof options>, { readonly shutdownTimeout: number }>(options, (given) => ({
    shutdownTimeout: checkLimit("shutdownTimeout", given.shutdownTimeout ?? defaultShutdownMs, 0)
  }))

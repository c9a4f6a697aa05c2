/** Turns the entries of a job into its description. Any of them may be damaged. */
import type { Entry } from "@distkv/core/internal/contract"
import {
  countLoss,
  defaultPriority,
  idIn,
  parsePlace,
  type QueueKeys,
  type Ready,
  textOf
} from "@distkv/core/internal/jobs"
import { DateTime, Option, Result } from "effect"
import { readFailure } from "../Failure.ts"
import { decodeCompletion, decodeElement, readClaimant, readPlace } from "../Layout.ts"
import { unescape } from "../Segments.ts"
import type { JobDetails, JobState } from "./ManagementCalls.ts"

export interface StoredJob {
  readonly job: JobDetails
  /** The key of its payload, which ends with its id as a segment. */
  readonly key: string
  /** The value of that key, if it cannot be read. */
  readonly damaged: string | null
}

/** The job of a schedule is visible from time 0, and has its instant as its id. */
export const readDueTime = ({ id, visibleAt }: Pick<Ready, "id" | "visibleAt">): number =>
  visibleAt === 0 && /\.\d{3}Z$/.test(id) ? Option.getOrNull(DateTime.make(id))?.epochMilliseconds ?? 0 : visibleAt

/** An entry with a job's payload. The value is empty if the entry is missing. */
export interface Payload {
  readonly key: string
  readonly value: Uint8Array
}

const describePayload = ({ key, value }: Payload, state: JobState, ready: Ready | null): StoredJob => {
  const text = textOf(value)
  const stored = Result.getOrUndefined(decodeElement(text))
  const id = stored?.id ?? unescape(idIn(key))
  const place = ready ?? parsePlace(readPlace(value))
  const dueAt = place && readDueTime({ ...place, id })
  const job: JobDetails = {
    id,
    state,
    data: stored?.element,
    priority: place?.priority ?? defaultPriority,
    attempts: null,
    cause: ready?.cause ?? null,
    result: undefined,
    times: { addedAt: stored?.addedAt ?? null, dueAt, startedAt: null, finishedAt: null },
    host: null,
    pid: null
  }
  return { job, key, damaged: stored === undefined ? text : null }
}

export const describeUnclaimed = (element: Payload, ready: Ready, now: number): StoredJob => {
  const { job, ...rest } = describePayload(element, ready.visibleAt > now ? "delayed" : "waiting", ready)
  return { ...rest, job: { ...job, attempts: countLoss(ready).attempts } }
}

export const describeRunning = (element: Payload, ready: Ready | null, claim: Entry): StoredJob => {
  const { job, ...rest } = describePayload(element, "running", ready)
  const { host = null, pid = null, start: startedAt = null } = readClaimant(claim.value)
  // The mark for an orderly stop has taken the running attempt out of the stored number.
  const attempts = ready && ready.attempts + (ready.claimed === true ? 0 : 1)
  return { ...rest, job: { ...job, attempts, times: { ...job.times, startedAt }, host, pid } }
}

export const toFailedPrefix = ({ settled }: QueueKeys): string => `${settled}failed/`

/** The time in a key that continues with `<at>/<id>` after the prefix. */
export const readKeyTime = (prefix: string, key: string): number | null =>
  /^\d{16}\//.test(key.slice(prefix.length)) ? Number(key.slice(prefix.length, prefix.length + 16)) : null

export const describeFailed = (queue: QueueKeys, failed: Entry): StoredJob => {
  const { job, ...rest } = describePayload(failed, "failed", null)
  const times = { ...job.times, finishedAt: readKeyTime(toFailedPrefix(queue), failed.key) }
  return { ...rest, job: { ...job, ...readFailure(textOf(failed.value)), times } }
}

/** Null if the entry is damaged. */
export const describeKept = ({ key, value }: Payload): StoredJob | null => {
  const kept = Option.getOrNull(decodeCompletion(textOf(value)))
  if (kept === null) return null
  const { addedAt = null, attempts, cause = null, dueAt, host = null, id, pid = null, priority, result } = kept
  const lost = kept.lostResult === undefined ? {} : { lostResult: kept.lostResult }
  const times = { addedAt, dueAt, startedAt: kept.start ?? null, finishedAt: kept.completedAt }
  return {
    job: { id, state: "completed", data: kept.element, priority, attempts, cause, result, ...lost, times, host, pid },
    key,
    damaged: null
  }
}

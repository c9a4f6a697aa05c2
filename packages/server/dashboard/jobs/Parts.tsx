/** Small parts of the views of jobs. */
import type { JobState } from "@distkv/jobs"
import type { HungHandler } from "@distkv/jobs/internal/reports"
import type { VNode } from "preact"
import { dateAndClock, duration, visible } from "../model/Format.ts"
import type { Tone } from "../model/Health.ts"
import { linkTo } from "../state/Place.ts"
import { readQueuePrefix } from "../state/Survey.ts"

export const stateTones: Readonly<Record<JobState, Tone>> = {
  waiting: "plain",
  delayed: "warn",
  running: "accent",
  completed: "good",
  failed: "bad"
}

export const linkToJobs = (parameters: Partial<Record<"name" | "key" | "state", string>> = {}): string =>
  linkTo("queues", { prefix: readQueuePrefix(), ...parameters })

export const nameWorker = ({ host, pid }: HungHandler): string | null =>
  [host && visible(host), pid === null ? null : `pid ${pid}`].filter(Boolean).join(", ") || null

export const describeDistance = (at: number): string => {
  const ms = at - Date.now()
  return Math.abs(ms) < 1000 ? "now" : ms > 0 ? `in ${duration(ms)}` : `${duration(-ms)} ago`
}

export const Time = ({ at }: { readonly at: number | null }): VNode =>
  at === null ? <span class="muted">–</span> : <time title={dateAndClock(at)}>{describeDistance(at)}</time>

/** The first line of a cause. */
export const Cause = ({ of }: { readonly of: string | null }): VNode | null =>
  of === null ? null : <div class="cause brief">{visible(of.split("\n")[0] ?? "")}</div>

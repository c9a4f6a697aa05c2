/**
 * Reads all queues and schedules again and again, whichever view is open. It asks for one small page at a time, and
 * then rests, so that the store's other calls hardly notice however many queues there are.
 */
import type { Page, QueueReport, ScheduleReport } from "@distkv/jobs/internal/reports"
import type { QueueDetails } from "../../src/http/inspection/JobCalls.ts"
import { call, hasCode } from "../api/Http.ts"
import { type JobFindings, listJobProblems } from "../model/JobProblems.ts"
import { mount } from "./Mount.ts"
import { linkTo, place } from "./Place.ts"
import { isVisible, sleep } from "./Polling.ts"
import { Store } from "./Store.ts"

export interface Survey extends JobFindings {
  readonly queues: ReadonlyArray<QueueReport>
  readonly schedules: ReadonlyArray<ScheduleReport>
  readonly error?: Error | undefined
}

/** The rest after a page, as a multiple of the time that it took. The first round is in more of a hurry. */
const restFactor = { first: 1, later: 6 }
const longestRestMs = 3000
const pauseMs = { visible: 2000, hidden: 60_000 }

const empty: Survey = { queues: [], schedules: [], problems: [], progress: "reading" }

export const survey: Store<Survey> = new Store(empty)

/** Empty for the default. */
export const readQueuePrefix = (): string => place.value.view === "queues" ? place.value.prefix : ""

const update = (change: Partial<Survey>): void => {
  const next = { ...survey.value, ...change }
  survey.set({ ...next, problems: listJobProblems(next.queues, next.schedules, mount?.stuckAfterMs) })
}

type Kind = "queues" | "schedules"
type Report = QueueReport | ScheduleReport

const merge = (kind: Kind, reports: ReadonlyArray<Report>): void =>
  update({ [kind]: [...new Map([...survey.value[kind], ...reports].map((one) => [one.name, one])).values()] })

/** Reads one queue out of turn. */
export const readQueue = async (name: string): Promise<QueueDetails> => {
  const prefix = readQueuePrefix()
  const details = await call<QueueDetails>("dashboard/queues/queue", { prefix, name })
  if (prefix === readQueuePrefix()) {
    merge("queues", [details.queue])
    if (details.schedule !== null) merge("schedules", [details.schedule])
  }
  return details
}

const readAll = async (kind: Kind, signal: AbortSignal): Promise<void> => {
  const path = kind === "queues" ? "dashboard/queues" : "dashboard/queues/schedules"
  const outdated = new Set<Report>(survey.value[kind])
  for (let after: string | null = ""; after !== null;) {
    const began = performance.now()
    const { items, next }: Page<Report> = await call(path, { prefix: readQueuePrefix(), after }, { signal })
    merge(kind, items)
    // A node's page opens on jobs if there are any.
    if (mount === null && items.length > 0 && location.hash === "" && survey.value.progress === "reading") {
      location.replace(linkTo("queues"))
    }
    after = next
    const factor = survey.value.progress === "reading" ? restFactor.first : restFactor.later
    if (next !== null) await sleep(Math.min(longestRestMs, factor * (performance.now() - began)))
  }
  update({ [kind]: survey.value[kind].filter((one) => !outdated.has(one)) })
}

const repeat = async (signal: AbortSignal): Promise<void> => {
  while (!signal.aborted) {
    try {
      await readAll("queues", signal)
      await readAll("schedules", signal)
      update({ progress: "complete", error: undefined })
    } catch (error) {
      const isClosed = hasCode(error, "Forbidden") || hasCode(error, "InvalidRequest")
      if (!signal.aborted) update({ progress: isClosed ? "closed" : "failed", error: error as Error })
    }
    const latest = performance.now() + pauseMs.hidden
    do await sleep(pauseMs.visible)
    while (!isVisible.value && performance.now() < latest)
  }
}

/** Returns the function that stops it. */
export const startSurvey = (): () => void => {
  const stop = new AbortController()
  survey.set(empty)
  void repeat(stop.signal)
  return () => stop.abort()
}

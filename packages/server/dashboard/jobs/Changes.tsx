/** Makes the changes that the user asks for, one at a time. It asks before the risky ones, and reports each outcome. */
import type { JobState } from "@distkv/jobs"
import type { BulkResult, JobAction, Resolution } from "@distkv/jobs/internal/reports"
import type { VNode } from "preact"
import { useEffect, useLayoutEffect, useRef } from "preact/hooks"
import type { Query } from "../api/Http.ts"
import { callQueues } from "../api/Queues.ts"
import { count, plural, sentence, visible } from "../model/Format.ts"
import type { Tone } from "../model/Health.ts"
import { writes } from "../state/Polling.ts"
import { mayWrite } from "../state/Session.ts"
import { Store, useStore } from "../state/Store.ts"
import { readQueue, readQueuePrefix } from "../state/Survey.ts"

interface Outcome {
  readonly tone: Tone
  readonly text: string
  readonly isBusy?: boolean
}

interface Change {
  readonly queue: string
  readonly question?: Record<"title" | "text" | "answer", string> | undefined
  readonly run: (post: <A>(route: string, query: Query) => Promise<A>) => Promise<Outcome>
}

const outcome = new Store<Outcome | null>(null)
const asked = new Store<Change | null>(null)

const perform = async ({ queue: name, run }: Change): Promise<void> => {
  const prefix = readQueuePrefix()
  outcome.set({ tone: "plain", text: "Working…", isBusy: true })
  try {
    const result = await run((route, query) => callQueues(route, { prefix, name, ...query }, { method: "POST" }))
    await readQueue(name)
    outcome.set(result)
  } catch (error) {
    outcome.set({
      tone: "bad",
      text: `${sentence((error as Error).message)} Check what has changed before you try again.`
    })
  }
  writes.set(writes.value + 1)
}

/** The second click of a double click does nothing, because another job may have moved under the pointer. */
const ChangeButton = (
  { change, isDanger, label }: { readonly change: Change; readonly label: string; readonly isDanger?: boolean }
): VNode | null => {
  const isBusy = useStore(outcome)?.isBusy === true
  const click = ({ detail }: MouseEvent) => {
    if (isBusy || detail > 1) return
    if (change.question === undefined) void perform(change)
    else asked.set(change)
  }
  return mayWrite()
    ? <button class={isDanger ? "danger" : undefined} aria-disabled={isBusy} onClick={click}>{label}</button>
    : null
}

export const QueueButtons = (
  { isSchedule, paused, queue }: { readonly queue: string; readonly paused: boolean; readonly isSchedule: boolean }
): VNode => {
  const toChange = (route: string, text: string): Change => ({
    queue,
    run: async (post) =>
      await post(route, {}) === "done"
        ? { tone: "good", text: `${text} ${visible(queue)}.` }
        : { tone: "warn", text: "No run was added: the schedule is paused, or its last run has not ended." }
  })
  return (
    <div class="row buttons">
      {isSchedule && !paused && <ChangeButton label="Run now" change={toChange("trigger", "Added a run to")} />}
      <ChangeButton
        label={paused ? "Resume" : "Pause"}
        change={paused ? toChange("resume", "Resumed") : toChange("pause", "Paused")}
      />
    </div>
  )
}

export const actionsOf: Readonly<Record<JobState, ReadonlyArray<JobAction>>> = {
  waiting: ["cancel"],
  delayed: ["run-now", "cancel"],
  running: ["cancel"],
  completed: [],
  failed: ["retry", "drop"]
}

const words: Readonly<Record<JobAction, Record<"verb" | "past" | "effect", string>>> = {
  "retry": { verb: "Retry", past: "Retried", effect: "Each starts over with all its attempts." },
  "run-now": { verb: "Run", past: "Ended the delay of", effect: "Each becomes due at once." },
  "cancel": { verb: "Cancel", past: "Cancelled", effect: "A cancelled job is deleted with its payload." },
  "drop": { verb: "Drop", past: "Dropped", effect: "A dropped job is deleted with its payload." }
}

interface Target {
  readonly queue: string
  readonly state: JobState
  /** Their ids, or the number of all jobs in that state. */
  readonly jobs: ReadonlyArray<string> | number
  /** The moment at which that number was counted. Jobs that come later are left alone. */
  readonly cutOff?: string
  /** Follows the verb on the buttons. */
  readonly suffix?: string
}

const changeJobs = (action: JobAction, { cutOff = "", jobs, state }: Target): Change["run"] => async (post) => {
  const sums = { done: 0, gone: 0, damaged: 0 }
  const describe = () => `${words[action].past} ${plural(sums.done, "job")}`
  if (typeof jobs !== "number") {
    for (const id of jobs) sums[await post<Resolution>(action, { id, running: state === "running" || undefined })]++
  } else {
    for (let after: string | null = cutOff; after !== null;) {
      const step: BulkResult = await post(action, { all: state, after })
      sums.done += step.done
      sums.damaged += step.damaged
      after = step.next
      outcome.set({ tone: "plain", text: `${describe()} of ${count(jobs)}. Keep this page open…`, isBusy: true })
    }
  }
  const notes = [
    sums.gone > 0 && `${plural(sums.gone, "job was", "jobs were")} no longer ${state}.`,
    sums.damaged > 0 && `${plural(sums.damaged, "damaged job")} can only be dropped.`
  ].filter(Boolean)
  return { tone: notes.length > 0 ? "warn" : "good", text: [`${describe()}.`, ...notes].join(" ") }
}

export const JobButtons = (target: Target): VNode => {
  const { jobs, queue, state, suffix = "" } = target
  const isAll = typeof jobs === "number"
  const size = isAll ? jobs : jobs.length
  const subject = !isAll && size === 1 ? visible(jobs[0]!) : plural(size, `${state} job`)
  return (
    <div class="row buttons">
      {actionsOf[state].map((action) => {
        const { effect, verb } = words[action]
        const isDanger = action === "cancel" || action === "drop"
        const text = state === "running"
          ? `${effect} Its signal is aborted, and its worker takes the next job.`
          : effect
        const question = {
          title: `${verb} ${subject} in ${visible(queue)}?`,
          text,
          answer: `${verb} ${plural(size, "job")}`
        }
        const change = { queue, question: isDanger || isAll ? question : undefined, run: changeJobs(action, target) }
        return (
          <ChangeButton
            key={action}
            label={verb + suffix + (action === "run-now" ? " now" : "")}
            isDanger={isDanger}
            change={change}
          />
        )
      })}
    </div>
  )
}

const Question = ({ change }: { readonly change: Change }): VNode => {
  const dialog = useRef<HTMLDialogElement>(null)
  const { answer, text, title } = change.question!
  useLayoutEffect(() => {
    dialog.current?.showModal()
    return () => asked.set(null)
  }, [])
  const close = () => dialog.current?.close()
  const confirm = () => {
    close()
    void perform(change)
  }
  return (
    <dialog ref={dialog} class="card" aria-label={title} onClose={() => asked.set(null)}>
      <div class="stack">
        <h2>{title}</h2>
        <p>{text}</p>
        <div class="row spread">
          <button onClick={close}>Back</button>
          <button class="primary" onClick={confirm}>{answer}</button>
        </div>
      </div>
    </dialog>
  )
}

export const ChangeNotices = (): VNode => {
  const [change, last] = [useStore(asked), useStore(outcome)]
  useEffect(() => {
    const timer = setTimeout(() => outcome.value?.tone === "good" && outcome.set(null), 10_000)
    return () => clearTimeout(timer)
  }, [last])
  return (
    <div class="outcome" aria-live="polite">
      {change !== null && <Question change={change} />}
      {last !== null && (
        <div class={`notice ${last.tone}`}>
          <span>{last.text}</span>
          {last.isBusy !== true && <button class="quiet" onClick={() => outcome.set(null)}>Close</button>}
        </div>
      )}
    </div>
  )
}

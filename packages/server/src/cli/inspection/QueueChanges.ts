/** The flags of `queues` that change jobs, a queue or a schedule. */
import { withSeveralCommits, withStepRetries } from "@distkv/core/internal"
import {
  actOnJob,
  actOnJobs,
  type JobAction,
  type NamedQueue,
  pauseOrResume,
  triggerSchedule
} from "@distkv/jobs/internal/reports"
import { Effect, Stream } from "effect"
import { failed, PartlyDone } from "../ExitStatus.ts"
import { Json } from "../Flags.ts"
import { printJson, printLine } from "../Output.ts"
import { describeSteps, withProgress } from "../Progress.ts"
import { readPages, type StoreFlags, toLine } from "./Listing.ts"

export type ChangeFlags =
  & Pick<StoreFlags, "timeout">
  & Readonly<Record<"retry" | "drop" | "cancel" | "runNow" | "cancelAll", string | undefined>>
  & Readonly<Record<"retryAll" | "dropAll" | "runAll" | "running" | "pause" | "resume" | "trigger", boolean>>

/** Scripts may match the released output of retries and drops, which says "element". */
const words: Readonly<Record<JobAction, Record<"verb" | "noun" | "state", string>>> = {
  "retry": { verb: "retried", noun: "element", state: "failed" },
  "drop": { verb: "dropped", noun: "element", state: "failed" },
  "cancel": { verb: "cancelled", noun: "job", state: "unfinished" },
  "run-now": { verb: "advanced", noun: "job", state: "delayed" }
}

const print = (json: object, text: string) =>
  Effect.flatMap(Json, (isJson) => isJson ? printJson(json) : printLine(text))

const report = (action: JobAction, count: number) => {
  const { noun, verb } = words[action]
  return print({ [verb]: count }, `${verb} ${count} ${noun}${count === 1 ? "" : "s"}`)
}

const changeOne = (action: JobAction, id: string, running = false) =>
  Effect.fnUntraced(function*(queue: NamedQueue) {
    const [resolution, quoted] = [yield* actOnJob(queue, action, id, running), JSON.stringify(id)]
    if (resolution === "done") return yield* report(action, 1)
    if (resolution === "damaged") return yield* failed(`the element ${quoted} is damaged: use --drop`)
    return yield* failed(
      action === "cancel" && !running
        ? `the queue has no waiting or delayed job ${quoted}: if it runs, add --running`
        : `the queue has no ${words[action].state} ${words[action].noun} ${quoted}`
    )
  })

/** The count of the finished steps is printed after a failure too, since their jobs stay changed. */
const changeAll = ({ timeout }: ChangeFlags, action: JobAction, state: string) =>
  Effect.fnUntraced(function*(queue: NamedQueue) {
    const counts = { done: 0, damaged: 0 }
    const { noun, verb } = words[action]
    const result = yield* withProgress({ isLogged: !(yield* Json) }, (show) => {
      const showCount = (isWaiting: boolean): void => show(describeSteps(verb, counts.done, noun, isWaiting))
      const patient = withStepRetries(queue.kv, { timeout, onWait: () => showCount(true) })
      const steps = (kv: NamedQueue["kv"]) =>
        readPages((after) =>
          Effect.map(actOnJobs({ ...queue, kv }, action, state, after), ({ damaged, done, next }) => {
            counts.done += done
            counts.damaged += damaged
            if (next != null) showCount(false)
            return { items: [], next }
          })
        )
      return Effect.result(withSeveralCommits(patient, (kv) => Stream.runDrain(steps(kv))))
    })
    if (result._tag === "Success" || counts.done > 0) yield* report(action, counts.done)
    yield* Effect.fromResult(result)
    if (counts.damaged === 0) return
    const failure = failed(`damaged elements were not retried: ${counts.damaged}; use --drop-all`)
    if (counts.done === 0) return yield* failure
    const progress = `The others were ${verb}`
    return yield* new PartlyDone({ failure, progress, counts: { [verb]: counts.done }, earlier: "stored" })
  })

const changePause = (action: "pause" | "resume") => (queue: NamedQueue) =>
  Effect.andThen(
    pauseOrResume(queue, action),
    print({ paused: action === "pause" }, `${action}d ${toLine(queue.name)}`)
  )

const trigger = Effect.fnUntraced(function*(queue: NamedQueue) {
  if (!(yield* triggerSchedule(queue))) {
    return yield* failed("the schedule is paused, or its last job is unfinished: use --resume or --cancel first")
  }
  yield* print({ triggered: true }, `triggered ${toLine(queue.name)}`)
})

/** The changes that the flags ask for. */
export const listChanges = (flags: ChangeFlags): ReadonlyArray<ReturnType<typeof changeOne | typeof changeAll>> =>
  [
    flags.retry !== undefined && changeOne("retry", flags.retry),
    flags.drop !== undefined && changeOne("drop", flags.drop),
    flags.cancel !== undefined && changeOne("cancel", flags.cancel, flags.running),
    flags.runNow !== undefined && changeOne("run-now", flags.runNow),
    flags.retryAll && changeAll(flags, "retry", "failed"),
    flags.dropAll && changeAll(flags, "drop", "failed"),
    flags.cancelAll !== undefined && changeAll(flags, "cancel", flags.cancelAll),
    flags.runAll && changeAll(flags, "run-now", "delayed"),
    flags.pause && changePause("pause"),
    flags.resume && changePause("resume"),
    flags.trigger && trigger
  ].filter((change) => change !== false)

/** Shows what one process of a user's service does: its store calls, locks, watches, jobs and defects. */
import { DistKv, type Guarded, type Revision } from "@distkv/core"
import {
  findNodeCalls,
  HandlerObserver,
  type ObserveHandler,
  storeCalls,
  TransactionObserver,
  withNodeCalls,
  withSlipChecks
} from "@distkv/core/internal/simulator"
import { Context, Effect, Exit, Metric, Result, Stream } from "effect"
import { types } from "node:util"
import type { Activity } from "../explore/Contract.ts"
import type { SimHost } from "../world/SimHost.ts"
import { type CallText, isBookkeeping, makeCallTexts, nameQueue, nameRange, showEvent } from "./CallTexts.ts"
import { describeBriefly, findBugs } from "./Errors.ts"
import type { Moments } from "./Moments.ts"
import { type ShowStored, showValue } from "./Texts.ts"
import { observeTransactions, type Tell, TransactionPart } from "./TransactionTexts.ts"

export const writes: ReadonlyArray<Activity> = ["set", "setMany", "delete", "deleteRange", "modify", "txn"]
export const activities: ReadonlyArray<Activity> = [
  ...writes,
  "get",
  "getMany",
  "list",
  "watch",
  "lock",
  "tryLock",
  "lead",
  "job"
]

export interface RunningJob {
  readonly host: SimHost
  readonly since: number
  readonly text: string
}

export interface Observer {
  readonly host: SimHost
  readonly moments: Pick<Moments, "note" | "pass">
  /** The handlers that have not ended, including those of crashed hosts. */
  readonly jobs: Set<RunningJob>
  /** Which defects are bugs in a handler, and which in any other fiber. */
  readonly isDefect: (defect: unknown) => boolean
  readonly isFiberDefect: (defect: unknown) => boolean
  readonly onBug: (error: unknown) => void
  /** Called at the end of each attempt of a job. */
  readonly onAttempt?: (queue: string, exit: Exit.Exit<unknown, unknown>) => void
  readonly tell: Tell
  readonly showStored: ShowStored
}

type Service = DistKv["Service"]

const observe = <A, E, R>(
  { host, moments, tell }: Observer,
  kind: "store" | "work",
  { activity, isVoid, showResult, subject, text }: CallText<A>,
  effect: Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> => {
  const before = moments.pass(host, `before ${activity}`, subject)
  const told = Effect.withFiber((fiber) => {
    if (writes.includes(activity)) moments.note(host, `during ${activity}`, subject)
    const end = fiber.getRef(TransactionPart)?.(text) ?? tell(kind, text)
    // A body has its lock or job before it begins, so the story tells that before the fault.
    return Effect.onExit(kind === "work" ? Effect.andThen(before, effect) : effect, (exit) => {
      const remark = writes.includes(activity) && Exit.hasInterrupts(exit) ? ", but may still be applied" : ""
      if (Exit.isSuccess(exit)) end(showResult?.(exit.value) ?? "done", true)
      else end(describeBriefly(exit.cause).replace(/^KeyNotFound$/, "nothing") + remark, false)
      const traits = { isVoid: Exit.isSuccess(exit) && isVoid?.(exit.value) === true }
      return Exit.hasInterrupts(exit) ? Effect.void : moments.pass(host, `after ${activity}`, subject, traits)
    })
  })
  return kind === "work" ? told : Effect.andThen(before, told)
}

/** A wrong body is passed on unchanged, for the store to refuse. */
const observeBody = <Held, A, E, R>(
  observer: Observer,
  text: CallText<A>,
  body: Guarded<Held, A, E, R>
): Guarded<Held, A, E, R> => {
  if (Effect.isEffect(body)) return observe(observer, "work", text, body)
  if (typeof body !== "function" || types.isAsyncFunction(body)) return body
  return (token: Revision, held: Held) => {
    const made = body(token, held)
    return Effect.isEffect(made) ? observe(observer, "work", text, made) : made
  }
}

type AnyCall<A> = (...args: ReadonlyArray<unknown>) => A

const observeCalls = (observer: Observer, kv: Service): object =>
  Object.fromEntries(
    Object.entries(makeCallTexts(observer.showStored)).map((
      [name, describe]
    ) => [name, (...args: ReadonlyArray<unknown>) => {
      const call = (kv[name as keyof ReturnType<typeof makeCallTexts>] as AnyCall<Effect.Effect<unknown>>)(...args)
      // Arguments that cannot be described are left for the store to refuse.
      const text = Result.getOrNull(Result.try(() => (describe as AnyCall<CallText<unknown> | null>)(...args)))
      return text === null ? call : observe(observer, "store", text, call)
    }])
  )

const tellStreamed = (
  { host, moments, tell }: Observer,
  activity: Activity,
  subject: string,
  result: string
): Effect.Effect<void> =>
  Effect.suspend(() => {
    tell("store", `${activity} ${subject}`)(result, true)
    return moments.pass(host, `after ${activity}`, subject)
  })

const observeStore = (observer: Observer, kv: Service): Service => ({
  ...kv,
  ...observeCalls(observer, kv),
  withLock: (subject, options) => (body) =>
    kv.withLock(subject, options)(
      observeBody(observer, { activity: "lock", subject, text: `in lock ${subject}` }, body)
    ),
  whileLeader: (subject, options) => (body) =>
    kv.whileLeader(subject, options)(
      observeBody(observer, { activity: "lead", subject, text: `leads ${subject}` }, body)
    ),
  election: (subject, options) => {
    const election = kv.election(subject, options)
    const text = { activity: "lead", subject, text: `campaign ${subject}` } as const
    return { ...election, campaign: (...args) => observe(observer, "store", text, election.campaign(...args)) }
  },
  entries: (range) => {
    const [subject, entries] = [nameRange(range), kv.entries(range)]
    if (isBookkeeping(subject)) return entries
    return Stream.onEnd(entries, tellStreamed(observer, "list", subject, "done"))
  },
  watch: (range, options) => {
    const [subject, messages] = [nameRange(range), kv.watch(range, options)]
    return isBookkeeping(subject) ? messages : messages.pipe(
      Stream.tap((message) =>
        message._tag === "Changes" ?
          tellStreamed(observer, "watch", subject, message.events.map(showEvent(observer.showStored)).join(", "))
          : message._tag === "Started"
          ? tellStreamed(observer, "watch", subject, "started")
          : Effect.void
      ),
      Stream.onStart(observer.moments.pass(observer.host, "before watch", subject))
    )
  }
})

const reportBugs = (
  { host, onBug }: Observer,
  exit: Exit.Exit<unknown, unknown>,
  isDefect: Observer["isDefect"]
): void => {
  if (Exit.isSuccess(exit) || host.isDead) return
  for (const bug of findBugs(exit.cause, isDefect)) onBug(bug)
}

const observeHandlers = (observer: Observer): ObserveHandler => (queue, { attempt, data, isRejected }, run) =>
  Effect.suspend(() => {
    const { host, jobs } = observer
    const subject = nameQueue(queue)
    const payload = subject.startsWith("cron/") && typeof data === "number" ? new Date(data) : data
    const text = `job ${subject}(${showValue(payload)})${attempt > 1 ? `, attempt ${attempt}` : ""}`
    const job = { host, since: host.world.now, text }
    jobs.add(job)
    if (isRejected) observer.tell("work", text)("the schema rejects its payload", false)
    return Effect.onExit(
      isRejected ? run : observe(observer, "work", { activity: "job", subject, text }, run),
      (exit) =>
        Effect.sync(() => {
          jobs.delete(job)
          reportBugs(observer, exit, observer.isDefect)
          observer.onAttempt?.(subject, exit)
        })
    )
  })

/** The services that a user's service gets in place of the node's own. */
export const makeObservedContext = (observer: Observer, kv: Service): Context.Context<DistKv> =>
  Context.make(DistKv, withNodeCalls(withSlipChecks(kv, observeStore(observer, kv), storeCalls), findNodeCalls(kv)!))
    .pipe(
      Context.add(HandlerObserver, observeHandlers(observer)),
      Context.add(TransactionObserver, observeTransactions(observer.tell)),
      // This sees the end of every fiber. Unlike a `Supervisor`, it exists in all supported versions of Effect.
      Context.add(Metric.FiberRuntimeMetrics, {
        recordFiberStart: () => {},
        recordFiberEnd: (_, exit) => reportBugs(observer, exit, observer.isFiberDefect)
      })
    )

/** Gives each call of the Promise API a span, below the caller's active one. The service puts its own below that. */
import { Spans, warnSparingly } from "@distkv/core/internal/contract"
import { Clock, Context, Effect, Exit, Predicate, Record, Tracer } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { DistKvError } from "../api/DistKvError.ts"
import { JobFailed } from "../api/JobManagement.ts"
import type { Tracer as OtelTracer } from "../api/Tracer.ts"
import type { Fork } from "../running/Task.ts"
import { Bridge } from "./Bridge.ts"
import { JobTracer, type TraceJob } from "./JobTracer.ts"

/** Its span begins with its first fiber. So a call that only makes a value, such as `watch`, has none. */
interface Call {
  readonly name: string
  span: Tracer.Span | null
  isOver: boolean
}

/** Answers that are no faults. */
const normal: ReadonlySet<string> = new Set(["ok", "KeyNotFound", "CompareFailed", "LeaseNotFound"])

/** Calls that do nothing in the store, or wait for as long as it lives. */
const untraced: ReadonlySet<string> = new Set([
  "stopped",
  "close",
  "encode",
  "decode",
  "work",
  "cron",
  "outsideTransaction"
])

/** The members that hold further calls, and the calls that return some. */
const groups: ReadonlySet<string> = new Set(["leases", "members"])
const factories: ReadonlySet<string> = new Set(["collection", "election", "queue"])

export class CallSpans {
  /** The context of the store, with the tracer. */
  readonly context: Context.Context<never>
  private readonly bridge: Bridge
  private readonly clock: Clock.Clock
  private readonly current = new AsyncLocalStorage<Call>()

  constructor(tracer: OtelTracer, context: Context.Context<never>) {
    const warn = (error: unknown): void => {
      const text = Predicate.hasProperty(error, "message") ? error.message : error
      const message = `spans are lost, because the option tracer has failed: ${typeof text === "string" ? text : "?"}`
      Effect.runForkWith(context)(warnSparingly(this, "tracer", message))
    }
    this.bridge = new Bridge(tracer, warn)
    this.clock = Context.get(context, Clock.Clock)
    this.context = Context.add(context, Tracer.Tracer, this.bridge.tracer).pipe(Context.add(JobTracer, this.traceJob))
  }

  private readonly traceJob: TraceJob = async (job, run, readStopReason) => {
    const [span, active] = this.bridge.startJob(job, this.clock.currentTimeNanosUnsafe())
    let failure: string | undefined
    try {
      return await active.runInAsyncScope(run)
    } catch (error) {
      failure = "failed"
      throw error
    } finally {
      new Spans(this.bridge.tracer, this.clock).end(span, job.attributes, readStopReason() ?? failure)
    }
  }

  /** Forks below the span of the call in progress. Outside of calls, nothing is traced. */
  readonly adapt = (fork: Fork): Fork => (effect) => {
    const call = this.current.getStore()
    if (call === undefined || call.isOver) return fork(Effect.withTracerEnabled(effect, false))
    call.span ??= this.bridge.startBelowActive(call.name, this.clock.currentTimeNanosUnsafe())
    return fork(Effect.withParentSpan(effect, call.span, { captureStackTrace: false }))
  }

  /** The same calls with spans, which are named after their paths, such as `distkv.leases.grant`. */
  wrap<Calls extends object>(calls: Calls, path = "distkv"): Calls {
    const wrapped = Record.map(calls as Record<string, unknown>, (member, key) => {
      const name = `${path}.${key}`
      if (groups.has(key)) return this.wrap(member as object, name)
      // The names of indexes are the user's own, and stay out of the names of spans.
      if (key === "index") return Record.map(member as Record<string, object>, (index) => this.wrap(index, name))
      if (!Predicate.isFunction(member) || untraced.has(key)) return member
      return factories.has(key)
        ? (...args: ReadonlyArray<unknown>) => this.wrap(member(...args) as object, name)
        : (...args: ReadonlyArray<unknown>) => this.trace(name, () => member(...args))
    })
    return { ...calls, ...wrapped }
  }

  private trace(name: string, run: () => unknown): unknown {
    const call: Call = { name, span: null, isOver: false }
    const result = this.current.run(call, run)
    if (Predicate.isPromiseLike(result)) return this.follow(call, result)
    call.isOver = true
    return result
  }

  /** A span gets only the code of an error, because its message may contain keys and values. */
  private async follow(call: Call, result: PromiseLike<unknown>): Promise<unknown> {
    let outcome = "ok"
    try {
      return await result
    } catch (error) {
      outcome = error instanceof DistKvError || error instanceof JobFailed ? error.code : "Defect"
      throw error
    } finally {
      call.isOver = true
      call.span?.attribute("distkv.outcome", outcome)
      if (!normal.has(outcome)) call.span?.attribute("error.type", outcome)
      call.span?.end(this.clock.currentTimeNanosUnsafe(), normal.has(outcome) ? Exit.void : Exit.fail(outcome))
    }
  }
}

/** Passes the log lines and spans of the node's thread (`Reporter.ts`) to the service's loggers and tracer. */
import { Cause, Context, Effect, Exit, Option, References, Tracer } from "effect"
import { unpackFailure } from "./Failures.ts"
import type { LogReport, Report, SpanEnd, SpanStart } from "./Messages.ts"

/** Unlike `Effect.log`, it keeps the time of a line that has waited. */
const writeLine = ({ annotations, date, failure, level, message }: LogReport): Effect.Effect<void> =>
  Effect.withFiber((fiber) => {
    const cause = failure === undefined ? Cause.empty : unpackFailure(failure)
    for (const logger of fiber.getRef(References.CurrentLoggers)) {
      logger.log({ cause, date, fiber, logLevel: level, message })
    }
    return Effect.void
  }).pipe(Effect.annotateLogs(annotations))

export class Replay {
  readonly #run: (effect: Effect.Effect<void>) => unknown
  readonly #tracer: Tracer.Tracer
  readonly #open = new Map<number, Tracer.Span>()

  constructor(context: Context.Context<never>) {
    this.#run = Effect.runForkWith(context)
    this.#tracer = Context.get(context, Tracer.Tracer)
  }

  take(report: Report): void {
    if (report._tag === "Log") this.#run(writeLine(report))
    else if (report._tag === "SpanStart") this.#start(report)
    else this.#end(report)
  }

  #start({ id, kind, name, origin, parent, startTime }: SpanStart): void {
    const own = parent === undefined ? undefined : this.#open.get(parent)
    const span = this.#tracer.span({
      name,
      kind,
      startTime,
      parent: Option.some(own ?? Tracer.externalSpan(origin)),
      annotations: Context.empty(),
      links: [],
      root: false,
      sampled: own?.sampled ?? true
    })
    this.#open.set(id, span)
  }

  #end({ attributes, endTime, error, id }: SpanEnd): void {
    const span = this.#open.get(id)
    if (span === undefined) return
    this.#open.delete(id)
    for (const [name, value] of Object.entries(attributes)) span.attribute(name, value)
    span.end(endTime, error === undefined ? Exit.void : Exit.fail(error))
  }
}

/**
 * The logger and the tracer of the node's thread. Both report to the service's thread (`Replay.ts`). While that is
 * blocked, only a limited number of reports wait for it.
 */
import { isError } from "@distkv/core/internal"
import { Cause, Exit, Formatter, Logger, Option, Predicate, Record, References, Tracer } from "effect"
import { copyError, packFailure } from "./Failures.ts"
import { type Report, reportBatch, type SpanStart } from "./Messages.ts"

export const maxWaitingReports = 10_000

const copyValue = (value: unknown): unknown => {
  if (isError(value)) return copyError(value)
  return Predicate.isObjectKeyword(value) || typeof value === "symbol" ? Formatter.format(value) : value
}

/**
 * The service's tracer chooses the real id of a span, which this thread never learns. So a span has the ids of its
 * nearest ancestor outside this thread, and the spans of other nodes become children of that one.
 */
class ReportedSpan extends Tracer.NativeSpan {
  readonly start: SpanStart
  readonly #post: (report: Report) => void

  constructor(options: Parameters<Tracer.Tracer["span"]>[0], start: SpanStart, post: (report: Report) => void) {
    super(options)
    this.start = start
    this.#post = post
    post(start)
  }

  override get spanId(): string {
    return this.start.origin.spanId
  }

  override end(endTime: bigint, exit: Exit.Exit<unknown, unknown>): void {
    if (this.status._tag === "Ended") return
    super.end(endTime, exit)
    const attributes = Record.map(Object.fromEntries(this.attributes), copyValue)
    const error = Exit.isFailure(exit) ? String(Cause.squash(exit.cause)) : undefined
    this.#post({ _tag: "SpanEnd", id: this.start.id, endTime, attributes, error })
  }
}

export class Reporter {
  readonly #port: { postMessage(report: Report): void }
  #waiting = 0
  #droppedLines = 0
  #lastSpanId = 0

  constructor(port: { postMessage(report: Report): void }) {
    this.#port = port
  }

  readonly logger: Logger.Logger<unknown, void> = Logger.make(({ cause, date, fiber, logLevel, message }) => {
    if (this.#waiting >= maxWaitingReports) return void this.#droppedLines++
    this.#post({
      _tag: "Log",
      level: logLevel,
      date,
      message: [message].flat().map(copyValue),
      annotations: Record.map(fiber.getRef(References.CurrentLogAnnotations), copyValue),
      failure: packFailure(cause)
    })
  })

  /** Only the service's tracer could sample a new trace, so a span without a parent is not recorded. */
  readonly tracer: Tracer.Tracer = Tracer.make({
    span: (options) => {
      const parent = Option.getOrUndefined(options.parent)
      // Spans leave half of the room to log lines.
      if (parent === undefined || !options.sampled || this.#waiting >= maxWaitingReports / 2) {
        return new Tracer.NativeSpan({ ...options, sampled: false })
      }
      const { kind, name, startTime } = options
      return new ReportedSpan(options, {
        _tag: "SpanStart",
        id: ++this.#lastSpanId,
        name,
        kind,
        startTime,
        parent: parent instanceof ReportedSpan ? parent.start.id : undefined,
        origin: { traceId: parent.traceId, spanId: parent.spanId }
      }, (report) => this.#post(report))
    }
  })

  /** The service has taken a batch of reports. */
  taken(): void {
    this.#waiting -= reportBatch
    if (this.#droppedLines === 0) return
    const message = [`${this.#droppedLines} log lines of the node were dropped while the service's thread was blocked`]
    this.#droppedLines = 0
    this.#post({ _tag: "Log", level: "Warn", date: new Date(), message, annotations: {}, failure: undefined })
  }

  #post(report: Report): void {
    this.#waiting++
    this.#port.postMessage(report)
  }
}

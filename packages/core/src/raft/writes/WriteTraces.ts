/**
 * The spans of sampled writes. A write that is not sampled has no `CallTrace`, and costs a few comparisons.
 *
 * Invariant: tracing only observes. It draws no random number of the node, sets no timer and sends no message.
 */
import { Tracer } from "effect"
import { isTraceContext, type TraceContext, traceIdLength } from "../../domain/calls/TraceContext.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { LogId, LogIndex, Term } from "../../domain/Position.ts"
import type { Spans } from "../../Spans.ts"

/** Outcomes that are normal answers of the store, and not errors of a span. */
const answers: ReadonlySet<string> = new Set(["ok", "KeyNotFound", "CompareFailed", "LeaseNotFound"])

/** Ends a span of a node with `ok`, or with the tag of an error. */
const endSpan = (spans: Spans, span: Tracer.Span, node: NodeId, outcome: string): void =>
  spans.end(span, { "distkv.node.id": node, "distkv.outcome": outcome }, answers.has(outcome) ? undefined : outcome)

/** One call on one node: its span and, for a write, the step that it is in. */
export class CallTrace {
  private readonly spans: Spans
  private readonly span: Tracer.Span
  private readonly node: NodeId
  private step: Tracer.Span | null = null

  constructor(spans: Spans, span: Tracer.Span, node: NodeId) {
    this.spans = spans
    this.span = span
    this.node = node
  }

  /**
   * The write is about to be sent to the leader. Returns the context for the leader's spans, or undefined if the
   * tracer's ids do not fit the format.
   */
  forward(leader: NodeId, attempt: number): TraceContext | undefined {
    // While the link takes nothing, the same attempt is repeated in every turn.
    const step = this.step?.attributes.get("distkv.attempt") === attempt
      ? this.step
      : this.begin("distkv.forward", "client")
    step.attribute("distkv.leader.id", leader)
    step.attribute("distkv.attempt", attempt)
    const context = step.traceId.padStart(traceIdLength, "0") + step.spanId
    return isTraceContext(context) ? context : undefined
  }

  /** The leader has replied. If it has applied the write, this node has to do so next. */
  replied(result: string): void {
    this.endStep(result === "Applied" ? "ok" : result)
    if (result === "Applied") this.begin("distkv.apply")
  }

  /** The write has entered this node's log. Returns the callbacks for the two things that happen to it in parallel. */
  logged({ index, term }: LogId): { readonly durable: Reached; readonly committed: Reached } {
    this.span.attribute("distkv.log.index", index)
    this.span.attribute("distkv.log.term", term)
    const log = this.spans.start("distkv.log", this.span)
    const commit = this.begin("distkv.commit")
    return {
      durable: (outcome) => endSpan(this.spans, log, this.node, outcome),
      committed: (outcome) => {
        if (this.step !== commit) return
        this.endStep(outcome)
        if (outcome === "ok") this.begin("distkv.apply")
      }
    }
  }

  /** The call is settled. */
  end(outcome: string): void {
    this.endStep(outcome)
    endSpan(this.spans, this.span, this.node, outcome)
  }

  private begin(name: string, kind?: Tracer.SpanKind): Tracer.Span {
    this.endStep("Retried")
    return this.step = this.spans.start(name, this.span, kind)
  }

  private endStep(outcome: string): void {
    if (this.step !== null) endSpan(this.spans, this.step, this.node, outcome)
    this.step = null
  }
}

/** `Replaced` means that another leader's entry or a snapshot has taken the entry's place. */
type Reached = (outcome: "ok" | "Replaced") => void

interface Terms {
  readonly termAt: (index: LogIndex) => Term | undefined
}

/** Entries that wait until an index, such as the commit index, reaches them. */
class Waiting {
  private entries: Array<LogId & { readonly reached: Reached }> = []

  add(entry: LogId, reached: Reached): void {
    this.entries.push({ ...entry, reached })
  }

  reach(index: LogIndex, log: Terms): void {
    const { entries } = this
    if (entries.length === 0) return
    this.entries = []
    for (const entry of entries) {
      if (log.termAt(entry.index) !== entry.term) entry.reached("Replaced")
      else if (entry.index <= index) entry.reached("ok")
      else this.entries.push(entry)
    }
  }
}

/** The sampled writes in a node's log. */
export class WriteTraces {
  readonly durable = new Waiting()
  readonly committed = new Waiting()
  private readonly spans: Spans | null
  private readonly node: NodeId

  /** `spans` is null if the node has no tracer. */
  constructor(spans: Spans | null, node: NodeId) {
    this.spans = spans
    this.node = node
  }

  logged(trace: CallTrace, entry: LogId): void {
    const { committed, durable } = trace.logged(entry)
    this.durable.add(entry, durable)
    this.committed.add(entry, committed)
  }

  /** Continues the trace of a forwarded write on the leader. Null if there is none, or it is not sampled. */
  resume(context: TraceContext | undefined): CallTrace | null {
    const { node, spans } = this
    if (context === undefined || spans === null) return null
    const parent = Tracer.externalSpan({
      traceId: context.slice(0, traceIdLength),
      spanId: context.slice(traceIdLength)
    })
    const span = spans.start("distkv.propose", parent, "server")
    return span.sampled ? new CallTrace(spans, span, node) : null
  }
}

/** The parts that all sessions of a node share. */
import type { Backend, Run, Spans } from "@distkv/core/internal"
import type { Gate } from "../access/Gate.ts"

export interface FrameLimits {
  /** The largest value, and the largest txn or `setMany`, in bytes. */
  readonly maxValueBytes: number
  readonly maxCallBytes: number
  /** The most values in the arguments of a call. */
  readonly maxValues: number
  /** The largest current value in a `CompareFailed`, in bytes. */
  readonly maxCurrentBytes: number
  /** The time for the hello, in milliseconds like the following. */
  readonly helloMs: number
  /** The time after which a connection without calls and streams is closed. */
  readonly idleMs: number
  /** The same for one with them, whose client sends nothing. */
  readonly silenceMs: number
  /** The time in which a client must take some of what the node has for it, or go on with a large call. */
  readonly stallMs: number
  /** The time for which a client may leave a range or a snapshot without credit. */
  readonly pauseMs: number
}

export interface CallMetrics {
  /** Returns the time to pass to `end`. */
  begin(): number
  end(operation: string, outcome: string, startedMs: number): void
}

export interface Serving {
  /** The node's own backend. Calls use that of their caller. */
  readonly backend: Backend
  readonly gate: Pick<Gate, "isInDoubt" | "catchUp">
  readonly run: Run
  readonly limits: FrameLimits
  readonly metrics: CallMetrics | null
  /** Null without a tracer. */
  readonly spans: Spans | null
  /** The callers belong to the node's own program. */
  readonly isTrusted: boolean
}

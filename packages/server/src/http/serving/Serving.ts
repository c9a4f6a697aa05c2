/** The state that the parts of an HTTP server share, and the view of it that a route gets for its caller. */
import type { EncryptionJson } from "@distkv/client/internal"
import type { DistKv } from "@distkv/core"
import type { Backend, Run } from "@distkv/core/internal"
import type { Effect } from "effect"
import type { Caller } from "../../access/Caller.ts"
import type { Gate } from "../../access/Gate.ts"
import type { Connections } from "../listener/Connections.ts"
import type { ProcessSample } from "../metrics/Prometheus.ts"
import type { RequestMetrics } from "../metrics/RequestMetrics.ts"
import type { Heads } from "../protocol/Head.ts"
import type { Outbox } from "../protocol/Outbox.ts"
import type { BrowserGuard } from "./BrowserGuard.ts"
import type { NodeView } from "./NodeView.ts"

/** Puts an effect under the span of a request. */
export type UnderSpan = <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>

/** Public routes get this. It reaches no entries. */
export interface Shared {
  readonly gate: Gate
  /** Shows nothing to callers without a valid credential. */
  readonly view: NodeView
  /** The node's own status, for health checks. */
  readonly status: DistKv["Service"]["status"]
  readonly countRefusal: Backend["countRefusal"]
  readonly browserGuard: BrowserGuard
  readonly connections: Connections
  readonly metrics: RequestMetrics
  readonly heads: Heads
  readonly outbox: Outbox
  /** Measures the process, for the metrics. */
  readonly sample: Effect.Effect<ProcessSample>
  readonly run: Run
  /** The requests that are being traced; null without a tracer. */
  readonly sampled: WeakMap<object, UnderSpan> | null
  /** The implementation that encrypts packets to other nodes; null if it is not known. */
  readonly encryption: EncryptionJson | null
  /** The largest value, in bytes. */
  readonly maxValueBytes: number
  /** The time that a client has to read a reply, in milliseconds. */
  readonly writeTimeoutMs: number
  /** The longest silence of an event stream, in milliseconds. */
  readonly heartbeatMs: number
  readonly state: ServerState
  /** Called when the server is closing: they end the streams that would not end by themselves. */
  readonly endless: Set<() => void>
}

export interface Serving extends Shared {
  readonly caller: Caller
  /** These two do only what the caller may do. */
  readonly backend: Backend
  readonly kv: DistKv["Service"]
}

/** An object of its own, because each caller has a copy of `Shared`. */
interface ServerState {
  /** True when the server is closing: it refuses new calls, and closes connections after their reply. */
  draining: boolean
  /** True when the node has stopped permanently. */
  stopped: boolean
}

/** The state that the parts of a server share. Routes get their caller's view of it: see `access/OwnServing.ts`. */
import type { EncryptionJson } from "@distkv/client/internal"
import type { DistKv } from "@distkv/core"
import type { Effect, Fiber } from "effect"
import type { ProcessSample } from "../metrics/Prometheus.ts"
import type { RequestMetrics } from "../metrics/RequestMetrics.ts"
import type { Outbox } from "../protocol/Outbox.ts"
import type { Replies } from "../protocol/Replies.ts"
import type { BodyBudget } from "../protocol/RequestBody.ts"
import type { UnreadPieces } from "../protocol/UnreadPieces.ts"
import type { Callers } from "./BrowserGuard.ts"
import type { Caller } from "./Caller.ts"
import type { HotCalls } from "./HotCalls.ts"
import type { NodeView } from "./NodeView.ts"

/** Puts an effect under the span of a request. */
export type UnderSpan = <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>

export interface Serving {
  readonly caller: Caller
  readonly kv: typeof DistKv.Service
  readonly hot: HotCalls
  readonly view: NodeView
  readonly callers: Callers
  readonly metrics: RequestMetrics
  readonly replies: Replies
  readonly unread: UnreadPieces
  readonly outbox: Outbox
  readonly budget: BodyBudget
  /** Measures the process, for the metrics. */
  readonly sample: Effect.Effect<ProcessSample>
  readonly run: <A, E>(effect: Effect.Effect<A, E>) => Fiber.Fiber<A, E>
  /** The requests that are being traced; null without a tracer. */
  readonly sampled: WeakMap<object, UnderSpan> | null
  /** The implementation that encrypts packets to other nodes; null if it is not known. */
  readonly encryption: EncryptionJson | null
  /** The largest value, in bytes. */
  readonly maxValueBytes: number
  /** The time that a client has to read a reply, in milliseconds. */
  readonly writeTimeoutMs: number
  readonly state: ServerState
  /** Calls in Effect's router whose answers are not read yet: those that this node answers alone, and others. */
  readonly routed: { here: number; cluster: number }
  /** Called when the server is closing: they end the streams that would not end by themselves. */
  readonly endless: Set<() => void>
}

/** Counters and flags. They are in an object of their own, because each caller has a copy of `Serving`. */
interface ServerState {
  /** The number of snapshots that are being built or sent. */
  copies: number
  /** The number of whole ranges that are being sent. */
  lists: number
  /** The number of watches. */
  watches: number
  /** True when the server is closing: it refuses new calls, and closes connections after their reply. */
  draining: boolean
  /** True when the node has stopped permanently. */
  stopped: boolean
}

/** The parts that all calls of etcd's protocol share on a node. */
import type { Backend, Run, Spans } from "@distkv/core/internal"
import type { Gate } from "../../access/Gate.ts"
import type { Connections } from "../../http/listener/Connections.ts"
import type { RequestMetrics } from "../../http/metrics/RequestMetrics.ts"
import type { OpenCalls } from "./OpenCalls.ts"

/** Sizes are in bytes, times in milliseconds. */
export interface EtcdLimits {
  readonly maxValueBytes: number
  /** The largest message that is read at all. */
  readonly maxMessageBytes: number
  readonly electionTimeoutMs: number
  /** The pause between the progress messages of a watch with `progress_notify`. */
  readonly progressMs: number
  /** The time in which a request must arrive. */
  readonly requestTimeoutMs: number
  /** The time in which a client must take some of what the node has for it. */
  readonly writeTimeoutMs: number
}

export interface EtcdNode {
  /** The node's own backend. Calls on entries must use that of their caller. */
  readonly backend: Backend
  readonly gate: Gate
  readonly connections: Connections
  readonly run: Run
  readonly metrics: RequestMetrics
  /** Null without a tracer. */
  readonly spans: Spans | null
  readonly limits: EtcdLimits
  readonly state: { readonly draining: boolean; readonly stopped: boolean }
  readonly calls: OpenCalls
  /** The encoded header of a response. The default is the node's present revision. */
  readonly header: (revision?: number) => Uint8Array
}

/**
 * The messages between a service and its node's thread. They share one port with the frames of calls, which are bytes,
 * so that all arrive in order: every answer comes before `Closed`.
 */
import type { LeaseId, NodeId } from "@distkv/core"
import type { LogLevel, Tracer } from "effect"
import type { MessagePort } from "node:worker_threads"
import type { AccessCall, NodeLimits, TokenCopy } from "../access/DistantAccess.ts"
import type { PackedFailure } from "./Failures.ts"

export interface WorkerData {
  /** The packed `NodePlan` or `ServerPlan`. */
  readonly plan: unknown
  readonly port: MessagePort
  readonly stats: StatsLine
  /** See `CommitGate.ts`. */
  readonly gate: Int32Array
  readonly minimumLogLevel: LogLevel.LogLevel
  readonly isTracing: boolean
  readonly hasDiscovery: boolean
  /** See `BucketKeys.ts`. */
  readonly asksForKeys: boolean
}

/** One end of the line for the transport's counters. `answered[0]` is the number of the last answered request. */
export interface StatsLine {
  readonly port: MessagePort
  readonly answered: Int32Array
}

export interface HttpAddress {
  readonly host: string
  readonly port: number
  readonly url: string
}

export interface StartedNode {
  readonly nodeId: NodeId
  readonly limits: NodeLimits
  readonly http: HttpAddress | undefined
}

/** `resolve` and `bucketKeys` go to the service, the others to the node. */
export type Request =
  | { readonly name: "drain" | "expectClose" | "reloadCertificate" | "reloadKeys" | "bucketKeys" }
  | { readonly name: "resolve"; readonly peer: string }
  | { readonly name: "access"; readonly call: AccessCall }

export type RequestMessage =
  | { readonly _tag: "Ask"; readonly id: number; readonly request: Request }
  | { readonly _tag: "Abandon"; readonly id: number }
  | { readonly _tag: "Answer"; readonly id: number; readonly result: unknown; readonly failure?: string }

export interface LogReport {
  readonly _tag: "Log"
  readonly level: LogLevel.LogLevel
  readonly date: Date
  readonly message: ReadonlyArray<unknown>
  readonly annotations: Readonly<Record<string, unknown>>
  readonly failure: PackedFailure | undefined
}

export interface SpanStart {
  readonly _tag: "SpanStart"
  readonly id: number
  readonly name: string
  readonly kind: Tracer.SpanKind
  readonly startTime: bigint
  /** The parent, if it is a span of the node's thread. */
  readonly parent: number | undefined
  /** The nearest ancestor outside that thread. */
  readonly origin: { readonly traceId: string; readonly spanId: string }
}

export interface SpanEnd {
  readonly _tag: "SpanEnd"
  readonly id: number
  readonly endTime: bigint
  readonly attributes: Readonly<Record<string, unknown>>
  readonly error: string | undefined
}

export type Report = LogReport | SpanStart | SpanEnd

/** The service confirms reports in batches of this size. */
export const reportBatch = 256

export type ToNode =
  | RequestMessage
  | { readonly _tag: "ReportsTaken" }
  | { readonly _tag: "Close" }
  /** The process exits, and its thread answers nothing more. The node returns the jobs on these leases, and closes. */
  | { readonly _tag: "Exit"; readonly leases: ReadonlyArray<LeaseId> }
  /** The process exits, and waits until the thread is parked. */
  | { readonly _tag: "Park" }

export type ToService =
  | RequestMessage
  | Report
  | { readonly _tag: "Started"; readonly node: StartedNode }
  /** It comes before `Started`, and after each change before any later answer. */
  | { readonly _tag: "Tokens"; readonly tokens: ReturnType<TokenCopy["all"]> }
  /** `DistKv.stopped` has completed. */
  | { readonly _tag: "Stopped"; readonly failure: PackedFailure | undefined }
  /** The last message: the node has released everything. It has a failure if the start or the closing failed. */
  | { readonly _tag: "Closed"; readonly failure: PackedFailure | undefined }

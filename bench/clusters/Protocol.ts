/** The messages between the benchmark and the services that generate their own load. */
import type { Level } from "../Contender.ts"
import type { CallerResult } from "../load/Callers.ts"

/** The content of a process: one node with SSH and disk, or a client of etcd. */
export type Assignment =
  | { readonly kind: "node"; readonly directory: string; readonly nodeId: string; readonly join: string | null }
  | { readonly kind: "etcd3"; readonly hosts: ReadonlyArray<string> }

export type ServiceRequest =
  | { readonly ask: "status" }
  | { readonly ask: "fill"; readonly keys: number; readonly valueBytes: number; readonly from: number }
  | { readonly ask: "load"; readonly level: Level; readonly ms: number }

/** A cluster as one of its nodes sees it. */
export interface NodeReport {
  readonly address: string
  readonly leads: boolean
  readonly leader: string | null
  readonly voters: number
  readonly ready: boolean
}

export type ServiceReply =
  | { readonly answer: "status"; readonly report: NodeReport }
  | { readonly answer: "filled" }
  | { readonly answer: "load"; readonly result: CallerResult }
  | { readonly answer: "failed"; readonly message: string }

/** The client in a process of `client.ts`. */
export type ClientKind = "client" | "promises" | "etcd3"

export type ClientRequest =
  & { readonly endpoints: ReadonlyArray<string> }
  & (
    | { readonly ask: "load"; readonly level: Level; readonly ms: number }
    | { readonly ask: "watch"; readonly count: number }
  )

export type ClientReply =
  | { readonly answer: "load"; readonly result: CallerResult }
  /** `ended` counts all watches of the process that have ended so far. */
  | { readonly answer: "watch"; readonly ended: number }
  | { readonly answer: "failed"; readonly message: string }

/** A step of a replica in the section `jobs`, or of a caller in `overload`. */
export interface CountRequest {
  readonly ask: string
  readonly amount: number
  readonly ms: number
}

export interface ResultReply {
  readonly answer: "result"
  readonly result: unknown
}

export interface CountReply {
  readonly answer: "count"
  readonly count: number
  /** An encoded histogram, for the step `takeLatencies`. */
  readonly latencies?: string
}

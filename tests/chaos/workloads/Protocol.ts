/** The messages between a run and its client processes, and the records of calls. */
import type { EntryInput, EntryOutput } from "@distkv/simulator/internal"

/** One call of a client. Times are monotonic microseconds, comparable between processes. */
export interface Call {
  readonly client: string
  readonly node: number
  readonly input: EntryInput
  readonly called: number
  readonly returned: number
  readonly outcome:
    | { readonly _tag: "Answered"; readonly output: EntryOutput }
    /** The call had no effect: the node said so, or was not reached. */
    | { readonly _tag: "Refused"; readonly code: string }
    /** The call may have taken effect. */
    | { readonly _tag: "Unknown"; readonly code: string }
}

export interface Workload {
  /** Clients per node. */
  readonly clients: number
  /** Lease holders per node. Default: 0. */
  readonly holders?: number
  /** The target rate of one node's clients together. */
  readonly writesPerSecond: number
  /** The fraction of calls that use a few shared keys. The others each write a new key, called an own key. */
  readonly shared: number
  readonly timeoutMs: number
  readonly seed: number
  /** Makes keys and values unique if a run starts the load more than once. Default: 1. */
  readonly round?: number
}

/** The prefix of the own keys that are deleted after a round. */
export const roundPrefix = (round: number): string => `own/${round}/`

/** The changes of one revision, as a watcher saw them. */
export interface SeenRevision {
  readonly revision: number
  /** In order. The value of a deleted key is null. */
  readonly changes: ReadonlyArray<{ readonly key: string; readonly value: string | null; readonly expired?: true }>
  /** The time of arrival, in monotonic microseconds. */
  readonly at: number
}

/** The revisions that a watcher has seen since its last report. */
export interface Seen {
  /** Set if the watcher has started at the present: at first, or because its next revision was compacted. */
  readonly started?: { readonly after: number; readonly at: number }
  readonly revisions: ReadonlyArray<SeenRevision>
}

/** A key that was attached to a lease. */
export interface HeldKey {
  readonly key: string
  /** The holder could rely on the lease until this time, in monotonic microseconds. */
  readonly until: number
}

export type ToClients =
  /** The node's URL; null while it is down. */
  | { readonly _tag: "Address"; readonly http: string | null }
  | { readonly _tag: "Load"; readonly workload: Workload }
  /** Switches to a new set of shared keys. */
  | { readonly _tag: "Epoch"; readonly epoch: number }
  /** Answered by `LoadStopped`. */
  | { readonly _tag: "StopLoad" }
  /** Watches all keys for the rest of the run. */
  | { readonly _tag: "Watch" }
  /** Writes bulk values at full speed. Answered by `Filled`. */
  | { readonly _tag: "Fill"; readonly keys: number; readonly bytes: number }
  /** Forwards an HTTP request to the node. Answered by `Reply`. */
  | {
    readonly _tag: "Request"
    readonly id: number
    readonly method: string
    readonly path: string
    readonly body?: string
  }

export type FromClients =
  | { readonly _tag: "Calls"; readonly calls: ReadonlyArray<Call> }
  | { readonly _tag: "LoadStopped" }
  | ({ readonly _tag: "Seen" } & Seen)
  | ({ readonly _tag: "Held" } & HeldKey)
  | { readonly _tag: "Filled"; readonly failed: number }
  | { readonly _tag: "Reply"; readonly id: number; readonly status: number; readonly body: string }

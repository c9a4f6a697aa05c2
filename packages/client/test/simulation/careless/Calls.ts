/** What the careless callers have called, and what they were told. Times are those of the simulated world. */
import type { ServiceError } from "@distkv/core"
import type { EntryOutput } from "@distkv/simulator/internal"

export const sharedKeys: ReadonlyArray<string> = ["shared/a", "shared/b", "shared/c"]

/** A value begins with the name of its write, and is padded with spaces. */
export const nameOf = (value: Uint8Array | string): string => Buffer.from(value).toString().trimEnd()

export type Ending =
  | { readonly _tag: "Open" | "Aborted" }
  | { readonly _tag: "Answered"; readonly output: EntryOutput }
  | { readonly _tag: "Failed"; readonly error: ServiceError }

export interface NotedCall {
  /** The name of its value, for a write. */
  readonly name: string
  readonly client: number
  readonly op: "get" | "set" | "txn"
  readonly key: string
  readonly ifRevision: number | null
  readonly timeoutMs: number
  readonly calledAt: number
  /** The highest revision that its client had been told for a write. */
  readonly acknowledged: number
  returnedAt: number
  ending: Ending
  /** How often it has left the client. */
  sendings: number
  /** When it has first reached a node that was leading. */
  reachedLeaderAt: number
}

/** One hold of the lock, with the write that its holder did not await. */
export interface Hold {
  readonly lease: number
  readonly write: NotedCall
  readonly releaseBeganAt: number
  releasedAt: number
}

/** How often the conditions occurred that the checks are about. */
export const makeCounts = () => ({
  served: 0,
  refused: 0,
  unknown: 0,
  aborted: 0,
  resent: 0,
  shed: 0,
  refusedLate: 0,
  lostResponses: 0,
  followerReads: 0,
  holds: 0
})

export class Calls {
  /** In the order of their start. */
  readonly all = new Map<string, NotedCall>()
  readonly holds: Array<Hold> = []
  readonly counts = makeCounts()
  /** The times at which the leader changed, or the links between the nodes did. */
  readonly clusterChanges: Array<number> = []
  /** For each client, the times at which it lost a connection, or learned of another leader. */
  readonly linkChanges = new Map<number, Array<number>>()
}

/** What the roles share with the fibers of a replica (`replicas/`), which find its cluster and close it. */
import type { ReplicaStatus } from "../../DistKvStatus.ts"
import type { Term } from "../../domain/Position.ts"

export interface ReplicaSettings {
  /** The `host:port` to look at. Empty for a node that only has a secret. */
  readonly peers: ReadonlyArray<string>
  readonly mayFound: boolean
  /** Null for the number that the membership has, if any. */
  readonly expect: number | null
  readonly replaceAfterMs: number
  readonly forgetAfterMs: number
}

export interface ReplicaState extends ReplicaSettings {
  /** Milliseconds since 1970, only to show when a change was made. */
  readonly wallClock: () => number
  /** True once the node closes. */
  isLeaving: boolean
  /** The last leader that was told of that: its term, and the time (milliseconds, monotonic). */
  told: { readonly term: Term; readonly at: number } | null
  /** True once this run has passed the readiness check of the voters. */
  hasPlace: boolean
  /** False until a sole voter may campaign: it first looks for rivals among its peers. */
  hasSurveyed: boolean
  /** The latest findings about the other replicas. */
  report: Pick<ReplicaStatus, "waiting" | "missing" | "otherClusters">
}

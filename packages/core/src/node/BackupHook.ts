/** What a node knows of its continuous backup. Only a node with a bucket loads its code, `packages/backup`. */
import { Context, type Effect, type Scope } from "effect"
import type { StartError, StorageFailed } from "../DistKvError.ts"
import type { SettingsInput } from "../DistKvSettings.ts"
import type { ClusterId } from "../domain/Identity.ts"
import type { LogStore } from "../ports/LogStore.ts"
import type { Permit } from "../raft/leases/Permit.ts"
import type { RaftNode } from "./RaftNode.ts"

export interface Verdict {
  /** True if the bucket has no data, so that a cluster may be founded as usual, once it is claimed. */
  readonly mayFound: boolean
  /** What the node waits for in the bucket. */
  readonly waiting: string | null
}

/** The bucket's part in founding, for a node without a cluster. */
export interface BucketFounder {
  /** As of the last look at the bucket, a new cluster must not begin below this revision. */
  readonly leastOrigin: number
  /** As of that look, `claim` refuses this cluster for its first revision. */
  beginsTooLow(clusterId: ClusterId, origin: number | undefined): boolean
  /** As of that look, no cluster holds the bucket: none has claimed it, or the last one has ended. */
  readonly isFree: boolean
  /**
   * Looks at the bucket. If its cluster has ended and `isFirst`, or no other replica has done so for long, this
   * restores it, with the node as the sole voter.
   */
  readonly consult: (expect: number | null, isFirst: boolean) => Effect.Effect<Verdict>
  /** The cluster that holds the bucket now; null if there is none. Fails with the reason. */
  readonly readHolder: Effect.Effect<ClusterId | null, string>
  /** Reserves a chain without data for a new cluster. Fails with the reason. */
  readonly claim: (clusterId: ClusterId, origin?: number) => Effect.Effect<void, string>
  /** Creates a cluster of one, or restores it. */
  readonly bootstrap: Effect.Effect<void>
}

/** A short text that the backup keeps durably beside the node's data. Null stands for no file. */
export interface NoteFile {
  readonly read: Effect.Effect<string | null, StorageFailed>
  readonly write: (text: string | null) => Effect.Effect<void, StorageFailed>
}

export interface Backup {
  readonly permit: Permit
  /** Runs until the scope closes. */
  readonly start: (node: RaftNode) => Effect.Effect<BucketFounder, never, Scope.Scope>
}

/** It is made before its node, so that its last records are written after the node has stopped serving. */
export type MakeBackup = (settings: SettingsInput) => Effect.Effect<Backup, StartError, LogStore | Scope.Scope>

export const MakeBackup = Context.Reference<MakeBackup | null>("@distkv/core/MakeBackup", { defaultValue: () => null })

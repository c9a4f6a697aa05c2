import type { DistKv } from "@distkv/core"
import type { InstantReads } from "@distkv/core/internal"
import type { CallRunner } from "../execution/CallRunner.ts"
import type { Channels } from "../forwarding/Channels.ts"
import type { Claims } from "./Claims.ts"
import type { DiskRoom } from "./DiskRoom.ts"
import type { FindBackend } from "./Fence.ts"
import type { HealthReports } from "./HealthReports.ts"
import type { MaxMemory } from "./MaxMemory.ts"
import type { RedisClock } from "./RedisClock.ts"
import type { Replayer } from "./Replayer.ts"

/** The simulator makes these tiny, so that short runs have torn records and many images. */
export interface JournalSizes {
  /** The largest value that is written to the store. */
  readonly pieceBytes: number
  /** A shorter log is not worth an image. */
  readonly leastLogBytes: number
}

/** What the replication of one node works with. */
export interface Parts extends JournalSizes {
  readonly nodeId: string
  readonly kv: DistKv["Service"]
  readonly findBackend: FindBackend
  readonly run: CallRunner
  readonly channels: Channels
  readonly claims: Claims
  readonly health: HealthReports
  readonly replayer: Replayer
  readonly room: DiskRoom
  readonly clock: RedisClock
  readonly maxMemory: MaxMemory
  /** Undefined while the service is not a node's own. */
  readonly findInstantReads: () => InstantReads | undefined
  /** The level of the cluster, as far as this node has applied it. */
  readonly readLevel: () => number
  /** Monotonic milliseconds. */
  readonly now: () => number
}

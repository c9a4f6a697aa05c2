/** What a replica tells the others about its disk, so that votes stay on the disks that last. */
import { Context, Effect } from "effect"
import type { DiskKind } from "../domain/PeerMessage.ts"
import type { ReplicaSettings } from "../raft/membership/ReplicaState.ts"

/** The kind of the data directory's disk; null if it is unknown. Core cannot find that out by itself. */
export const OwnDisk = Context.Reference<DiskKind | null>("@distkv/core/OwnDisk", { defaultValue: () => null })

/** A bucket makes up for a fleeting disk, and the disk of an ephemeral replica only seems to last. */
export const withOwnDisk = (settings: ReplicaSettings, hasBucket: boolean): Effect.Effect<ReplicaSettings> =>
  Effect.map(
    OwnDisk,
    (disk) => disk === null || (disk === "fleeting" ? hasBucket : settings.ephemeral) ? settings : { ...settings, disk }
  )

/** The memory that a store may count on. */
import { findContainerMemory } from "@distkv/files/internal"
import { Context } from "effect"
import { totalmem } from "node:os"

const MiB = 1024 * 1024
/** What a busy node takes without its checkpoints. */
const nodeBytes = 256 * MiB
/** Of the rest, a checkpoint takes this share. It may grow to twice that, and the last one's garbage is still there. */
const checkpointShare = 1 / 8
const minCheckpointBytes = 16 * MiB

/** The limit of the container, or else the memory of the machine, in bytes. Tests reduce it. */
export const MemoryBytes: Context.Reference<number> = Context.Reference<number>("@distkv/storage-lmdb/MemoryBytes", {
  defaultValue: () => Math.min(findContainerMemory().limitBytes, totalmem() || Infinity)
})

/** The store's `checkpointMemoryBytes`. */
export const boundCheckpointMemory = (memoryBytes: number): number =>
  Math.max(minCheckpointBytes, Math.floor(checkpointShare * (memoryBytes - nodeBytes)))

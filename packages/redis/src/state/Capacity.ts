/**
 * How many keys fit into a process. `maxMemory` is what the user wants, and this is what the process can bear: it stops
 * the keys' growth before the kernel or V8 would end the process. All sizes are in bytes, and those of keys are
 * `Usage.bytes`.
 */
import { MiB } from "../protocol/Limits.ts"
import { baseBytes } from "../protocol/MemoryBudget.ts"

export interface Capacity {
  /** The memory limit of the container, or `Infinity`. */
  readonly containerBytes: number
  /** The limit of the old generation in the thread of the commands. */
  readonly heapBytes: number
}

export interface Readings extends Capacity {
  readonly keyBytes: number
  /** The memory that no file backs, of all processes in the container. */
  readonly containerUsed: number
  /** What the heap would take after a collection. */
  readonly heapUsed: number
}

export interface Room {
  /** The keys may grow up to here. */
  readonly keyBytes: number
  /** Completes the sentence "OOM command not allowed when …". */
  readonly reason: string
  /** The pace of writes. It is finite while memory runs short, which gives the collectors time. */
  readonly bytesPerMs: number
  /** False if a replica must give up its keys instead of applying more changes. */
  readonly holdsKeys: boolean
  /** What is left of the container. */
  readonly freeBytes: number
}

export const ampleRoom: Room = {
  keyBytes: Infinity,
  reason: "",
  bytesPerMs: Infinity,
  holdsKeys: true,
  freeBytes: Infinity
}

/** The default of `maxMemory` without a container, and that of a store whose owner record names none. */
export const largestDefaultBytes: number = 256 * MiB
/** So many keys are always allowed. They are not what fills a container. */
const leastKeyBytes = 16 * MiB
export const leastContainerBytes: number = 512 * MiB

/** At these shares of free memory, writes are slowed down, the keys stop growing, and a follower gives them up. */
const freeShares = { slow: 0.2, full: 0.08, exhausted: 0.035 }
/**
 * Under an inherited limit, keys are given up only at this share, and never by an estimate. Stored keys may have grown
 * without regard to such a limit, and must still load.
 */
const leastInheritedShare = 0.01
/** In a larger container, those shares are taken of this size. */
const mostGuardedBytes = 2048 * MiB
/** The pace at the first two of them. It sinks by equal factors, so that it also binds on a slow machine. */
const bytesPerMs = { most: 24_000, least: 750 }
/** At these shares of the heap, the keys stop growing, and a follower gives them up. */
const heapShares = { full: 0.75, exhausted: 0.92 }

/** A tenth of a container is left to the service. Under constant change, keys take half as much again as they count. */
const [ownShare, busyBytes, growthFactor] = [0.9, 260 * MiB, 1.5]
/** Merely holding them takes less. */
const [quietBytes, holdingFactor] = [160 * MiB, 1.3]
/** The same for the heap alone, without its garbage. */
const [emptyHeapBytes, heapFactor] = [8 * MiB, 1.35]

const inMiB = (bytes: number): number => Math.ceil(bytes / MiB)

export const defaultMaxMemory = (containerBytes: number): number =>
  Math.min(Math.max(Math.floor((containerBytes - baseBytes) / 4 / MiB) * MiB, leastKeyBytes), largestDefaultBytes)

const fitInContainer = (containerBytes: number): number =>
  Math.max((ownShare * containerBytes - busyBytes) / growthFactor, defaultMaxMemory(containerBytes))

/** The settings that so many keys need, beyond those of the process. Empty if they fit. */
export const listNeeds = (keyBytes: number, { containerBytes, heapBytes }: Capacity): Array<string> => {
  const container = `a memory limit of ${inMiB((growthFactor * keyBytes + busyBytes) / ownShare)} MiB for the container`
  const heapNeed = (heapFactor * keyBytes + emptyHeapBytes) / heapShares.full
  const heap = `--max-old-space-size=${inMiB(heapNeed)} or more`
  return [
    ...keyBytes > fitInContainer(containerBytes) ? [`${container}, which has ${inMiB(containerBytes)} MiB`] : [],
    ...heapNeed > heapBytes ? [`${heap}, which is about ${inMiB(heapBytes)} now`] : []
  ]
}

export const judgeRoom = (
  { containerBytes, containerUsed, heapBytes, heapUsed, keyBytes }: Readings,
  isLimitInherited: boolean = false
): Room => {
  const free = (containerBytes - containerUsed) / Math.min(containerBytes, mostGuardedBytes)
  const inContainer = free < freeShares.full ? 0 : fitInContainer(containerBytes)
  const inHeap = keyBytes + heapShares.full * heapBytes - heapUsed
  const ease = Math.max((free - freeShares.full) / (freeShares.slow - freeShares.full), 0)
  const fillsContainer = isLimitInherited
    ? free < leastInheritedShare
    : free < freeShares.exhausted || quietBytes + holdingFactor * keyBytes > containerBytes
  const isExhausted = fillsContainer || heapUsed > heapShares.exhausted * heapBytes
  return {
    keyBytes: Math.max(Math.min(inContainer, inHeap), leastKeyBytes),
    reason: inContainer < inHeap
      ? `the container's memory of ${inMiB(containerBytes)} MiB is nearly full`
      : `the heap of ${inMiB(heapBytes)} MiB (--max-old-space-size) is nearly full`,
    bytesPerMs: ease >= 1 ? Infinity : bytesPerMs.least * (bytesPerMs.most / bytesPerMs.least) ** ease,
    holdsKeys: !isExhausted || keyBytes <= 2 * leastKeyBytes,
    freeBytes: containerBytes - containerUsed
  }
}

export const isContainerFull = (room: Pick<Room, "bytesPerMs">): boolean => room.bytesPerMs <= bytesPerMs.least

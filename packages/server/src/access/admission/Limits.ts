/** Everything that requests hold on a node, and the limit for all callers together. */
import { getHeapStatistics } from "node:v8"
import { Pool } from "./Pool.ts"

const MiB = 1024 * 1024

export interface MemoryLimits {
  /** The maximum size of a value in bytes, as in the node's settings. Default: 1 MiB. */
  readonly maxValueBytes?: number | undefined
  /** The maximum size of the bodies of all requests in progress, in bytes. Default: 256 MiB. */
  readonly maxBodyBytes?: number | undefined
  /** The maximum size of all replies that clients have not read yet, in bytes. Default: 256 MiB. */
  readonly maxReplyBytes?: number | undefined
}

export type Pools = Readonly<ReturnType<typeof makePools>>
export type Resource = keyof Pools

export const maxPipelined = 16_384

/** A watch takes 1.8 KB. The node itself and V8's young generation need 128 MiB of the heap. */
const fitWatches = (heapBytes: number): number => Math.max(8192, (heapBytes - 128 * MiB) / 1800)

/** Bun has no heap limit, and reports a multiple of the memory that it has used so far. */
const readHeapLimit = (): number => "bun" in process.versions ? Infinity : getHeapStatistics().heap_size_limit

export const makePools = (
  { maxBodyBytes = 256 * MiB, maxReplyBytes = 256 * MiB, maxValueBytes = MiB }: MemoryLimits,
  heapBytes: number = readHeapLimit()
) => {
  let count = 0
  const pool = (what: string, limit: number, mode: Pool["mode"] = "shared", capacity?: number): Pool =>
    new Pool(count++, what, limit, mode, capacity)
  return {
    /** Calls on entries and keep-alives. They take little memory while they wait. */
    lightCalls: pool("calls in progress", 49_152),
    /** Calls that this node answers alone. They must work while the others wait for a leader. */
    localCalls: pool("calls in progress", 2048),
    otherCalls: pool("calls in progress", 2048),
    /** Requests that wait behind another one on their connection. */
    pipelined: pool("pipelined requests", maxPipelined),
    /** Waiters for locks count too. */
    watches: pool("watches and waiters", 200_000, "shared", fitWatches(heapBytes)),
    /** Further watches that a shared stream begins at once. Each takes a fiber, and six times a watch's memory. */
    beginnings: pool("watches that begin", 4096),
    /** Each holds a page in memory, and may keep a file. */
    lists: pool("streamed lists", 128),
    /** Each is a file as large as the store. Only admins take them. */
    backups: pool("backups in progress", 2, "firstCome"),
    /** Values that watches read before their stream has room for them. Each also becomes text. */
    readAhead: pool("values read ahead", Math.floor(maxReplyBytes / (2 * maxValueBytes))),
    bodyBytes: pool("bytes in request bodies", maxBodyBytes),
    replyBytes: pool("bytes in unread replies", maxReplyBytes, "elastic"),
    streamBytes: pool("unread bytes in streams", maxReplyBytes, "elastic")
  }
}

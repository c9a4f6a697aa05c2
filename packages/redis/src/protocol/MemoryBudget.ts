/** How much of the process's memory Redis may use beside its keys. */
import { maxLuaBytes, maxNameBytes, maxReplyBytes, MiB, type RequestLimits, requestLimits } from "./Limits.ts"

/** What a busy node takes without any keys. */
export const baseBytes: number = 200 * MiB

/** What a short argument takes on its way. */
export const bytesPerArgument = 128

/** All sizes are in bytes. */
export interface MemoryBudget {
  /** The input and output of all clients of a replica. */
  readonly clientBytes: number
  readonly request: RequestLimits
  /** The reply to one command. */
  readonly replyBytes: number
  /** What one command, transaction or script may add. */
  readonly changeBytes: number
  readonly luaBytes: number
  /** The subscriptions and watched keys of all clients. */
  readonly nameBytes: number
  /** The unconfirmed replies that are stored for all connections. */
  readonly storedReplyBytes: number
}

/** The limits in a large container, and without one. */
export const largestBudget: MemoryBudget = {
  clientBytes: 384 * MiB,
  request: requestLimits,
  replyBytes: maxReplyBytes,
  changeBytes: Infinity,
  luaBytes: maxLuaBytes,
  nameBytes: maxNameBytes,
  storedReplyBytes: 64 * MiB
}

/** The keys take up to half of what lies beyond the base, and the service needs some too. */
const spareShare = 0.35
/** A large container has more to spare: nine tenths of it, less this size for a node with the default limit. */
const fullNodeBytes = 800 * MiB
const leastSpareBytes = 32 * MiB

/** `containerBytes` is the memory limit of the process, or `Infinity`. */
export const budgetFor = (containerBytes: number): MemoryBudget => {
  const spare = Math.max(
    (containerBytes - baseBytes) * spareShare,
    0.9 * containerBytes - fullNodeBytes,
    leastSpareBytes
  )
  const part = (share: number, most: number): number => Math.min(Math.floor(spare * share / MiB) * MiB, most)
  const { clientBytes, luaBytes, nameBytes, replyBytes, request, storedReplyBytes } = largestBudget
  return {
    clientBytes: part(1 / 3, clientBytes),
    request: {
      arguments: part(1 / 8, request.bytes) / bytesPerArgument,
      argumentBytes: part(1 / 12, request.argumentBytes),
      bytes: part(1 / 8, request.bytes)
    },
    replyBytes: part(1 / 8, replyBytes),
    changeBytes: part(1 / 3, Infinity),
    luaBytes: part(1 / 3, luaBytes),
    nameBytes: part(1 / 4, nameBytes),
    storedReplyBytes: part(1 / 8, storedReplyBytes)
  }
}

/** Changes and replies lie on the heap of the commands' thread, which `--max-old-space-size` can make small. */
export const fitToHeap = (budget: MemoryBudget, heapBytes: number): MemoryBudget => ({
  ...budget,
  changeBytes: Math.min(budget.changeBytes, Math.ceil(heapBytes / 6 / MiB) * MiB),
  replyBytes: Math.min(budget.replyBytes, Math.ceil(heapBytes / 4 / MiB + 1) * MiB)
})

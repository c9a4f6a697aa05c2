/**
 * Keeps a lock's further waiters in this process once many in a row have given up. Entering and leaving take two
 * writes. If those overload the nodes, the head of the queue consists of waiters that have given up, and nobody holds.
 * Callers that retry would keep that state alive.
 *
 * Invariants:
 *
 * - The waiters of one store handle enter the queue in the order of their calls.
 * - Holding back begins only while writes are slow and timeouts are frequent, since waiters of other processes pass
 *   those that stay here. It ends when a waiter leaves after the timeouts have become rare.
 */
import { Latch } from "effect"

/** After so many timeouts without a grant, only a few waiters are in the store at a time. */
const maxTimeouts = 32
const minInStore = 2
/** Timeouts are frequent while `maxTimeouts` of them come within this time. */
const frequentMs = 10_000
/** Each faster entry makes room for one more waiter in the store, and each slower one halves that extra room. */
const slowEntryMs = 30

interface Line {
  /** The waiters that have entered the store's queue, or may do so. */
  inStore: number
  extraRoom: number
  isSlow: boolean
  timeoutsSinceGrant: number
  /** The times of the latest timeouts. */
  readonly timeouts: Array<number>
  readonly held: Set<LocalPlace>
}

export interface LocalPlace {
  readonly line: Line
  readonly permits: number
  /** Opens when the waiter may enter. Null if it may at once. */
  readonly ready: Latch.Latch | null
}

const isFull = ({ extraRoom, inStore, timeouts }: Line, permits: number, now: number): boolean =>
  now - timeouts[0]! < frequentMs && inStore >= Math.max(minInStore, permits) + extraRoom

export class LocalWaiters {
  readonly #lines = new Map<string, Line>()

  join(prefix: string, permits: number, now: number): LocalPlace {
    const line = this.#lines.get(prefix) ??
      { inStore: 0, extraRoom: 0, isSlow: false, timeoutsSinceGrant: 0, timeouts: [], held: new Set() }
    this.#lines.set(prefix, line)
    const hasCollapsed = line.isSlow && line.timeoutsSinceGrant >= maxTimeouts
    const isHeld = line.held.size > 0 || (hasCollapsed && isFull(line, permits, now))
    const place = { line, permits, ready: isHeld ? Latch.makeUnsafe() : null }
    if (isHeld) line.held.add(place)
    else line.inStore++
    return place
  }

  /** Entering the queue has taken so long. */
  noteEntry(prefix: string, ms: number): void {
    const line = this.#lines.get(prefix)
    if (line === undefined) return
    line.isSlow = ms >= slowEntryMs
    line.extraRoom = line.held.size === 0 ? 0 : line.isSlow ? line.extraRoom >> 1 : line.extraRoom + 1
  }

  leave(prefix: string, place: LocalPlace, end: "granted" | "timeout" | "other", now: number): void {
    const { line } = place
    if (!line.held.delete(place)) {
      line.inStore--
      // Its two writes were in vain, and have delayed the holders' releases.
      if (end === "timeout") line.extraRoom >>= 1
    }
    if (end !== "other") line.timeoutsSinceGrant = end === "granted" ? 0 : line.timeoutsSinceGrant + 1
    if (end === "timeout" && line.timeouts.push(now) > maxTimeouts) line.timeouts.shift()
    if (line.inStore + line.held.size === 0) this.#lines.delete(prefix)
    for (const next of line.held) {
      if (isFull(line, next.permits, now)) break
      line.held.delete(next)
      line.inStore++
      next.ready!.openUnsafe()
    }
  }
}

/**
 * Keeps a lock's further waiters in this process once many in a row have given up. Entering and leaving take two
 * writes. If those overload the nodes, the head of the queue consists of waiters that have given up, and nobody holds.
 *
 * Invariant: the waiters of one store handle enter the queue in the order of their calls.
 */
import { Latch } from "effect"

/** After so many timeouts without a grant, only a few waiters are in the store at a time. */
const maxTimeouts = 32
const minInStore = 2

interface Line {
  /** The waiters that have entered the store's queue, or may do so. */
  inStore: number
  timeouts: number
  readonly held: Set<LocalPlace>
}

export interface LocalPlace {
  readonly line: Line
  readonly maxInStore: number
  /** Opens when the waiter may enter. Null if it may at once. */
  readonly ready: Latch.Latch | null
}

export class LocalWaiters {
  readonly #lines = new Map<string, Line>()

  join(prefix: string, permits: number): LocalPlace {
    const line = this.#lines.get(prefix) ?? { inStore: 0, timeouts: 0, held: new Set() }
    this.#lines.set(prefix, line)
    const maxInStore = Math.max(minInStore, permits)
    const isHeld = line.held.size > 0 || (line.timeouts >= maxTimeouts && line.inStore >= maxInStore)
    const place = { line, maxInStore, ready: isHeld ? Latch.makeUnsafe() : null }
    if (isHeld) line.held.add(place)
    else line.inStore++
    return place
  }

  leave(prefix: string, place: LocalPlace, end: "granted" | "timeout" | "other"): void {
    const { line } = place
    if (!line.held.delete(place)) line.inStore--
    if (end !== "other") line.timeouts = end === "granted" ? 0 : line.timeouts + 1
    if (line.inStore + line.held.size === 0) this.#lines.delete(prefix)
    for (const next of line.held) {
      if (line.inStore >= next.maxInStore) break
      line.held.delete(next)
      line.inStore++
      next.ready!.openUnsafe()
    }
  }
}

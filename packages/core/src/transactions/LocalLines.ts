/**
 * Queues the transactions of one store handle that read and write the same keys. Of those that ran side by side, only
 * one could commit, so n of them would need n²/2 runs. Each enters all its lines at once, so none can deadlock.
 */
import { Latch } from "effect"

export interface Place {
  readonly keys: ReadonlyArray<string>
  /** Opens when it is the first in all its lines. Null if it was that from the start. */
  readonly ready: Latch.Latch | null
}

export class LocalLines {
  private readonly lines = new Map<string, Set<Place>>()

  enter(keys: ReadonlyArray<string>): Place {
    const place = { keys, ready: keys.some((key) => this.lines.has(key)) ? Latch.makeUnsafe() : null }
    for (const key of keys) this.lines.set(key, (this.lines.get(key) ?? new Set<Place>()).add(place))
    return place
  }

  /** It may be called more than once. */
  leave(place: Place): void {
    for (const key of place.keys) this.lines.get(key)?.delete(place)
    for (const key of place.keys) {
      const next = this.findFirst(key)
      if (next === undefined) this.lines.delete(key)
      else if (next.keys.every((one) => this.findFirst(one) === next)) next.ready?.openUnsafe()
    }
  }

  private findFirst(key: string): Place | undefined {
    return this.lines.get(key)?.values().next().value
  }
}

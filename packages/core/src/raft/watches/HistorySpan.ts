/**
 * An index of the keys in a stretch of the history. With it, a watch finds its events without reading the others.
 *
 * The keys are sorted when a second watch comes. Each key then has a rank, and a range of keys is a range of ranks.
 */
import { compareKeys, type Key } from "../../domain/Entry.ts"
import type { HistoryPlace } from "../../domain/HistoryEvent.ts"
import { partition } from "../../ports/SortedKeys.ts"
import { comparePlaces, type SharedEvent } from "./SharedEvent.ts"
import type { Watch } from "./Watches.ts"

/** The events from `start` to before `next`: as many as the store reads at once. */
export interface Part {
  readonly start: HistoryPlace
  readonly next: HistoryPlace
  readonly keys: ReadonlyArray<Key>
  /** The ranks of `keys`; once it has events, the rank of each event. */
  ranks: ReadonlyArray<number>
  /** Null until they are read for all watches. */
  events: ReadonlyArray<SharedEvent> | null
}

export class HistorySpan {
  readonly start: HistoryPlace
  readonly next: HistoryPlace
  readonly keyCount: number
  /** The memory of its events. */
  bytes = 0
  /** Milliseconds, monotonic. */
  usedAt = 0
  private readonly parts: ReadonlyArray<Part>
  /** The only watch that has read here; null once there are several. */
  private reader: Watch | null
  private sorted: ReadonlyArray<Key> = []
  private ranks: ReadonlyMap<Key, number> = new Map()
  /** The ranks of the selected range: from `low` to below `high`. */
  private low = 0
  private high = 0

  /** `parts` follow each other without gaps. There is at least one. */
  constructor(parts: ReadonlyArray<Part>, reader: Watch) {
    this.parts = parts
    this.reader = reader
    this.start = parts[0]!.start
    this.next = parts.at(-1)!.next
    this.keyCount = parts.reduce((sum, { keys }) => sum + keys.length, 0)
  }

  get isShared(): boolean {
    return this.reader === null
  }

  /** Selects the range of a watch. Returns the first part that has one of its keys and ends after `place`. */
  select(watch: Watch, place: HistoryPlace): Part | undefined {
    const isAhead = ({ next }: Part): boolean => comparePlaces(place, next) < 0
    if (watch === this.reader) return this.parts.find((part) => isAhead(part) && part.keys.some(watch.wanted))
    if (this.reader !== null) this.sort()
    const { sorted } = this
    const { from, to } = watch.interval
    this.low = partition(sorted, (key) => compareKeys(key, from) < 0)
    this.high = to === null ? sorted.length : partition(sorted, (key) => compareKeys(key, to) < 0)
    if (this.low === this.high) return undefined
    return this.parts.find((part) => isAhead(part) && this.findSelected(part, 0) < part.ranks.length)
  }

  /** The first index from `from` on whose rank is in the selected range, or the number of ranks. */
  findSelected({ ranks }: Part, from: number): number {
    const { high, low } = this
    let index = from
    while (index < ranks.length && (ranks[index]! < low || ranks[index]! >= high)) index++
    return index
  }

  /** Keeps all events of a part. */
  fill(part: Part, events: ReadonlyArray<SharedEvent>): void {
    part.events = events
    part.ranks = events.map(({ event }) => this.ranks.get(event.key)!)
  }

  private sort(): void {
    this.reader = null
    this.sorted = [...new Set(this.parts.flatMap(({ keys }) => keys))].sort(compareKeys)
    const ranks = this.ranks = new Map(this.sorted.map((key, rank) => [key, rank]))
    for (const part of this.parts) part.ranks = part.keys.map((key) => ranks.get(key)!)
  }
}

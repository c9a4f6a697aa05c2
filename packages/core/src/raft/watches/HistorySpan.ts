/**
 * An index of the keys in a stretch of the history. With it, a watch finds its events without reading the others.
 *
 * The keys are sorted when a second watch comes. Each key then has a rank, and a range of keys is a range of ranks.
 */
import { compareKeys, type Key } from "../../domain/Entry.ts"
import type { HistoryPlace } from "../../domain/HistoryEvent.ts"
import { partition } from "../../domain/order/Partition.ts"
import { comparePlaces, type SharedEvent } from "./SharedEvent.ts"
import type { Watch } from "./Watches.ts"

/** The events from `start` to before `next`: as many as the store reads at once. */
export interface Part {
  readonly start: HistoryPlace
  readonly next: HistoryPlace
  readonly keys: ReadonlyArray<Key>
  /** Null until they are read for all watches. */
  kept: KeptEvents | null
}

export interface KeptEvents {
  readonly events: ReadonlyArray<SharedEvent>
  /** The rank of each event's key. */
  readonly ranks: Int32Array
}

/** A set of parts is the bits of a small integer. */
export const maxParts = 30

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
  /** By rank: the parts that have the key. */
  private partsByRank = new Int32Array(0)
  /** The selected watch, its ranks from `low` to below `high`, and the parts that have them. */
  private selected: Watch | null = null
  private low = 0
  private high = 0
  private selectedParts = 0

  /** `parts` follow each other without gaps. There are 1 to `maxParts`. */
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
    const { parts } = this
    const isAlone = watch === this.reader
    if (!isAlone && watch !== this.selected) this.rank(watch)
    for (let i = 0; i < parts.length; i++) {
      if (!isAlone && (this.selectedParts >> i & 1) === 0) continue
      const part = parts[i]!
      if (comparePlaces(place, part.next) < 0 && (!isAlone || part.keys.some(watch.wanted))) return part
    }
    return undefined
  }

  /** The first index from `from` on whose rank is in the selected range, or the number of ranks. */
  findSelected({ ranks }: KeptEvents, from: number): number {
    const { high, low } = this
    let index = from
    while (index < ranks.length && (ranks[index]! < low || ranks[index]! >= high)) index++
    return index
  }

  /** Keeps all events of a part. */
  fill(part: Part, events: ReadonlyArray<SharedEvent>): void {
    part.kept = { events, ranks: new Int32Array(events.map(({ event }) => this.ranks.get(event.key)!)) }
  }

  private rank(watch: Watch): void {
    if (this.reader !== null) this.sort()
    const { partsByRank, sorted } = this
    const { from, to } = watch.interval
    this.selected = watch
    this.low = partition(sorted, (key) => compareKeys(key, from) < 0)
    this.high = to === null ? sorted.length : partition(sorted, (key) => compareKeys(key, to) < 0)
    this.selectedParts = 0
    for (let rank = this.low; rank < this.high; rank++) this.selectedParts |= partsByRank[rank]!
  }

  private sort(): void {
    this.reader = null
    this.sorted = [...new Set(this.parts.flatMap(({ keys }) => keys))].sort(compareKeys)
    this.ranks = new Map(this.sorted.map((key, rank) => [key, rank]))
    this.partsByRank = new Int32Array(this.sorted.length)
    for (const [i, { keys }] of this.parts.entries()) {
      for (const key of keys) this.partsByRank[this.ranks.get(key)!]! |= 1 << i
    }
  }
}

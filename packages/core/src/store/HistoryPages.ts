/**
 * Reads the history in order: first the events that the store has, then those of the overlay's layers.
 *
 * A store without `eventsUnsafe` finds only the first event of a revision. So a revision with more of
 * them can be read only until a checkpoint has it.
 */
import type { Key } from "../domain/Entry.ts"
import type { EventPage, HistoryPlace } from "../domain/HistoryEvent.ts"
import type { Revision } from "../domain/Position.ts"
import type { StateStore } from "../ports/StateStore.ts"
import type { StoreCounters } from "./commands/KeyValue.ts"
import { historyBytesAt } from "./keys/HistoryLimits.ts"
import type { Overlay } from "./keys/Overlay.ts"
import { eventWork, rowWork } from "./keys/Work.ts"

type Wanted = (key: Key) => boolean

const noEvents: EventPage = { events: [], next: null }

/** The work of passing an event that is in memory. */
const passWork = rowWork / 8

export class HistoryPages {
  private readonly overlay: Overlay
  private readonly store: Pick<StateStore["Service"], "eventAtUnsafe" | "eventsUnsafe" | "past">
  private readonly counters: StoreCounters
  /** The newest layer, and the compact revision before its first change. */
  private noted: { readonly layer: object | undefined; readonly compactRevision: Revision } | null = null

  constructor(overlay: Overlay, store: HistoryPages["store"], counters: StoreCounters) {
    this.overlay = overlay
    this.store = store
    this.counters = counters
  }

  /** The node has all events above this revision. Compacted ones stay until the next checkpoint begins. */
  get keptAbove(): Revision {
    const { counters, noted, overlay } = this
    return (noted !== null && noted.layer === overlay.unfrozenEvents ? noted : counters).compactRevision
  }

  /** The same for reads of the past: the lowest revision that the node has, if it keeps the past. */
  get keptFrom(): Revision {
    return Math.max(this.keptAbove, this.store.past?.since() ?? Infinity) as Revision
  }

  /** Call it before entries are applied. Otherwise their compactions count as carried out at once. */
  noteKept(): void {
    const layer = this.overlay.unfrozenEvents
    if (this.noted?.layer !== layer) this.noted = { layer, compactRevision: this.counters.compactRevision }
  }

  /**
   * The wanted events among those from a place on, which is above `keptAbove`; it looks at `most` at most. A number is
   * a revision of which the store of this node has only the first event.
   */
  page(place: HistoryPlace, most: number, wanted: Wanted): EventPage | Revision {
    const { events } = this.overlay
    if (this.isStored(place.revision)) {
      const page = this.stored(place, most, wanted)
      if (typeof page === "number" || page.next !== null) return page
    }
    this.overlay.work += rowWork
    const look = (key: Key): boolean => {
      this.overlay.work += passWork
      return wanted(key)
    }
    for (const layer of events) {
      const page = layer.page(place, most, look)
      if (page.next === null) continue
      for (const { entry } of page.events) this.overlay.work += entry?.value.length ?? 0
      return page
    }
    return noEvents
  }

  /** True if the events of a revision are in no layer. */
  isStored(revision: Revision): boolean {
    const { firstRevision } = this.overlay
    return firstRevision === undefined || revision < firstRevision
  }

  /** Counts the work on events that a reader has kept. */
  addWork(work: number): void {
    this.overlay.work += work
  }

  /** Calls `visit` for each event after a revision. Returns false if some of them are no longer in the layers. */
  visitAfter(revision: Revision, visit: (key: Key, revision: Revision) => void): boolean {
    const { firstRevision } = this.overlay
    if (firstRevision === undefined || firstRevision > revision + 1) return false
    for (const layer of this.overlay.events) layer.visitFrom((revision + 1) as Revision, visit)
    return true
  }

  /** A page of the store. While a checkpoint ends, it may already have events that are still in a layer. */
  private stored(place: HistoryPlace, most: number, wanted: Wanted): EventPage | Revision {
    const { overlay, store } = this
    overlay.work += eventWork
    const page = store.eventsUnsafe === undefined ? this.step(place, wanted) : store.eventsUnsafe(place, most, wanted)
    if (typeof page === "number") return page
    for (const event of page.events) overlay.work += rowWork + (event.entry?.value.length ?? 0)
    return page
  }

  /** A page of one revision, which must have only one event. */
  private step({ position, revision }: HistoryPlace, wanted: Wanted): EventPage | Revision {
    const event = this.store.eventAtUnsafe(revision)
    if (event === undefined) return noEvents
    const eventAt = (at: Revision) => this.overlay.eventAt(at)
    if (event.historyBytes !== historyBytesAt(eventAt, this.counters.historyBytes, event.revision)) {
      return event.revision
    }
    const isNew = event.revision > revision || position === 0
    return {
      events: isNew && wanted(event.key) ? [event] : [],
      next: { revision: (event.revision + 1) as Revision, position: 0 }
    }
  }
}

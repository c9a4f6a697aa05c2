/** Pages of a history that is in memory. */
import type { Key } from "../domain/Entry.ts"
import { type EventPage, type HistoryEvent, placeAfter } from "../domain/HistoryEvent.ts"
import type { HistoryEvents } from "./StateStore.ts"

export const noEvents: EventPage = { events: [], next: null }

/** The wanted ones among `most` events from the one at `first` on. */
export const pageOf = (
  events: HistoryEvents,
  first: number,
  most: number,
  wanted: (key: Key) => boolean
): EventPage => {
  const end = Math.min(events.length, first + most)
  if (first >= end) return noEvents
  const found: Array<HistoryEvent> = []
  for (let i = first; i < end; i++) {
    const event = events.at(i)!
    if (wanted(event.key)) found.push(event)
  }
  return { events: found, next: placeAfter(events.at(end - 1)!, events.at(end)?.revision) }
}

/** Compares the messages of a watch with the committed log (I41). */
import type { Entry, ReplacedEntry, WatchEvent, WatchMessage } from "@distkv/core"
import { type AppliedHistory, textOf } from "../invariants/state/AppliedHistory.ts"
import type { ClientParts } from "./SimClient.ts"
import { byBytes, type StoredEntry } from "./StoredEntries.ts"
import type { StoreMoments } from "./StoreMoments.ts"
import type { WatchPlace } from "./WatchPlaces.ts"

const shownEntry = (key: string, entry: StoredEntry | Entry | ReplacedEntry | null | undefined): string => {
  if (entry === null || entry === undefined) return `${key} absent`
  const { createRevision, modRevision, value, version } = entry
  const text = value === null ? "?" : typeof value === "string" ? value : textOf(value)
  return `${key}=${text} [c${createRevision} m${modRevision} v${version}]`
}

const keyOf = (event: WatchEvent): string => event._tag === "Put" ? event.entry.key : event.key

const shownEvent = (event: WatchEvent): string => {
  const now = shownEntry(keyOf(event), event._tag === "Put" ? event.entry : null)
  return event.previous === undefined ? now : `${now} after ${shownEntry(keyOf(event), event.previous)}`
}

/** The changes of a revision below a prefix, as text. */
export const changesAt = (
  { moments }: StoreMoments,
  revision: number,
  { prefix, previous }: Pick<WatchPlace, "prefix" | "previous">
): ReadonlyArray<string> => {
  const [before, moment] = [moments[revision - 1]?.entries, moments[revision]]
  return (moment?.changed ?? []).filter((key) => key.startsWith(prefix)).map((key) => {
    const now = shownEntry(key, moment?.entries.get(key))
    return previous ? `${now} after ${shownEntry(key, before?.get(key))}` : now
  })
}

/** Compares the messages of one stream with the log. */
export class WatchCheck {
  private readonly parts: ClientParts
  private readonly applied: AppliedHistory
  private readonly place: WatchPlace
  private present: Array<string> = []

  constructor(parts: ClientParts, applied: AppliedHistory, place: WatchPlace) {
    this.parts = parts
    this.applied = applied
    this.place = place
  }

  take(message: WatchMessage): void {
    const { history: { watches } } = this.parts
    const { place } = this
    const { _tag, revision } = message
    this.parts.host.world.timeline.mix(revision)
    const model = watches.modelOf(this.applied)
    if (revision >= model.moments.length) this.violate(`a message of revision ${revision}, which does not exist`)
    if (_tag === "Present") {
      for (const entry of message.entries) this.present.push(shownEntry(entry.key, entry))
    } else if (_tag === "Started") {
      if (place.next === null && this.present.length > 0) this.checkPresent(model, revision)
      place.next ??= revision + 1
    } else {
      this.checkNoneBefore(model, _tag === "Changes" ? revision : revision + 1)
      watches.happened(_tag === "Changes" ? "change watched" : "progress watched")
      if (_tag === "Changes") this.checkEvents(model, revision, message.events)
      place.next = Math.max(place.next ?? 0, revision + 1)
    }
  }

  private checkPresent(model: StoreMoments, revision: number): void {
    const { prefix } = this.place
    const expected = [...model.moments[revision]?.entries ?? []]
      .filter(([key]) => key.startsWith(prefix))
      .sort(([a], [b]) => byBytes(a, b))
      .map(([key, entry]) => shownEntry(key, entry))
    this.parts.history.watches.happened("watch begun with entries")
    this.compare(`begins at ${revision} with`, this.present, expected)
  }

  /** Everything below `revision` was delivered. */
  private checkNoneBefore(model: StoreMoments, revision: number): void {
    for (let at = this.place.next ?? revision; at < revision; at++) {
      const [missing] = changesAt(model, at, this.place)
      if (missing !== undefined) return this.violate(`gets ${revision}, but not before it, at ${at}: ${missing}`)
    }
  }

  private checkEvents(model: StoreMoments, revision: number, events: ReadonlyArray<WatchEvent>): void {
    const { next, previous } = this.place
    if (next !== null && revision < next) this.violate(`gets revision ${revision}, although ${next} is next`)
    this.compare(`gets at ${revision}`, events.map(shownEvent), changesAt(model, revision, this.place))
    if (previous && events.some((event) => event.previous)) {
      this.parts.history.watches.happened("replaced entry watched")
    }
  }

  private compare(what: string, found: ReadonlyArray<string>, expected: ReadonlyArray<string>): void {
    if (found.join("; ") !== expected.join("; ")) {
      this.violate(`${what} ${found.join("; ") || "nothing"}, but the log has ${expected.join("; ") || "nothing"}`)
    }
  }

  violate(what: string): void {
    this.parts.host.world.violate("I41", `a watch of ${this.place.prefix}* on ${this.parts.node} ${what}`)
  }
}

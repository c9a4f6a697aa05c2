/**
 * Lets the observers of an election share the values of its candidates. Each observer keeps the whole queue, and a
 * watch gives each its own copy of every value. Thousands of observers of one large value would take gigabytes.
 */
import type { Entry, WatchMessage } from "@distkv/core"

/** Smaller values take less memory than the place in the map. */
const leastBytes = 256

export class SharedValues {
  /** By revision and key. A value is dropped when no observer has it any more. */
  readonly #values = new Map<string, WeakRef<Uint8Array>>()
  readonly #registry = new FinalizationRegistry<string>((id) => {
    if (this.#values.get(id)?.deref() === undefined) this.#values.delete(id)
  })

  /** The same message with shared values, which must not be changed. */
  readonly share = (message: WatchMessage): WatchMessage => {
    if (message._tag === "Present") return { ...message, entries: message.entries.map((entry) => this.#share(entry)) }
    if (message._tag !== "Changes") return message
    const events = message.events.map((event) =>
      event._tag === "Put" ? { ...event, entry: this.#share(event.entry) } : event
    )
    return { ...message, events }
  }

  #share(entry: Entry): Entry {
    if (entry.value.length < leastBytes) return entry
    const id = `${entry.modRevision} ${entry.key}`
    const value = this.#values.get(id)?.deref()
    if (value !== undefined) return { ...entry, value }
    this.#values.set(id, new WeakRef(entry.value))
    this.#registry.register(entry.value, id)
    return entry
  }
}

/** An event of the history as watches share it, and the forms in which they deliver it. */
import type { ReplacedEntry, WatchEvent } from "../../DistKvWatch.ts"
import type { Entry } from "../../domain/Entry.ts"
import type { HistoryEvent, HistoryPlace } from "../../domain/HistoryEvent.ts"
import { withTtl } from "../../domain/Lease.ts"
import type { HistorySpan } from "./HistorySpan.ts"

/** Negative if `a` is earlier. */
export const comparePlaces = (a: HistoryPlace, b: HistoryPlace): number =>
  a.revision - b.revision || a.position - b.position

/** The memory of an event beside its key and value, in bytes. */
const overheadBytes = 400

export const weigh = ({ key, value }: { readonly key: string; readonly value?: Uint8Array }): number =>
  overheadBytes + key.length + (value?.length ?? 0)

export class SharedEvent {
  readonly event: HistoryEvent
  /** The span that keeps it; null if it is kept only while watches are being served. */
  readonly span: HistorySpan | null
  /** The entry that it replaced, once a watch has found it. */
  replaced: Entry | null = null
  private plain: WatchEvent | null = null
  private withPrevious: WatchEvent | null = null

  constructor(event: HistoryEvent, span: HistorySpan | null) {
    this.event = event
    this.span = span
  }

  /** The event with the node's own values. All callers get the same object, so that a server can encode it once. */
  share(previous: ReplacedEntry | null | undefined): WatchEvent {
    const { event } = this
    if (previous === undefined) return this.plain ??= toWatchEvent(event, event.entry, previous)
    return previous === this.replaced
      ? this.withPrevious ??= toWatchEvent(event, event.entry, previous)
      : toWatchEvent(event, event.entry, previous)
  }

  /** The event with values that belong to the consumer, who may write to them. */
  copy(previous: ReplacedEntry | null | undefined): WatchEvent {
    const { entry } = this.event
    return toWatchEvent(
      this.event,
      entry && { ...entry, value: new Uint8Array(entry.value) },
      previous && { ...previous, value: previous.value && new Uint8Array(previous.value) }
    )
  }

  /** The entry that it replaced, without the value. */
  describeReplaced(): ReplacedEntry {
    const { key, previous } = this.event
    const { createRevision, leaseId, modRevision, ttl, version } = previous!
    return withTtl<ReplacedEntry>({ key, value: null, createRevision, modRevision, version, leaseId }, ttl)
  }
}

const toWatchEvent = (
  { expired, key }: HistoryEvent,
  entry: Entry | null,
  previous: ReplacedEntry | null | undefined
): WatchEvent => {
  if (entry !== null) return previous === undefined ? { _tag: "Put", entry } : { _tag: "Put", entry, previous }
  const _tag = expired === true ? "Expire" : "Delete"
  return previous === undefined ? { _tag, key } : { _tag, key, previous }
}

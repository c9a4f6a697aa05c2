/** The options and messages of `watch`. */
import type { Abortable, Duration, Entry, EntryInfo, KeyRange } from "./Keys.ts"

/** Selects the keys to watch by exactly one of: `key`, `prefix`, `from` and/or `to`, `all`. */
export interface WatchRange extends KeyRange {
  readonly key?: string | undefined
}

/** The options of `watch`. */
export interface WatchOptions extends Abortable {
  /** Deliver the changes from this revision on. Default: those after the first message, `Started`. */
  readonly sinceRevision?: number | undefined
  /** Deliver the present entries first. Not together with `sinceRevision`. */
  readonly initial?: boolean | undefined
  /** Add to each event the entry that it replaced or deleted. */
  readonly previous?: boolean | undefined
  /** After this time without a message, send `Progress`. */
  readonly progress?: Duration | undefined
}

/** An entry before a change. The value is null beyond 16 MiB in one revision; a read with `atRevision` returns it. */
export type ReplacedEntry = Entry | EntryInfo & { readonly value: null }

/** A change of one key: it was set, deleted, or deleted because its time was over. */
export type WatchEvent =
  & (
    | { readonly type: "Put"; readonly key: string; readonly entry: Entry }
    | { readonly type: "Delete" | "Expire"; readonly key: string }
  )
  & {
    /** Only with the option `previous`; null if the key did not exist. */
    readonly previous?: ReplacedEntry | null
  }

/** A message of a watch. */
export type WatchMessage =
  /** With the option `initial`: the next entries, in key order. All of these messages have the same revision. */
  | { readonly type: "Present"; readonly revision: number; readonly entries: ReadonlyArray<Entry> }
  /** The watch has begun. Every change after this revision follows. */
  | { readonly type: "Started"; readonly revision: number }
  /** All changes of the range at one revision, in order. */
  | { readonly type: "Changes"; readonly revision: number; readonly events: ReadonlyArray<WatchEvent> }
  /** Everything up to this revision was delivered. */
  | { readonly type: "Progress"; readonly revision: number }

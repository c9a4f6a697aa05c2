/** The options and messages of `DistKv.watch`. */
import type { Entry, Key } from "./domain/Entry.ts"
import type { DurationInput } from "./domain/Milliseconds.ts"
import type { Revision } from "./domain/Position.ts"

/** Selects the keys to watch by exactly one of: `key`, `prefix`, `from` and/or `to`, `all`. */
export interface WatchRange {
  readonly key?: string | undefined
  readonly prefix?: string | undefined
  /** Inclusive. */
  readonly from?: string | undefined
  /** Exclusive. */
  readonly to?: string | undefined
  readonly all?: true | undefined
}

/** The options of `watch`. */
export interface WatchOptions {
  /** Deliver the changes from this revision on, which may be in the past or in the future. Default: all new ones. */
  readonly sinceRevision?: number | undefined
  /** Deliver the present entries first. Not together with `sinceRevision`. */
  readonly initial?: boolean | undefined
  /** Add to each event the entry that it replaced or deleted. */
  readonly previous?: boolean | undefined
  /** After this time without a message, send `Progress`. */
  readonly progress?: DurationInput | undefined
}

/** An entry before a change. The value is null beyond 16 MiB in one revision; a read with `atRevision` returns it. */
export interface ReplacedEntry extends Omit<Entry, "value"> {
  readonly value: Uint8Array | null
}

/** With the option `previous`: the entry before the change, or null if there was none. */
interface Replaced {
  readonly previous?: ReplacedEntry | null
}

/** A change of one key: it was set, deleted, or deleted because its time was over. */
export type WatchEvent =
  | { readonly _tag: "Put"; readonly entry: Entry } & Replaced
  | { readonly _tag: "Delete"; readonly key: Key } & Replaced
  | { readonly _tag: "Expire"; readonly key: Key } & Replaced

/** All changes of the range at one revision, in order. */
export interface Changes {
  readonly _tag: "Changes"
  readonly revision: Revision
  readonly events: ReadonlyArray<WatchEvent>
}

/** An element of the stream of `watch`. */
export type WatchMessage =
  /** With the option `initial`: the next entries, in key order. All of these messages have the same revision. */
  | { readonly _tag: "Present"; readonly revision: Revision; readonly entries: ReadonlyArray<Entry> }
  /**
   * The watch has begun at this revision of the store. Every later change follows, and with `sinceRevision` those from
   * there on.
   */
  | { readonly _tag: "Started"; readonly revision: Revision }
  | Changes
  /**
   * Everything up to this revision was delivered. It is at most the node's revision, and so may be below
   * `sinceRevision`. Only sent while the node is in contact with a leader.
   */
  | { readonly _tag: "Progress"; readonly revision: Revision }

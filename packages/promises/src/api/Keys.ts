/** The options and results of the calls that read and write keys. */

/** A number of milliseconds, or a text such as `"500ms"`, `"30s"`, `"5m"`, `"1h"` or `"7d"`. */
export type Duration = number | `${number}${"ms" | "s" | "m" | "h" | "d"}`

/** A value to store. A string is stored as UTF-8. */
export type Value = Uint8Array | string

/** A key with its metadata. */
export interface EntryInfo {
  readonly key: string
  /** The store's revision at which the key was created. */
  readonly createRevision: number
  /** The store's revision at which the key was last set. */
  readonly modRevision: number
  /** 1 on creation, and 1 more with each change. */
  readonly version: number
  /** The lease that the key is attached to. */
  readonly leaseId: number | null
  /** The time to live that was set, in milliseconds. */
  readonly ttl?: number
  /** The rest of that time when the entry was read. */
  readonly expiresInMs?: number
}

/** Stored bytes. */
export interface Content {
  readonly value: Uint8Array
  /** The value as UTF-8. */
  text(): string
  /** The value, parsed as JSON. Throws a `SyntaxError` if it is not JSON. To check its type too, use a collection. */
  json(): unknown
}

/** A key that exists, with its value. */
export interface Entry extends EntryInfo, Content {}

/**
 * How fresh the result of a read must be.
 *
 * - `linearizable`: it includes every write that was acknowledged before the read began.
 * - `lease`: the same, but without contacting other nodes if the leader holds a lease (see `clockDrift`).
 * - `stale`: the node's current state, returned immediately.
 */
export type Consistency = "linearizable" | "lease" | "stale"

/** The option that every call has. */
export interface Abortable {
  /** Ends the call with the error `Aborted`. A write may still take effect: see the error's `applied`. */
  readonly signal?: AbortSignal | undefined
}

/** The options of every call that has a deadline. */
export interface CallOptions extends Abortable {
  /** The deadline of the whole call. Default: 5 s; maximum: 60 s. */
  readonly timeout?: Duration | undefined
}

/** The options of all reads. */
export interface ReadOptions extends CallOptions {
  /** Default: `linearizable`. */
  readonly consistency?: Consistency | undefined
  /** Wait until the node's state has at least this revision. */
  readonly minRevision?: number | undefined
  /** Read the store as it was at this revision. Fails with `Compacted` if that history is gone. */
  readonly atRevision?: number | undefined
}

/** Information about a read. */
export interface ReadInfo {
  /** The store's revision at which the data was read. */
  readonly revision: number
  /** The consistency with which the read was served. */
  readonly consistency: Consistency
}

/** The result of `get`. */
export interface ReadEntry extends Entry, ReadInfo {}

/** The result of `getMany`: null for each key that does not exist. */
export interface ManyResult extends ReadInfo {
  readonly entries: ReadonlyArray<Entry | null>
}

/** Identifies a write, so that it takes effect only once even if it is sent several times. */
export interface IdempotencyKey {
  /** The session, as returned by `openSession`. */
  readonly session: string
  /** The number of this write, from 1. A session remembers its last 1,024 numbers. */
  readonly sequence: number | string
}

/** The options of every write. */
export interface WriteOptions extends CallOptions {
  /** If the write is sent again with the same key, it is not executed again, and returns the first result. */
  readonly idempotencyKey?: IdempotencyKey | undefined
}

/** The final outcome of a write in a session. */
export type WriteOutcome =
  | {
    readonly type: "Applied"
    readonly revision: number
    readonly created?: boolean | undefined
    readonly deleted?: number | undefined
    readonly session?: string | undefined
    readonly succeeded?: boolean | undefined
  }
  /** It was executed, but changed nothing. */
  | {
    readonly type: "Refused"
    readonly revision: number
    readonly reason: "CompareFailed" | "TooManyEntries" | "LeaseNotFound"
  }
  /** It was not executed and never will be. */
  | { readonly type: "NotApplied"; readonly revision: number }

/** When a key is deleted by itself. Give at most one of these; a set without any of them keeps the key for ever. */
export interface AttachOptions {
  /** Delete the key after this time, up to ten years. */
  readonly ttl?: Duration | undefined
  /** Delete the key when the lease with this id ends. */
  readonly lease?: number | undefined
  /** Keep the key's lease, or the rest of its time to live. The key must exist. */
  readonly keepLease?: boolean | undefined
}

/** The options of `set`. */
export interface SetOptions extends WriteOptions, AttachOptions {
  /** Set the key only if this is its `modRevision`, else fail with `CompareFailed`. 0: the key must not exist. */
  readonly ifRevision?: number
  /** Return the entry that was replaced. */
  readonly previous?: boolean | undefined
  /** Keep the present value, and change only the lease or time to live. The value of the call must be empty. */
  readonly keepValue?: boolean | undefined
}

/** The result of `set`. */
export interface SetResult {
  readonly revision: number
  /** True if the key did not exist. */
  readonly created: boolean
  /** Only with the option `previous`. */
  readonly previous?: Entry | null | undefined
}

/** The options of `delete`. */
export interface DeleteOptions extends WriteOptions {
  /** Delete the key only if this is its `modRevision`, else fail with `CompareFailed`. */
  readonly ifRevision?: number
  /** Return the entry that was deleted. */
  readonly previous?: boolean | undefined
}

/** The result of `delete`. */
export interface DeleteResult {
  readonly revision: number
  /** False if the key did not exist. */
  readonly deleted: boolean
  /** Only with the option `previous`. */
  readonly previous?: Entry | null | undefined
}

/**
 * The change that `modify` makes: it sets the value, deletes the key, or with null leaves it as it is. A new value for
 * a key with a lease or a time to live needs `keepLease`, `ttl` or `lease`.
 */
export type EntryChange = { readonly value: Value } & AttachOptions | "delete" | null

/** The result of `modify`. */
export interface ModifyResult<A> {
  readonly result: A
  /** The store's revision at which the call took effect. */
  readonly revision: number
}

/** Selects keys by `prefix`, or by `from` and/or `to`. */
export interface KeyBounds {
  readonly prefix?: string | undefined
  /** Inclusive. */
  readonly from?: string | undefined
  /** Exclusive. */
  readonly to?: string | undefined
}

/** Selects keys by exactly one of: `prefix` (not empty), `from` and/or `to`, `all`. */
export interface KeyRange extends KeyBounds {
  readonly all?: true | undefined
}

/** The options of `entries`. Default: all keys. */
export interface EntriesOptions extends ReadOptions, KeyBounds {
  /** Continue after this key: the last key of the previous page. */
  readonly after?: string | undefined
  /** Return empty values. */
  readonly keysOnly?: boolean | undefined
  readonly reverse?: boolean | undefined
}

/** The options of `list`. */
export interface ListOptions extends EntriesOptions {
  /** The most entries of a page, up to 10,000. Without it and `after`, the list has the whole range, or fails. */
  readonly limit?: number | undefined
  /** Return the number of entries in the whole range. */
  readonly count?: boolean | undefined
}

/** At most `limit` entries and 4 MiB of a range. */
export interface Page {
  readonly entries: ReadonlyArray<Entry>
  /** True if the range has more entries. */
  readonly more: boolean
  /** Only with the option `count`: the number of entries on all pages. */
  readonly count?: number | undefined
}

/** The result of `list`. */
export interface ListResult extends Page, ReadInfo {}

/** The options of `deleteRange`. It takes `from` and `to` only together, and not empty. */
export interface DeleteRangeOptions extends WriteOptions, KeyRange {
  /** Delete at most this many entries, 1 to 10,000, from the first one on. Without it, a larger range is refused. */
  readonly limit?: number | undefined
}

/** The result of `deleteRange`. */
export interface DeleteRangeResult {
  readonly revision: number
  /** The number of deleted entries. */
  readonly deleted: number
  /** Only with a `limit`: true if the range has more entries. */
  readonly more?: boolean | undefined
}

/** Typed values below a prefix. All keys in arguments and results are relative to it. */
import type { DistKvError } from "./DistKvError.ts"
import type { CollectionIndexes } from "./Indexes.ts"
import type * as Keys from "./Keys.ts"
import type { LiveMap, LiveOptions, LiveValue } from "./Live.ts"
import type { DeleteOp, GetOp, Guard, ListOp, OpOptions, SetOp } from "./Txn.ts"
import type { WatchOptions } from "./Watch.ts"

/** The options of `collection`. */
export interface CollectionOptions {
  /** Values are stored as JSON, or are strings (`text`) or `Uint8Array`s (`bytes`). Default: `json`. */
  readonly format?: "json" | "text" | "bytes" | undefined
  /**
   * `update` and transactions keep the stored fields that the schema does not know, such as those of a newer version of
   * your service. With false, they store the whole record as `set` does, which a migration needs. Default: true.
   */
  readonly keepUnknownFields?: boolean | undefined
  /**
   * Allows a prefix that may share keys: one that ends in a letter or a digit, or overlaps distkv's own keys or another
   * collection of this process. Default: false.
   */
  readonly overlaps?: boolean | undefined
}

/** The error for a stored value that is not valid. */
export type DecodeFailed = DistKvError & { readonly code: "DecodeFailed" }

/** An entry with its checked value. */
export interface CollectionEntry<A> extends Keys.EntryInfo {
  readonly value: A
}

/** The options of `update`. Without `ttl`, `lease` or `keepLease: false`, the key keeps its lease or time to live. */
export interface UpdateOptions<A> extends Keys.CallOptions, Keys.AttachOptions {
  /** The function's argument if the key is absent. Without it, the update then fails with `KeyNotFound`. */
  readonly initial?: A | undefined
}

/** The options of a collection's `entries`. */
export interface CollectionEntriesOptions extends Omit<Keys.EntriesOptions, "keysOnly"> {
  /** Leave out each invalid value, and report it to this function. Default: the call fails with `DecodeFailed`. */
  readonly onInvalid?: ((error: DecodeFailed) => unknown) | undefined
}

/** The options of a collection's `list`. */
export interface CollectionListOptions extends CollectionEntriesOptions, Pick<Keys.ListOptions, "limit" | "count"> {}

/** A page of a collection. */
export interface CollectionPage<A> extends Omit<Keys.ListResult, "entries"> {
  readonly entries: ReadonlyArray<CollectionEntry<A>>
  /** Only if there is more: the value of `after` for the next page. */
  readonly next?: string | undefined
}

/** The options of a collection's `watch`. Default: all its keys. */
export interface CollectionWatchOptions extends Keys.KeyBounds, Omit<WatchOptions, "previous"> {
  readonly key?: string | undefined
}

/** A change of one key. `Invalid` is a `Put` whose value is not valid. */
export type CollectionEvent<A> =
  | { readonly type: "Put"; readonly key: string; readonly entry: CollectionEntry<A> }
  | { readonly type: "Invalid"; readonly key: string; readonly error: DecodeFailed }
  | { readonly type: "Delete" | "Expire"; readonly key: string }

/** A `WatchMessage` with checked values. */
export type CollectionMessage<A> =
  | {
    readonly type: "Present"
    readonly revision: number
    readonly entries: ReadonlyArray<CollectionEntry<A>>
    /** The present entries that are not valid. */
    readonly invalid: ReadonlyArray<DecodeFailed>
  }
  | { readonly type: "Changes"; readonly revision: number; readonly events: ReadonlyArray<CollectionEvent<A>> }
  | { readonly type: "Started" | "Progress"; readonly revision: number }

/**
 * The keys below a prefix. Writes take the schema's input `In`, check it, and store it with its defaults and its
 * unknown fields. A value that is invalid, or that JSON cannot hold, is refused with `InvalidRequest`. Reads return the
 * schema's output `A`, or fail with `DecodeFailed`.
 */
export interface Collection<A, In = A, Indexes = unknown> {
  readonly prefix: string
  /** The key in the store, for the calls of `DistKv`. */
  readonly key: (key: string) => string
  /** The value, or null if the key does not exist. */
  readonly get: (key: string, options?: Keys.ReadOptions) => Promise<A | null>
  /** The value with its revisions, lease and time to live. */
  readonly getEntry: (key: string, options?: Keys.ReadOptions) => Promise<CollectionEntry<A> & Keys.ReadInfo | null>
  /** The values of up to 1,000 keys at one revision, in their order; null for each that does not exist. */
  readonly getMany: (keys: ReadonlyArray<string>, options?: Keys.ReadOptions) => Promise<ReadonlyArray<A | null>>
  /** The indexes of the option `indexes`, by their names. */
  readonly index: CollectionIndexes<A, Indexes>
  readonly set: (
    key: string,
    value: In,
    options?: Omit<Keys.SetOptions, "previous" | "keepValue">
  ) => Promise<Omit<Keys.SetResult, "previous">>
  /**
   * Replaces a value atomically by a function of it, and returns what was written. `f` must be synchronous and pure,
   * because it is called again if another process changes the value meanwhile. It must convert fields that the schema
   * transforms back to their input: an update that would transform one again is refused.
   */
  readonly update: (
    key: string,
    f: (value: A) => In,
    options?: UpdateOptions<A>
  ) => Promise<{ readonly value: In; readonly revision: number }>
  readonly delete: (
    key: string,
    options?: Omit<Keys.DeleteOptions, "previous">
  ) => Promise<Omit<Keys.DeleteResult, "previous">>
  readonly list: (options?: CollectionListOptions) => Promise<CollectionPage<A>>
  /** All entries at one revision, in key order. */
  readonly entries: (options?: CollectionEntriesOptions) => AsyncIterable<CollectionEntry<A>>
  /** The changes, as `DistKv.watch` delivers them. An invalid value does not end it. */
  readonly watch: (options?: CollectionWatchOptions) => AsyncIterable<CollectionMessage<A>>
  /** A copy of one value in this process, which a watch keeps current. An invalid value is logged and not taken. */
  readonly live: (key: string, options?: Omit<LiveOptions, "format">) => Promise<LiveValue<A>>
  /** The same for the whole collection. */
  readonly liveMap: (options?: Omit<LiveOptions, "format">) => Promise<LiveMap<A>>
  /** A guard for `DistKv.txn`: the key does not exist. */
  readonly absent: (key: string) => Guard
  /** A guard: the key exists. */
  readonly present: (key: string) => Guard
  /** A guard: the entry has not changed since it was read. */
  readonly unchanged: (entry: Pick<Keys.EntryInfo, "key" | "modRevision">) => Guard
  /** Operations for `DistKv.txn`. Pass the entries of their responses to `decode`. */
  readonly op: {
    /** If the value is not valid, or the schema is asynchronous, the txn fails with `InvalidRequest`. */
    readonly set: (key: string, value: In, options?: Keys.AttachOptions) => SetOp
    readonly delete: (key: string) => DeleteOp
    readonly get: (key: string, options?: Pick<Keys.ReadOptions, "atRevision">) => GetOp
    readonly list: (options?: Omit<OpOptions<Keys.ListOptions>, "keysOnly" | "atRevision">) => ListOp
  }
  /** Checks an entry that a call of `DistKv` has returned. */
  readonly decode: (entry: Keys.Entry) => Promise<CollectionEntry<A>>
  /** The bytes that `set` would store. `key` is for the error's message. */
  readonly encode: (key: string, value: In) => Promise<Uint8Array>
}

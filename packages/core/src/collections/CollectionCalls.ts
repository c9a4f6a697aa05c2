/** Collections, as their callers see them. See `docs/guides/collections.md`. */
import type { Effect, Option, Scope, Stream } from "effect"
import type {
  AtRevision,
  AttachOptions,
  CallOptions,
  DeleteOptions,
  IfLeased,
  IfPast,
  LeaseOption,
  ReadInfo,
  ReadOptions,
  SetOptions
} from "../DistKv.ts"
import type {
  Compacted,
  CompareFailed,
  InvalidRequest,
  KeyNotFound,
  LeaseNotFound,
  ReadError,
  WriteError
} from "../DistKvError.ts"
import type { LiveMap, LiveOptions, LiveValue } from "../DistKvRecipes.ts"
import type { WatchOptions } from "../DistKvWatch.ts"
import type { Entry } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import type { DeleteOp, GetOp, Guard, ListOp, SetOp } from "../Txn.ts"
import type { DecodeFailed } from "./DecodeFailed.ts"
import type { CollectionIndexes } from "./indexes/IndexCalls.ts"

/** An entry with its decoded value. The key is relative to the collection's prefix. */
export interface CollectionEntry<A> extends Omit<Entry, "key" | "value"> {
  readonly key: string
  readonly value: A
}

/** The options of `update`. Without `ttl`, `lease` or `keepLease: false`, the key keeps its lease or time to live. */
export interface UpdateOptions<A> extends CallOptions, AttachOptions, LeaseOption {
  /** The function's argument if the key is absent. Without it, the update then fails with `KeyNotFound`. */
  readonly initial?: A | undefined
}

/** The result of `update`: the value that was written, and the revision of the write. */
export interface UpdateResult<A> {
  readonly value: A
  readonly revision: Revision
}

/** Selects keys of a collection, relative to its prefix: by `prefix`, or by `from` and/or `to`. Default: all. */
export interface CollectionRange {
  readonly prefix?: string | undefined
  /** Inclusive. */
  readonly from?: string | undefined
  /** Exclusive. */
  readonly to?: string | undefined
}

/** The options of a collection's `entries`. */
export interface CollectionEntriesOptions<At extends number | undefined = number | undefined>
  extends CollectionRange, ReadOptions, AtRevision<At>
{
  /** Continue after this key. */
  readonly after?: string | undefined
  readonly reverse?: boolean | undefined
  /**
   * Leave out each value that does not decode, and report it to this function. If that returns an Effect, such as
   * `Effect.logWarning`, it is run. Default: the call fails with `DecodeFailed`.
   */
  readonly onInvalid?: ((error: DecodeFailed) => Effect.Effect<unknown>) | ((error: DecodeFailed) => void) | undefined
}

/** The options of a collection's `list`. */
export interface CollectionListOptions<At extends number | undefined = number | undefined>
  extends CollectionEntriesOptions<At>
{
  /** The most entries of a page, up to 10,000. Without it and `after`, the list has the whole range, or fails. */
  readonly limit?: number | undefined
  /** Return the number of keys in the whole range. */
  readonly count?: boolean | undefined
}

/** A page of a collection. */
export interface CollectionPage<A> extends ReadInfo {
  readonly entries: ReadonlyArray<CollectionEntry<A>>
  readonly more: boolean
  /** Only if there is more: the value of `after` for the next page. */
  readonly next?: string | undefined
  /** Only with the option `count`. */
  readonly count?: number | undefined
}

/** The options of a collection's `watch`. */
export interface CollectionWatchOptions extends CollectionRange, Omit<WatchOptions, "previous"> {
  /** Watch this key only. */
  readonly key?: string | undefined
}

/** A change of one key. `Invalid` is a `Put` whose value does not decode. */
export type CollectionEvent<A> =
  | { readonly _tag: "Put"; readonly key: string; readonly entry: CollectionEntry<A> }
  | { readonly _tag: "Invalid"; readonly key: string; readonly error: DecodeFailed }
  | { readonly _tag: "Delete"; readonly key: string }
  | { readonly _tag: "Expire"; readonly key: string }

/** A `WatchMessage` with decoded values. */
export type CollectionMessage<A> =
  | {
    readonly _tag: "Present"
    readonly revision: Revision
    readonly entries: ReadonlyArray<CollectionEntry<A>>
    /** The present entries that do not decode. */
    readonly invalid: ReadonlyArray<DecodeFailed>
  }
  | { readonly _tag: "Started"; readonly revision: Revision }
  | { readonly _tag: "Changes"; readonly revision: Revision; readonly events: ReadonlyArray<CollectionEvent<A>> }
  | { readonly _tag: "Progress"; readonly revision: Revision }

/** The errors of `update`, apart from `KeyNotFound`. */
export type UpdateError = Exclude<WriteError, CompareFailed> | LeaseNotFound | DecodeFailed

/** The members of `Collection`. */
export interface CollectionCalls<A, In, Indexes = unknown> {
  readonly prefix: string
  /** The key in the store, for the calls of `DistKv`. */
  readonly key: (key: string) => string
  readonly get: <At extends number | undefined = undefined>(
    key: string,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<Option.Option<A>, ReadError | DecodeFailed | IfPast<At>>
  /** The value with its revisions, lease and time to live. */
  readonly getEntry: <At extends number | undefined = undefined>(
    key: string,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<Option.Option<CollectionEntry<A> & ReadInfo>, ReadError | DecodeFailed | IfPast<At>>
  /** The values of up to 1,000 keys at one revision, in their order. Together, they may have 16 MiB. */
  readonly getMany: <At extends number | undefined = undefined>(
    keys: ReadonlyArray<string>,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<ReadonlyArray<Option.Option<A>>, ReadError | DecodeFailed | IfPast<At>>
  /** The indexes of the option `indexes`, by their names. */
  readonly index: CollectionIndexes<A, Indexes>
  readonly set: <Id extends number | undefined = undefined>(
    key: string,
    value: In,
    options?: Omit<SetOptions, "previous" | "keepValue"> & LeaseOption<Id>
  ) => Effect.Effect<{ readonly revision: Revision; readonly created: boolean }, WriteError | IfLeased<Id>>
  /**
   * Replaces a value atomically by a function of it, with `DistKv.modify`. `f` must be pure, because it is called again
   * if another process changes the value meanwhile.
   */
  readonly update: {
    (
      key: string,
      f: (value: A) => In,
      options: UpdateOptions<A> & { readonly initial: Exclude<A, undefined> }
    ): Effect.Effect<UpdateResult<In>, UpdateError>
    (
      key: string,
      f: (value: A) => In,
      options?: UpdateOptions<A>
    ): Effect.Effect<UpdateResult<In>, UpdateError | KeyNotFound>
  }
  readonly delete: (
    key: string,
    options?: Omit<DeleteOptions, "previous">
  ) => Effect.Effect<{ readonly revision: Revision; readonly deleted: boolean }, WriteError>
  readonly list: <At extends number | undefined = undefined>(
    options?: CollectionListOptions<At>
  ) => Effect.Effect<CollectionPage<A>, ReadError | DecodeFailed | IfPast<At>>
  /** All entries at one revision, in key order. */
  readonly entries: (
    options?: CollectionEntriesOptions
  ) => Stream.Stream<CollectionEntry<A>, ReadError | Compacted | DecodeFailed>
  /** The changes, as `DistKv.watch` delivers them. A value that does not decode is reported there, and logged. */
  readonly watch: (options?: CollectionWatchOptions) => Stream.Stream<CollectionMessage<A>, ReadError | Compacted>
  /** A copy of one value in this process, as `DistKv.live` keeps it. */
  readonly live: (
    key: string,
    options?: Omit<LiveOptions, "format">
  ) => Effect.Effect<LiveValue<A>, ReadError, Scope.Scope>
  /** The same for the whole collection. */
  readonly liveMap: (options?: Omit<LiveOptions, "format">) => Effect.Effect<LiveMap<A>, ReadError, Scope.Scope>
  /** A guard for `DistKv.txn`: the key does not exist. */
  readonly absent: (key: string) => Guard
  /** A guard: the key exists. */
  readonly present: (key: string) => Guard
  /** A guard: the entry has not changed since it was read. */
  readonly unchanged: (entry: Pick<CollectionEntry<A>, "key" | "modRevision">) => Guard
  /** Operations for `DistKv.txn`. Pass the entries of their responses to `decode`. */
  readonly op: {
    /** If the value does not encode, the txn fails with `InvalidRequest`. */
    readonly set: (key: string, value: In, options?: AttachOptions & LeaseOption) => SetOp
    readonly delete: (key: string) => DeleteOp
    readonly get: (key: string, options?: AtRevision) => GetOp
    readonly list: (options?: Omit<CollectionListOptions, keyof ReadOptions | "onInvalid">) => ListOp
  }
  /** Decodes an entry that a call of `DistKv` has returned. */
  readonly decode: (entry: Entry) => Effect.Effect<CollectionEntry<A>, DecodeFailed>
  /** The bytes that `set` would store. `key` is for the error's message. */
  readonly encode: (key: string, value: In) => Effect.Effect<Uint8Array, InvalidRequest>
}

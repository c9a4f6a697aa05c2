/** Transactions as functions, as their callers see them. See `docs/guides/transactions.md`. */
import type { Effect, Option } from "effect"
import type { Collection } from "../collections/Collection.ts"
import type { CollectionEntry, CollectionListOptions, CollectionPage } from "../collections/CollectionCalls.ts"
import type { DecodeFailed } from "../collections/DecodeFailed.ts"
import type { TransactionIndexes } from "../collections/indexes/IndexCalls.ts"
import type {
  AttachOptions,
  DeleteOptions,
  LeaseOption,
  ListOptions,
  ListResult,
  ReadOptions,
  SetOptions
} from "../DistKv.ts"
import type { CompareFailed, InvalidRequest, LeaseNotFound, ReadError, WriteError } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import type { DeleteOp, Guard, SetOp } from "../Txn.ts"

/** The errors of `Transaction.run`, apart from those of its function. */
export type TransactionError = WriteError | LeaseNotFound

/** The options of a transaction's `set`. `ifRevision` is about the key before the transaction. */
export interface TransactionSetOptions
  extends AttachOptions, LeaseOption, Pick<SetOptions, "ifRevision" | "keepValue">
{}

/** The options of a transaction's `list`. */
export interface TransactionListOptions extends Omit<ListOptions, keyof ReadOptions | "count"> {}

/** A collection within a transaction. Keys are relative to its prefix. */
export interface TransactionCollection<A, In = A, Indexes = unknown> {
  readonly get: (key: string) => Effect.Effect<Option.Option<A>, ReadError | DecodeFailed>
  /** The value with its revisions, lease and time to live. */
  readonly getEntry: (key: string) => Effect.Effect<Option.Option<CollectionEntry<A>>, ReadError | DecodeFailed>
  readonly list: (
    options?: Omit<TransactionListOptions, "keysOnly"> & Pick<CollectionListOptions, "onInvalid">
  ) => Effect.Effect<CollectionPage<A>, ReadError | DecodeFailed>
  /** The collection's indexes. A lookup after a write to the collection is refused. */
  readonly index: TransactionIndexes<A, Indexes>
  /** If the transaction has read the key, it changes only what differs from that, as `update` does. */
  readonly set: (
    key: string,
    value: In,
    options?: Omit<TransactionSetOptions, "keepValue">
  ) => Effect.Effect<void, InvalidRequest | CompareFailed>
  readonly delete: (key: string, options?: Pick<DeleteOptions, "ifRevision">) => Effect.Effect<void, InvalidRequest>
}

/** The members of `Transaction`. */
export interface TransactionCalls {
  /** An entry that this transaction has set has the `modRevision` 0. Concurrent calls share one read. */
  readonly get: (key: string) => Effect.Effect<Option.Option<Entry>, ReadError>
  /** A range, or a page of it. It is guarded against inserts, changes and deletions, as far as it reaches. */
  readonly list: (options?: TransactionListOptions) => Effect.Effect<ListResult, ReadError>
  /** Sets the key at the commit. Like `DistKv.set`, it removes a time to live unless an option says otherwise. */
  readonly set: (
    key: string,
    value: Uint8Array | string,
    options?: TransactionSetOptions
  ) => Effect.Effect<void, InvalidRequest | CompareFailed>
  /** Deletes the key at the commit. */
  readonly delete: (key: string, options?: Pick<DeleteOptions, "ifRevision">) => Effect.Effect<void, InvalidRequest>
  /** Adds sets and deletes to the commit, such as the `ops` of a job queue. */
  readonly add: (ops: ReadonlyArray<SetOp | DeleteOp>) => Effect.Effect<void, InvalidRequest | CompareFailed>
  /** Adds a guard, such as that of a lock. If it does not hold at the commit, the call fails with `CompareFailed`. */
  readonly guard: (guard: Guard) => Effect.Effect<void, InvalidRequest>
  /** The same calls for the typed values of a collection. */
  readonly collection: <A, In, Indexes = unknown>(
    collection: Collection<A, In, Indexes>
  ) => TransactionCollection<A, In, Indexes>
}

/** Transactions as functions. */
import type { Collection, CollectionEntry, CollectionListOptions, CollectionPage } from "./Collection.ts"
import type { TransactionIndexes } from "./Indexes.ts"
import type * as Keys from "./Keys.ts"
import type { DeleteOp, Guard, SetOp } from "./Txn.ts"

/** The options of a transaction's `set`. `ifRevision` is about the key before the transaction. */
export interface TransactionSetOptions extends Keys.AttachOptions, Pick<Keys.SetOptions, "ifRevision" | "keepValue"> {}

/** The options of a transaction's `list`. */
export interface TransactionListOptions extends Omit<Keys.ListOptions, keyof Keys.ReadOptions | "count"> {}

/** A collection within a transaction. Keys are relative to its prefix. */
export interface TransactionCollection<A, In = A, Indexes = unknown> {
  /** The value, or null if the key does not exist. */
  readonly get: (key: string) => Promise<A | null>
  /** The value with its revisions, lease and time to live. */
  readonly getEntry: (key: string) => Promise<CollectionEntry<A> | null>
  readonly list: (
    options?: Omit<TransactionListOptions, "keysOnly"> & Pick<CollectionListOptions, "onInvalid">
  ) => Promise<CollectionPage<A>>
  /** The collection's indexes. A lookup after a write to the collection is refused. */
  readonly index: TransactionIndexes<A, Indexes>
  /**
   * Throws if the value is not valid; with an asynchronous schema, the transaction fails instead. If the transaction
   * has read the key, the rules of `update` for unknown and transformed fields apply.
   */
  readonly set: (key: string, value: In, options?: Omit<TransactionSetOptions, "keepValue">) => void
  readonly delete: (key: string, options?: Pick<Keys.DeleteOptions, "ifRevision">) => void
}

/**
 * The argument of a transaction's function. Its reads see one revision of the store, and its own writes. Its writes
 * return at once, and are stored at the commit. Once the function has ended, its calls fail with `InvalidRequest`.
 */
export interface Transaction {
  /** The entry, or null. One that this transaction has set has the `modRevision` 0. Concurrent calls share one read. */
  readonly get: (key: string) => Promise<Keys.Entry | null>
  /** A range, or a page of it. It is guarded against inserts, changes and deletions, as far as it reaches. */
  readonly list: (options?: TransactionListOptions) => Promise<Keys.ListResult>
  /** Like `DistKv.set`, it removes a time to live unless an option says otherwise. */
  readonly set: (key: string, value: Keys.Value, options?: TransactionSetOptions) => void
  readonly delete: (key: string, options?: Pick<Keys.DeleteOptions, "ifRevision">) => void
  /** Adds sets and deletes to the commit, such as the `ops` of a job queue. */
  readonly add: (ops: ReadonlyArray<SetOp | DeleteOp>) => void
  /** Adds a guard, such as that of a lock. If it does not hold at the commit, the call fails with `CompareFailed`. */
  readonly guard: (guard: Guard) => void
  /** The same calls for the typed values of a collection. */
  readonly collection: <A, In, Indexes = unknown>(
    collection: Collection<A, In, Indexes>
  ) => TransactionCollection<A, In, Indexes>
}

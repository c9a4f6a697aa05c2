/**
 * The definition of one kind of command. Each kind has a file in this folder, and a line in
 * the table of `store/Commands.ts`.
 */
import type { Command } from "../../domain/Command.ts"
import type { Key } from "../../domain/Entry.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import type { KeyExpiry } from "../expiry/KeyExpiry.ts"
import type { IndexSource } from "../indexes/EntryPlan.ts"
import type { Leases } from "../tables/Leases.ts"
import type { RowTables } from "../tables/RowTables.ts"
import type { TokenChanges } from "../tables/TokenChanges.ts"
import type { WriteSessions } from "../tables/WriteSessions.ts"
import type { Applied, KeyValueView, StoreCounters } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"

/** The replicated state beside the keys. */
export interface ClusterState extends IndexSource {
  /** The last entry applied before the command. */
  readonly applied: LogIndex
  readonly membership: Membership
  readonly sessions: WriteSessions
  readonly leases: Leases
  readonly ends: KeyExpiry
  readonly tables: Pick<RowTables, "tokens" | "sessionOwners" | "leaseMarks" | "indexes">
  readonly tokenChanges: TokenChanges
  readonly configure: (membership: Membership) => void
}

/** These are methods and not properties, so that definitions of different commands fit into one table. */
export interface Definition<C extends Command> {
  /**
   * Returns a record with the payload; `encodeCommand` writes the header. Throws `RangeError` for a command that could
   * not be read again.
   */
  encode(command: C): Uint8Array
  /** Reads the payload. The result is ignored if the reader has found a flaw. */
  read(reader: ByteReader): Command
  /** The length of a part at the end of the record that the proposing node adds. It may differ between copies. */
  addedBytes?(command: C): number
  /** Begins the work that may take several turns. `apply` must give the same result without it. */
  prepare?(command: C, source: PreparedSource): Prepared
  /** Executes the command. Values in the result may be views of the log record. */
  apply(view: KeyValueView, counters: StoreCounters, command: C, cluster: ClusterState): Applied
  /** True if a node may forward the command for its clients. `session` is 0 outside a session. */
  isForwardable(command: C, maxValueBytes: number, session: number): boolean
  /**
   * The key of the entry in the outcome. A session remembers no entries, so they are looked up again for later copies.
   */
  keyOf(command: C): Key | null
  /** True if the command may change one of the keys that `isOne` selects. In doubt it is true. */
  mayChange(command: C, isOne: (key: Key) => boolean): boolean
  /** True if the leader must log the time of the store's clock first. It reads the record without decoding it. */
  needsClock(record: Uint8Array): boolean
  /** About how many keys it changes, without decoding the record. Default: 1. */
  guessChanges?(record: Uint8Array): number
  /** True if the command is accepted when disk space is low. */
  readonly freesSpace: boolean
  /** The same for a kind of command of which only some are accepted. */
  freesSpaceWith?(command: C): boolean
}

/** The common case: a command that clients may use. */
export const ordinary = {
  isForwardable: (): boolean => true,
  keyOf: (): Key | null => null,
  mayChange: (): boolean => false,
  needsClock: (): boolean => false,
  freesSpace: false
}

/** A command that only leaders propose. */
export const internal = { ...ordinary, isForwardable: (): boolean => false }

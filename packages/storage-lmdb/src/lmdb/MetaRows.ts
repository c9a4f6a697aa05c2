/** The sub-database `meta` of each environment: its format, its owner and its position. */
import type { HardState, StateMeta } from "@distkv/core"
import { Incarnation, LogId, Membership, NodeId, Revision, StorageFailed, Term } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { Schema } from "effect"
import type { Transaction } from "lmdb"
import { newerFormat, reading } from "../io/Failure.ts"
import type { Batch, Environment, Rows } from "./Environment.ts"
import { unfinishedKey } from "./Opening.ts"
import type { SmallRow } from "./SmallRow.ts"
import { smallRow } from "./SmallRow.ts"

const count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }))

/** The owner of an environment. It must match the identity file, or the directory holds files of several nodes. */
export interface Owner {
  readonly nodeId: NodeId
  readonly incarnation: Incarnation
}

export const formatRow = smallRow("format", Schema.Int)

export const ownerRow: SmallRow<Owner> = smallRow("owner", Schema.Struct({ nodeId: NodeId, incarnation: Incarnation }))

export const hardStateRow: SmallRow<HardState> = smallRow(
  "hard state",
  Schema.Struct({ term: Term, votedFor: Schema.NullOr(NodeId) })
)

export const stateMetaRow: SmallRow<StateMeta> = smallRow(
  "state",
  Schema.Struct({
    applied: LogId,
    revision: Revision,
    compactRevision: Revision,
    historyBytes: count,
    historyCutBytes: count,
    keys: count,
    leased: Schema.optionalKey(count),
    membership: Membership,
    digest: Schema.optionalKey(count)
  })
)

/** The position before the first entry of a log that was compacted. */
export const baseRow: SmallRow<LogId> = smallRow("base", LogId)

/** The last entry of the snapshot that was installed last. */
export const installedRow: SmallRow<LogId> = smallRow("installed", LogId)

/** The last entry of the snapshot for which entries and history were discarded, until one is installed. */
export const discardedRow: SmallRow<LogId> = smallRow("discarded", LogId)

/** The recent events that new events may link to (`Links.ts`). */
export interface LinkWindow {
  /** Links of earlier events may span any number of bytes: they came from a snapshot, or an older program. */
  readonly from: Revision
  /** Some of its revisions in order, with the bytes of all events before each. The window begins with the first. */
  readonly marks: ReadonlyArray<{ readonly revision: Revision; readonly bytes: number }>
}

/** The readable past of a state. */
export interface PastMeta {
  /** Nothing below this revision can be read. */
  readonly since: Revision
  /** The highest revision that created a key again while its deletion was kept; 0 if there is none. */
  readonly lastRebirth: Revision
  /** The total size of all events, including those that were cut. */
  readonly bytes: number
  /** The rows that only events up to this revision needed are gone, except for blocks of the history. */
  readonly swept: Revision
  /** Absent until a checkpoint has added an event. */
  readonly links?: LinkWindow
}

export const pastRow: SmallRow<PastMeta> = smallRow(
  "past",
  Schema.Struct({
    since: Revision,
    lastRebirth: Revision,
    bytes: count,
    swept: Revision,
    links: Schema.optionalKey(
      Schema.Struct({ from: Revision, marks: Schema.Array(Schema.Struct({ revision: Revision, bytes: count })) })
    )
  })
)

/** The set of sub-databases that holds the current state. */
export const generationRow: SmallRow<0 | 1> = smallRow("generation", Schema.Literals([0, 1]))

/**
 * Formats of the environments' rows. An environment's format is raised only with the first change that an older version
 * would misread.
 */
export const formats = {
  first: 1,
  /** A snapshot was installed, so the state may be in generation 1. */
  installed: 2,
  /** Large values are in `large`, including those of the history. */
  largeValues: 3,
  /** The past can be read: the history has blocks of version 2. */
  past: 4,
  /** Cut events were removed because they are too many bytes away for a link. Format 4 would still refer to them. */
  nearLinks: 5,
  /** Entries and history may have been discarded (`discardedRow`). Format 5 would take the state for empty. */
  discarded: 6
} as const

/** The highest format that this version knows. */
const newest = formats.discarded

export class MetaRows {
  private readonly rows: Rows
  private readonly name: string
  /** The environment's recorded format. */
  private format: number = formats.first

  private constructor(rows: Rows, name: string) {
    this.rows = rows
    this.name = name
  }

  /**
   * Opens an environment's `meta` rows. Call it before any other access. Throws `StorageFailed` if the format is newer.
   */
  static openUnsafe(environment: Environment, name: string): MetaRows {
    const meta = new MetaRows(reading(`the ${name} cannot be read`, () => environment.rows("meta")), name)
    const found = meta.getUnsafe(formatRow)
    if (found !== null && found > newest) throw newerFormat(`the ${name}`, found, newest)
    if (reading(`the ${name} cannot be read`, () => meta.rows.doesExist(unfinishedKey))) {
      throw untrustedData(`the ${name} is damaged: its last commit is incomplete`)
    }
    meta.format = found ?? formats.first
    return meta
  }

  /** Reads a row, optionally in a view; null if it was never written. Throws `StorageFailed`. */
  getUnsafe<A>(row: SmallRow<A>, view?: { readonly transaction: Transaction }): A | null {
    const bytes = reading(`the ${this.name} cannot be read`, () => this.rows.getBinary(row.key, view))
    return bytes === undefined ? null : row.decodeUnsafe(bytes)
  }

  put<A>(batch: Batch, row: SmallRow<A>, value: A): void {
    batch.put(this.rows, row.key, row.encode(value))
  }

  remove(batch: Batch, row: { readonly key: Buffer }): void {
    batch.remove(this.rows, row.key)
  }

  /** Records `owner` as the environment's owner. */
  claim(batch: Batch, owner: Owner): void {
    this.put(batch, formatRow, this.format)
    this.put(batch, ownerRow, owner)
  }

  /** Raises the format, so that only versions that know it can read the environment. */
  raiseFormat(batch: Batch, format: number): void {
    if (format <= this.format) return
    this.put(batch, formatRow, format)
    this.format = format
  }

  /** Throws `StorageFailed` if the environment belongs to another node. */
  checkOwnerUnsafe(owner: Owner): void {
    const found = this.getUnsafe(ownerRow)
    if (found !== null && (found.nodeId !== owner.nodeId || found.incarnation !== owner.incarnation)) {
      throw new StorageFailed({
        message:
          `the ${this.name} belongs to node ${found.nodeId} (incarnation ${found.incarnation}), but the identity ` +
          `file says ${owner.nodeId} (incarnation ${owner.incarnation}): restore files that belong together`
      })
    }
  }
}

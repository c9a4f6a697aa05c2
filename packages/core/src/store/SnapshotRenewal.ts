/**
 * Turns a snapshot into the beginning of a new cluster, for `restore` and forced recovery.
 *
 * Invariant: nothing from another cluster can be mistaken for something of the new one. The other cluster may be the
 * old one, which may still run, or one made from the same snapshot. So the cluster id is random. Sessions, leases and
 * the entries attached to leases are dropped, and the history is cut. Keys keep their ends by the store's clock.
 *
 * Revisions and log indexes, from which session ids derive, continue at the wall clock (`order/FirstRevision.ts`).
 */
import { floorLevel } from "../domain/Features.ts"
import type { ClusterId } from "../domain/Identity.ts"
import { knowsOrigin } from "../domain/LogRules.ts"
import { levelOf, type Membership, sessionNumber } from "../domain/Membership.ts"
import { type Beginning, chooseFirstRevision, type FirstRevision } from "../domain/order/FirstRevision.ts"
import type { LogIndex } from "../domain/Position.ts"
import { MalformedSnapshot, type SnapshotHeader } from "../domain/Snapshot.ts"
import { isSeal, type Token } from "../domain/Token.ts"
import { SnapshotReader } from "../formats/SnapshotReader.ts"
import { SnapshotWriter } from "../formats/SnapshotWriter.ts"
import { isExpiryBlock, isOfTimedKey } from "./expiry/ExpiryRows.ts"
import { Fingerprint } from "./tables/Fingerprint.ts"
import { isOfIndex } from "./tables/Indexes.ts"
import { isOfClock, isOfLeaseTable, Leases } from "./tables/Leases.ts"
import { numberIn, tableSpan } from "./tables/TableRow.ts"
import { isOfToken, tokenIn } from "./tables/Tokens.ts"

export interface NewCluster extends Beginning {
  readonly clusterId: ClusterId
  readonly membership: Membership
  /** Leave out the access tokens. By default, they stay valid in the new cluster. */
  readonly dropTokens?: boolean | undefined
  /** Keep leases and their entries. That is safe only if the old cluster has ended, and has no other successor. */
  readonly keepsLeases?: boolean | undefined
}

/** The first revision and log index of the new cluster. Throws `MalformedSnapshot` if too few numbers are left. */
export const chooseStart = (header: SnapshotHeader, beginning: Beginning): FirstRevision => {
  const { last, membership, revision } = header
  const reached = Math.max(sessionNumber(membership, last.index), revision)
  // A snapshot of etcd has no members.
  const isOld = membership.members.length > 0 && !knowsOrigin(membership)
  const start = chooseFirstRevision(beginning, { reached, isOld })
  if (start !== null) return start
  throw new MalformedSnapshot(
    `its revision ${revision} and log index ${last.index} are too high to start another cluster from: ` +
      "copy its entries into an empty cluster instead",
    { isDamaged: false }
  )
}

/** True for the rows of tables that a new cluster takes over: those of times to live and of indexes. */
export const isForNewCluster = (row: Uint8Array): boolean => isOfClock(row) || isOfTimedKey(row) || isOfIndex(row)

/** What it also takes over if it keeps leases: all rows of their table, and of the keys that expire. */
const isOfLeases = (row: Uint8Array): boolean => numberIn(row, 8) === tableSpan || isExpiryBlock(numberIn(row, 8))

/**
 * The new cluster has the level of its data, if that is supported. So an unfinished upgrade can still be rolled back,
 * and a program that is too old for the data still refuses it. A snapshot of etcd has no members, and no level.
 */
const keepLevel = (membership: Membership, old: Membership): Membership =>
  old.members.length === 0 ? membership : { ...membership, level: Math.max(levelOf(old), floorLevel) }

/** The header of the new cluster's snapshot. */
export const renewedHeader = (
  { leased = 0, ...header }: SnapshotHeader,
  { clusterId, keepsLeases = false, membership, ...beginning }: NewCluster
): SnapshotHeader => {
  const { revision } = chooseStart(header, beginning)
  return {
    ...header,
    clusterId,
    last: { ...header.last, index: revision as number as LogIndex },
    membership: keepLevel(membership, header.membership),
    revision,
    compactRevision: revision,
    ...(keepsLeases && leased > 0 ? { leased } : { keys: header.keys - leased }),
    historyCutBytes: header.historyBytes,
    digest: 0
  }
}

/** Converts the stream of a snapshot piece by piece. */
export class SnapshotRenewal {
  /** The tokens of the snapshot so far, kept or not. */
  readonly tokens: Array<Token> = []
  /** Its leases so far, and its clock. */
  readonly leases = new Leases(new Fingerprint())
  private readonly reader: SnapshotReader
  private writer: SnapshotWriter | null = null
  private chunks: Array<Uint8Array> = []

  constructor(into: NewCluster) {
    const { keepsLeases = false } = into
    this.reader = new SnapshotReader({
      header: (header) => {
        this.writer = new SnapshotWriter(renewedHeader(header, into), (chunk) => void this.chunks.push(chunk))
      },
      row: (row) => {
        const flaw = row._tag === "Session" && isOfLeaseTable(row.row) ? this.leases.load(row.row) : null
        if (flaw !== null) throw new MalformedSnapshot(`a lease cannot be read: ${flaw}`)
        const isKept = row._tag === "Entry"
          ? keepsLeases || row.entry.leaseId === null
          : row._tag === "Session" &&
            (isForNewCluster(row.row) || (keepsLeases && isOfLeases(row.row)) ||
              (this.noteToken(row.row) && into.dropTokens !== true))
        if (isKept) this.writer?.add(row)
      }
    })
  }

  /** Adds the next bytes; returns the converted bytes that are ready. Throws `MalformedSnapshot`. */
  push(bytes: Uint8Array): ReadonlyArray<Uint8Array> {
    this.reader.push(bytes)
    return this.take()
  }

  /** Ends the stream; returns the rest. Throws `MalformedSnapshot` if something is missing. */
  end(): { readonly rest: ReadonlyArray<Uint8Array>; readonly header: SnapshotHeader } {
    const { header } = this.reader.end()
    this.writer?.end()
    return { rest: this.take(), header }
  }

  /** Returns false if the row is not that of a token. */
  private noteToken(row: Uint8Array): boolean {
    if (!isOfToken(row)) return false
    const token = tokenIn(row)
    if (typeof token === "string") throw new MalformedSnapshot(`a token cannot be read: ${token}`)
    if (!isSeal(token)) this.tokens.push(token)
    return true
  }

  private take(): ReadonlyArray<Uint8Array> {
    const { chunks } = this
    this.chunks = []
    return chunks
  }
}

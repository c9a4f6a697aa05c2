/**
 * Turns a snapshot into the beginning of a new cluster, for `restore` and forced recovery.
 *
 * Invariant: nothing from another cluster can be mistaken for something of the new one. The other cluster may be the
 * old one, which may still run, or one made from the same snapshot. So the cluster id is drawn at random, sessions are
 * dropped, and so are leases with the entries attached to them, and the history is cut at the new revision. Keys with a
 * time to live keep what is left of it. Revisions and log indexes (from which session ids derive)
 * continue at a distance that is drawn at random too, since two restores do not know of each other.
 *
 * These numbers only grow and end at 2^52, because a session id is twice an index and must be a safe integer. A
 * restored cluster may be restored from its own backup again and again. So the range of the distance shrinks with the
 * square of the numbers that are left: with a share x left, it is up to 2^49 x^2, and at least a sixteenth of that.
 *
 * - The first restore draws from 2^49 distances. Two clusters of one backup that write a million times each have a
 *   common revision with a probability of 4 in 10^9, and the old cluster gets there after 2^45 writes.
 * - After n restores in a row, about 1 / (1 + n/15) of the numbers are left, and never less than 1 / (1 + n/7): after
 *   1,000 at least 3 * 10^13, which is nine years at 100,000 writes a second.
 * - A snapshot is refused once there are fewer than 2^32 distances to draw from: after some 5,000 restores in a row,
 *   and never before 2,500.
 */
import type { ClusterId } from "../domain/Identity.ts"
import type { Membership } from "../domain/Membership.ts"
import { after, type Revision } from "../domain/Position.ts"
import { MalformedSnapshot, type SnapshotHeader } from "../domain/Snapshot.ts"
import type { Token } from "../domain/Token.ts"
import { SnapshotReader } from "../formats/SnapshotReader.ts"
import { SnapshotWriter } from "../formats/SnapshotWriter.ts"
import { isOfTimedKey } from "./tables/KeyExpiry.ts"
import { isOfClock } from "./tables/Leases.ts"
import { isOfToken, tokenIn } from "./tables/Tokens.ts"

/** Revisions and log indexes end here. */
const numbers = 2 ** 52
/** The share of the numbers from which the first distance is drawn, … */
const firstShare = 1 / 8
/** … and the smallest distance, as a share of its range. */
const leastShare = 1 / 16
const fewestDistances = 2 ** 32

export interface NewCluster {
  readonly clusterId: ClusterId
  readonly membership: Membership
  /** Drawn for this cluster only, evenly from 0 (inclusive) to 1 (exclusive). */
  readonly chance: number
  /** Leave out the access tokens. By default, they stay valid in the new cluster. */
  readonly dropTokens?: boolean | undefined
}

/**
 * The distance between the revision and log index of a snapshot and those of the new cluster. Throws
 * `MalformedSnapshot` if they are too high for another cluster.
 */
export const distanceOf = ({ last, revision }: SnapshotHeader, chance: number): number => {
  const left = numbers - Math.max(last.index, revision)
  const most = left * (left / numbers) * firstShare
  if (left < 0 || most < fewestDistances) {
    throw new MalformedSnapshot(
      `its revision ${revision} and log index ${last.index} are too high to start another cluster from: ` +
        "copy its entries into an empty cluster instead",
      { isDamaged: false }
    )
  }
  return Math.floor(most * (leastShare + (1 - leastShare) * chance))
}

/** True for the rows of tables that a new cluster takes over: those of times to live. */
const isForNewCluster = (row: Uint8Array): boolean => isOfClock(row) || isOfTimedKey(row)

/** The header of the new cluster's snapshot. */
export const renewedHeader = (
  { leased = 0, ...header }: SnapshotHeader,
  { chance, clusterId, membership }: NewCluster
): SnapshotHeader => {
  const distance = distanceOf(header, chance)
  const revision = (header.revision + distance) as Revision
  return {
    ...header,
    clusterId,
    last: { ...header.last, index: after(header.last.index, distance) },
    membership,
    revision,
    compactRevision: revision,
    keys: header.keys - leased,
    historyCutBytes: header.historyBytes,
    digest: 0
  }
}

/** Converts the stream of a snapshot piece by piece. */
export class SnapshotRenewal {
  /** The tokens of the snapshot so far, kept or not. */
  readonly tokens: Array<Token> = []
  private readonly reader: SnapshotReader
  private writer: SnapshotWriter | null = null
  private chunks: Array<Uint8Array> = []

  constructor(into: NewCluster) {
    this.reader = new SnapshotReader({
      header: (header) => {
        this.writer = new SnapshotWriter(renewedHeader(header, into), (chunk) => void this.chunks.push(chunk))
      },
      row: (row) => {
        const isKept = row._tag === "Entry"
          ? row.entry.leaseId === null
          : row._tag === "Session" &&
            (isForNewCluster(row.row) || (this.noteToken(row.row) && into.dropTokens !== true))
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
    this.tokens.push(token)
    return true
  }

  private take(): ReadonlyArray<Uint8Array> {
    const { chunks } = this
    this.chunks = []
    return chunks
  }
}

/**
 * Turns a snapshot into the beginning of a new cluster, for `restore` and forced recovery.
 *
 * Invariant: nothing from another cluster can be mistaken for something of the new one. The other cluster may be the
 * old one, which may still run, or one made from the same snapshot. So the cluster id is random. Sessions, leases and
 * the entries attached to leases are dropped, and the history is cut. Keys keep the rest of their time to live.
 *
 * Revisions and log indexes, from which session ids derive, continue at the wall clock in microseconds since 1970. No
 * cluster writes a million times a second, so a later restore starts above everything that an earlier one has reached,
 * and fencing tokens never fall. A random part of up to 0.1 s separates restores at the same time. Two clusters that
 * were restored n seconds apart share no revision until the earlier one has written n million times.
 *
 * The numbers end at 2^52, because a session id is twice an index and must be a safe integer. A wrong clock, or many
 * restores by version 0.2.0, can put a snapshot ahead of the clock. Then the distance is a share of the remaining
 * numbers. It still grows with the clock, but more slowly, and it allows thousands of such restores in a row.
 */
import type { ClusterId } from "../domain/Identity.ts"
import type { Membership } from "../domain/Membership.ts"
import type { LogIndex, Revision } from "../domain/Position.ts"
import { MalformedSnapshot, type SnapshotHeader } from "../domain/Snapshot.ts"
import type { Token } from "../domain/Token.ts"
import { SnapshotReader } from "../formats/SnapshotReader.ts"
import { SnapshotWriter } from "../formats/SnapshotWriter.ts"
import { isOfTimedKey } from "./expiry/ExpiryRows.ts"
import { isOfClock } from "./tables/Leases.ts"
import { isOfToken, tokenIn } from "./tables/Tokens.ts"

/** Revisions and log indexes end here. */
const numbers = 2 ** 52
/** A clock beyond the year 2103 is read as this, so that numbers remain. */
const latestMicros = numbers * 15 / 16
const randomMicros = 100_000
/** For a snapshot that is ahead of the clock: the largest share of the numbers, and the smallest part of that. */
const largestShare = 1 / 8
const smallestPart = 1 / 16
/** A snapshot is refused if the largest distance would be below this. */
const fewestNumbers = 2 ** 32

/** The time of a restore. */
export interface RestoreTime {
  /** The wall clock, in milliseconds since 1970. */
  readonly nowMs: number
  /** Drawn for this cluster only, evenly from 0 (inclusive) to 1 (exclusive). */
  readonly chance: number
}

export interface NewCluster extends RestoreTime {
  readonly clusterId: ClusterId
  readonly membership: Membership
  /** Leave out the access tokens. By default, they stay valid in the new cluster. */
  readonly dropTokens?: boolean | undefined
}

/** True if the snapshot's revision or log index is not below the clock. */
export const isAheadOfClock = ({ last, revision }: SnapshotHeader, nowMs: number): boolean =>
  Math.max(last.index, revision) >= Math.min(1000 * nowMs, latestMicros)

/** The first revision and log index of the new cluster. Throws `MalformedSnapshot` if too few numbers are left. */
export const chooseStart = (header: SnapshotHeader, { chance, nowMs }: RestoreTime): number => {
  const micros = Math.min(Math.max(0, 1000 * nowMs), latestMicros) + randomMicros * chance
  if (!isAheadOfClock(header, nowMs)) return Math.ceil(micros)
  const { last, revision } = header
  const reached = Math.max(last.index, revision)
  const left = numbers - reached
  const most = left * (left / numbers) * largestShare
  if (left < 0 || most < fewestNumbers) {
    throw new MalformedSnapshot(
      `its revision ${revision} and log index ${last.index} are too high to start another cluster from: ` +
        "copy its entries into an empty cluster instead",
      { isDamaged: false }
    )
  }
  return reached + Math.floor(most * (smallestPart + (1 - smallestPart) * micros / numbers))
}

/** True for the rows of tables that a new cluster takes over: those of times to live. */
export const isForNewCluster = (row: Uint8Array): boolean => isOfClock(row) || isOfTimedKey(row)

/** The header of the new cluster's snapshot. */
export const renewedHeader = (
  { leased = 0, ...header }: SnapshotHeader,
  { clusterId, membership, ...time }: NewCluster
): SnapshotHeader => {
  const start = chooseStart(header, time)
  const revision = start as Revision
  return {
    ...header,
    clusterId,
    last: { ...header.last, index: start as LogIndex },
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

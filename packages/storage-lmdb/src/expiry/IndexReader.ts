/** The port's reads of the index of expiring keys. */
import type { Key, LeaseId, Revision } from "@distkv/core"
import type { ExpiringKey, ExpiryIndex, ExpiryPlace } from "@distkv/core/internal"
import { decodeExpiryRow, firstExpiryBlock, sessionKeyBytes } from "@distkv/core/internal"
import type { RangeOptions } from "lmdb"
import { reading } from "../io/Failure.ts"
import type { ViewOptions } from "../tables/HistoryReader.ts"
import { sessionRowUnsafe, viewSessionRowUnsafe } from "../tables/SessionRows.ts"
import type { StateTables } from "../tables/StateTables.ts"
import {
  damagedIndex,
  decodeNumberUnsafe,
  readLease,
  sections,
  toOrderEnd,
  toOrderKey,
  toPositionKey,
  toRowKey
} from "./IndexRows.ts"

const doing = "the state cannot be read"

const pageRows = 256

/** The expiring key in a row of `sessions`; undefined if there is none. */
export const readExpiringUnsafe = (
  { sessions }: StateTables,
  rowKey: Buffer,
  view: ViewOptions
): ExpiringKey | undefined => {
  const stored = sessions.getBinaryFast(rowKey, view)
  const expiring = stored === undefined ? undefined : decodeExpiryRow(viewSessionRowUnsafe(rowKey, stored))
  return typeof expiring === "string" ? undefined : expiring
}

export class IndexReader implements ExpiryIndex {
  /** About 18,000 short keys. */
  readonly cacheBytes: number = 4 * 1024 * 1024
  private readonly getTables: () => StateTables
  private readonly getView: () => ViewOptions

  constructor(getTables: () => StateTables, getView: () => ViewOptions) {
    this.getTables = getTables
    this.getView = getView
  }

  otherRowsUnsafe(): Iterable<Uint8Array> {
    return this.readSection(sections.others, (key) => {
      const rowKey = key.subarray(1)
      const stored = this.getTables().sessions.getBinaryFast(rowKey, this.getView())
      if (stored === undefined) throw damagedIndex(key)
      return sessionRowUnsafe(rowKey, stored)
    })
  }

  countsUnsafe(): Iterable<readonly [LeaseId | null, number]> {
    return this.readSection(sections.counts, (key, value) => [readLease(key), decodeNumberUnsafe(key, value)] as const)
  }

  findUnsafe(name: Key, revision: Revision): ExpiringKey | undefined {
    return reading(doing, () => {
      const [tables, view] = [this.getTables(), this.getView()]
      const key = toPositionKey(name, revision)
      const position = decodeNumberUnsafe(key, tables.expiry.getBinaryFast(key, view))
      const expiring = readExpiringUnsafe(tables, toRowKey(revision, firstExpiryBlock + position), view)
      if (expiring?.key === name) return expiring
      if (position > 0) throw damagedIndex(key)
      return undefined
    })
  }

  pageUnsafe(lease: LeaseId | null, from: ExpiryPlace): ReadonlyArray<ExpiringKey> {
    const [tables, view] = [this.getTables(), this.getView()]
    const range = { start: toOrderKey(lease, from), end: toOrderEnd(lease), limit: pageRows, ...view }
    return reading(doing, () =>
      [...tables.expiry.getKeys(range)].map((key) => {
        const expiring = readExpiringUnsafe(tables, key.subarray(-sessionKeyBytes), view)
        if (expiring === undefined || !key.equals(toOrderKey(expiring.leaseId, expiring))) throw damagedIndex(key)
        return expiring
      }))
  }

  /** An LMDB iterator must not outlive a turn of the event loop, so each one reads only a page. */
  private *readSection<A>(section: number, decode: (key: Buffer, value: Buffer) => A): Generator<A, void> {
    const range: RangeOptions = { start: Buffer.of(section), end: Buffer.of(section + 1), exclusiveStart: true }
    while (true) {
      const options = { ...range, limit: pageRows, ...this.getView() }
      const rows = reading(doing, () => [...this.getTables().expiry.getRange(options)])
      for (const { key, value } of rows) yield reading(doing, () => decode(key, value))
      if (rows.length < pageRows) return
      range.start = rows.at(-1)!.key
    }
  }
}

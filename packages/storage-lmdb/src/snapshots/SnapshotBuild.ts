/**
 * Writes a snapshot of the state to a file, from a single view of the environment that is released after the last row
 * is read. Works in short turns with pauses in between, because the event loop also serves the cluster: a leader that
 * blocks for as long as 256 values of a megabyte take would lose its leadership.
 */
import {
  type ClusterId,
  headerOfState,
  type Key,
  type SnapshotContent,
  type SnapshotHeader,
  type SnapshotId,
  SnapshotWriter,
  type StateMeta,
  withoutHistory
} from "@distkv/core"
import { carriesReplaced, pastSnapshotVersion, snapshotVersion } from "@distkv/core/internal"
import type { Transaction } from "lmdb"
import { Turns } from "../io/Turns.ts"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import { HistoryBlock } from "../tables/HistoryBlock.ts"
import { PastRows } from "../tables/PastRows.ts"
import { sessionRowUnsafe } from "../tables/SessionRows.ts"
import { decodeRowUnsafe } from "../tables/StateRows.ts"
import type { StateTables } from "../tables/StateTables.ts"
import type { SnapshotFile } from "./SnapshotFile.ts"

/** The tables of a state as seen in one read transaction. */
export interface View {
  readonly tables: StateTables
  readonly transaction: Transaction
  /** Null without a readable past. */
  readonly past: PastMeta | null
}

/** The snapshot to build. `meta` is the state's position. */
export interface Build {
  readonly meta: StateMeta
  readonly clusterId: ClusterId | null
  readonly content: SnapshotContent
  readonly isCancelled: () => boolean
}

/** Writes the snapshot of a view to a file. Rejects with `StorageFailed` if a row is damaged. */
export const buildSnapshot = async (
  view: View,
  { clusterId, content, isCancelled, meta }: Build,
  file: SnapshotFile
): Promise<{ readonly id: SnapshotId; readonly header: SnapshotHeader }> => {
  const isWhole = content === "whole"
  const past = isWhole ? view.past : null
  const since = past !== null && past.since > meta.compactRevision ? { pastSince: past.since } : {}
  const header = { ...headerOfState(isWhole ? meta : withoutHistory(meta), clusterId), ...since }
  let chunks: Array<Uint8Array> = []
  const writer = new SnapshotWriter(
    header,
    (chunk) => chunks.push(chunk),
    past === null ? snapshotVersion : pastSnapshotVersion
  )
  const work: Work = { view, writer, turns: new Turns(), header, past: past === null ? null : openPastRows(view) }
  const write = async () => {
    if (isCancelled()) throw new Error("it is no longer needed")
    const full = chunks
    chunks = []
    await work.turns.rest(() => file.appendAll(full))
  }
  for (const add of [addEntriesUnsafe, ...(isWhole ? [addEventsUnsafe] : []), addSessionsUnsafe]) {
    for (let after: Buffer | null = null;;) {
      after = add(work, after)
      await write()
      if (after === null) break
    }
  }
  const id = writer.end()
  await write()
  return { id, header }
}

interface Work {
  readonly view: View
  readonly writer: SnapshotWriter
  readonly turns: Turns
  readonly header: SnapshotHeader
  /** For the values that events replaced; null without a readable past. */
  readonly past: PastRows | null
}

const openPastRows = ({ tables, transaction }: View): PastRows => {
  const view = { transaction }
  return new PastRows(tables, () => view)
}

/** Adds the rows after a key until the turn is over. Returns the last key, or null if no rows are left. */
const addEntriesUnsafe = ({ turns, view: { tables, transaction }, writer }: Work, after: Buffer | null) => {
  const findValue = tables.finder({ transaction })
  for (const { key, value } of tables.kv.getRange({ ...startAfter(after), transaction })) {
    const entry = decodeRowUnsafe(key.toString() as Key, key, value, value.length, findValue)
    writer.add({ _tag: "Entry", entry })
    if (turns.isOver(entry.value.length)) return key
  }
  return null
}

const addEventsUnsafe = (
  { header, past, turns, view: { tables, transaction }, writer }: Work,
  after: Buffer | null
) => {
  const findValue = tables.finder({ transaction })
  for (const { key, value } of tables.history.getRange({ ...startAfter(after), transaction })) {
    let bytes = value.length
    const block = new HistoryBlock(key, value)
    for (let index = block.seekRevision(header.compactRevision + 1); index < block.length; index++) {
      const event = block.event(index, findValue)
      const before = block.before(index)
      const replaced = past === null || event.previous === null || !carriesReplaced(header, event)
        ? undefined
        : past.replacedValue({ block, index }, event.previous)
      writer.add({
        _tag: "Event",
        event: before === undefined ? event : { ...event, before },
        ...(replaced !== undefined && { replaced })
      })
      bytes += (event.entry?.value.length ?? 0) + (replaced?.length ?? 0)
    }
    if (turns.isOver(bytes)) return key
  }
  return null
}

const addSessionsUnsafe = ({ turns, view: { tables, transaction }, writer }: Work, after: Buffer | null) => {
  for (const { key, value } of tables.sessions.getRange({ ...startAfter(after), transaction })) {
    writer.add({ _tag: "Session", row: sessionRowUnsafe(key, value) })
    if (turns.isOver(value.length)) return key
  }
  return null
}

/** The options for continuing a range after this key. */
export const startAfter = (key: Buffer | null): { readonly start?: Buffer; readonly exclusiveStart?: boolean } =>
  key === null ? {} : { start: key, exclusiveStart: true }

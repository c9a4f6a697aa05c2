/**
 * Encodes a snapshot from a view of the state. Works in short turns, because the event loop also serves the cluster: a
 * leader that blocks for as long as 256 values of a megabyte take would lose its leadership.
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
import { Turns } from "../io/Turns.ts"
import { uncopied } from "../lmdb/UncopiedRanges.ts"
import { HistoryBlock } from "../tables/HistoryBlock.ts"
import { PastRows } from "../tables/PastRows.ts"
import { sessionRowUnsafe } from "../tables/SessionRows.ts"
import { decodeRowUnsafe } from "../tables/StateRows.ts"
import type { HeldView, View } from "./StateViews.ts"

/** The snapshot to build. `meta` is the state's position. */
export interface Build {
  readonly meta: StateMeta
  readonly clusterId: ClusterId | null
  readonly content: SnapshotContent
}

/** Adds the rows after a key until the turn is over. Returns the last key, or null if no rows are left. */
type AddRows = (work: Work, after: Buffer | null) => Buffer | null

export class SnapshotEncoder {
  readonly header: SnapshotHeader
  /** Null until the last chunk is encoded. */
  id: SnapshotId | null = null
  private readonly held: HeldView
  private readonly work: Work
  private readonly sections: Array<AddRows>
  private readonly chunks: Array<Uint8Array> = []
  private after: Buffer | null = null

  constructor(held: HeldView, { clusterId, content, meta }: Build) {
    const view = held.use()
    const isWhole = content === "whole"
    const past = isWhole ? view.past : null
    const since = past !== null && past.since > meta.compactRevision ? { pastSince: past.since } : {}
    const header = { ...headerOfState(isWhole ? meta : withoutHistory(meta), clusterId), ...since }
    const version = past === null ? snapshotVersion : pastSnapshotVersion
    const writer = new SnapshotWriter(header, (chunk) => this.chunks.push(chunk), version)
    this.held = held
    this.header = header
    this.work = { view, writer, turns: new Turns(), header, past: past && openPastRows(view), nextEvent: null }
    this.sections = [addEntriesUnsafe, ...(isWhole ? [addEventsUnsafe] : []), addSessionsUnsafe]
  }

  /** Works for one turn, and returns the chunks that became full. Throws if a row is damaged or the view is gone. */
  encodeUnsafe(): ReadonlyArray<Uint8Array> {
    const { sections, work } = this
    this.held.use()
    const [add] = sections
    if (add === undefined) throw new Error("it has ended before its known length")
    this.after = add(work, this.after)
    if (this.after === null) sections.shift()
    if (sections.length === 0) this.id = work.writer.end()
    for (const { length } of this.chunks) work.view.tables.residentPages.noteScanned(length)
    return this.chunks.splice(0)
  }

  /** Lets other work run. */
  pause(): Promise<void> {
    return this.work.turns.next()
  }
}

interface Work {
  readonly view: View
  readonly writer: SnapshotWriter
  readonly turns: Turns
  readonly header: SnapshotHeader
  /** For the values that events replaced; null without a readable past. */
  readonly past: PastRows | null
  /** The index at which to continue, if a turn has ended within a block of the history. */
  nextEvent: number | null
}

const openPastRows = ({ tables, transaction }: View): PastRows => {
  const view = { transaction }
  return new PastRows(tables, () => view)
}

const addEntriesUnsafe = ({ turns, view: { tables, transaction }, writer }: Work, after: Buffer | null) => {
  const findValue = tables.finder({ transaction })
  for (
    const { key, value } of tables.readAhead.scan(uncopied(tables.kv).getRange({ ...startAfter(after), transaction }))
  ) {
    const entry = decodeRowUnsafe(key.toString() as Key, key, value, value.length, findValue)
    writer.add({ _tag: "Entry", entry })
    if (turns.isOverNow()) return key
  }
  return null
}

const addEventsUnsafe = (work: Work, after: Buffer | null) => {
  const { header, past, turns, view: { tables, transaction }, writer } = work
  const findValue = tables.finder({ transaction })
  const rest = after !== null && work.nextEvent !== null ? { start: after } : startAfter(after)
  for (const { key, value } of tables.readAhead.scan(tables.history.getRange({ ...rest, transaction }))) {
    const block = new HistoryBlock(key, value)
    const first = work.nextEvent ?? block.seekRevision(header.compactRevision + 1)
    work.nextEvent = null
    for (let index = first; index < block.length; index++) {
      // Each event may read large values from other pages.
      if (index > first && turns.isOverNow()) {
        work.nextEvent = index
        return key
      }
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
    }
    if (turns.isOverNow()) return key
  }
  return null
}

const addSessionsUnsafe = ({ turns, view: { tables, transaction }, writer }: Work, after: Buffer | null) => {
  for (const { key, value } of tables.readAhead.scan(tables.sessions.getRange({ ...startAfter(after), transaction }))) {
    writer.add({ _tag: "Session", row: sessionRowUnsafe(key, value) })
    if (turns.isOverNow()) return key
  }
  return null
}

/** The options for continuing a range after this key. */
export const startAfter = (key: Buffer | null): { readonly start?: Buffer; readonly exclusiveStart?: boolean } =>
  key === null ? {} : { start: key, exclusiveStart: true }

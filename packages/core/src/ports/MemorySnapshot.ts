/** Snapshots in memory: building, reading, receiving and checking them. */
import { Effect } from "effect"
import { viewOf } from "../domain/Bytes.ts"
import type { Entry } from "../domain/Entry.ts"
import type { HistoryEvent } from "../domain/HistoryEvent.ts"
import {
  MalformedSnapshot,
  pastSnapshotVersion,
  type SnapshotHeader,
  type SnapshotRow,
  snapshotVersion
} from "../domain/Snapshot.ts"
import { SnapshotReader } from "../formats/SnapshotReader.ts"
import { SnapshotWriter } from "../formats/SnapshotWriter.ts"
import type { MemoryPast } from "./MemoryPast.ts"
import type { StoredSnapshot } from "./StateStore.ts"

const join = (parts: ReadonlyArray<Uint8Array>): Uint8Array => {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

/** Builds the snapshot of a state at once; the state may change afterwards. With `past`, it has the readable past. */
export const snapshotOf = (
  given: SnapshotHeader,
  entries: Iterable<Entry>,
  history: Iterable<HistoryEvent>,
  sessions: Iterable<Uint8Array>,
  past: MemoryPast | null
): StoredSnapshot => {
  const header = past === null || past.since <= given.compactRevision ? given : { ...given, pastSince: past.since }
  const version = past === null ? snapshotVersion : pastSnapshotVersion
  return storeSnapshot(header, version, (writer) => {
    for (const entry of entries) writer.add({ _tag: "Entry", entry })
    for (const event of history) writer.add(past === null ? { _tag: "Event", event } : past.rowOf(event))
    for (const row of sessions) writer.add({ _tag: "Session", row })
  })
}

/** Keeps the bytes of the rows that `addRows` writes. */
export const storeSnapshot = (
  header: SnapshotHeader,
  version: number,
  addRows: (writer: SnapshotWriter) => void
): StoredSnapshot => {
  const chunks: Array<Uint8Array> = []
  const writer = new SnapshotWriter(header, (chunk) => chunks.push(chunk), version)
  addRows(writer)
  const id = writer.end()
  const bytes = join(chunks)
  return {
    id,
    header,
    read: (offset, length) =>
      Effect.sync(() => viewOf(bytes, Math.min(offset, bytes.length), Math.min(offset + length, bytes.length)))
  }
}

/** The parts of a snapshot. */
export interface ReadSnapshot {
  readonly header: SnapshotHeader
  /** The format. */
  readonly version: number
  readonly rows: ReadonlyArray<SnapshotRow>
}

/** Checks and decodes the pieces that the array has when the Effect runs. */
export const readSnapshot = (pieces: ReadonlyArray<Uint8Array>): Effect.Effect<ReadSnapshot, MalformedSnapshot> =>
  Effect.try({
    try: () => {
      const rows: Array<SnapshotRow> = []
      const reader = new SnapshotReader({ header: () => {}, row: (row) => rows.push(row) })
      for (const piece of pieces) reader.push(piece)
      const { header } = reader.end()
      return { header, version: reader.version, rows }
    },
    catch: (cause) => cause
  }).pipe(Effect.catch((cause) => cause instanceof MalformedSnapshot ? Effect.fail(cause) : Effect.die(cause)))

/** Receives a snapshot piece by piece. */
export class MemoryReceiver {
  private readonly pieces: Array<Uint8Array> = []

  append(bytes: Uint8Array): void {
    this.pieces.push(Uint8Array.from(bytes))
  }

  /** The received snapshot, if it is complete. */
  readonly read: Effect.Effect<ReadSnapshot, MalformedSnapshot> = readSnapshot(this.pieces)
}

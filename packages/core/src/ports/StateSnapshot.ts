/**
 * Converts between the rows of a state and the bytes of a snapshot, so that a `StateStore` need not know the format.
 *
 * `encode` and `decode` hold the whole snapshot in memory, and work in one turn. A store for more data streams its rows
 * through `SnapshotWriter` and `SnapshotReader`, and takes only `formatOf` from here.
 */
import { Effect } from "effect"
import type { Entry, Key } from "../domain/Entry.ts"
import type { ClusterId } from "../domain/Identity.ts"
import { keepsPast } from "../domain/LogRules.ts"
import type { Revision } from "../domain/Position.ts"
import { type SessionRow, toSessionRow } from "../domain/SessionRow.ts"
import {
  type MalformedSnapshot,
  pastOf,
  pastSnapshotVersion,
  type SnapshotHeader,
  type SnapshotRow,
  snapshotVersion
} from "../domain/Snapshot.ts"
import { readSnapshot, storeSnapshot } from "./MemorySnapshot.ts"
import type { PastEvent, SnapshotContent, StateMeta, StoredSnapshot } from "./StateStore.ts"
import { headerOfState, metaOfSnapshot, withoutHistory } from "./StateStore.ts"

/** The content of a store at one checkpoint. */
export interface State {
  readonly meta: StateMeta
  /** The lowest revision that can be read. The events up to it need not have the entries that they replaced. */
  readonly since: Revision
  /** In the order of their keys. */
  readonly entries: Iterable<Entry>
  /** Those above `meta.compactRevision`, in order. */
  readonly events: Iterable<PastEvent>
  /** In the order of `session` and `block`. */
  readonly sessions: Iterable<SessionRow>
}

/** The header and the version for a `SnapshotWriter`. The version is one that all members can read. */
export const formatOf = (
  { meta, since }: Pick<State, "meta" | "since">,
  clusterId: ClusterId | null,
  content: SnapshotContent = "whole"
): { readonly header: SnapshotHeader; readonly version: number } => {
  const header = headerOfState(content === "whole" ? meta : withoutHistory(meta), clusterId)
  if (content !== "whole" || !keepsPast(meta.membership)) return { header, version: snapshotVersion }
  return {
    header: since > meta.compactRevision ? { ...header, pastSince: since } : header,
    version: pastSnapshotVersion
  }
}

/** Builds the result of `StateStore.snapshot`. It has read all rows when it returns. */
export const encode = (
  state: State,
  clusterId: ClusterId | null,
  content: SnapshotContent = "whole"
): StoredSnapshot => {
  const { header, version } = formatOf(state, clusterId, content)
  return storeSnapshot(header, version, (writer) => {
    for (const entry of state.entries) writer.add({ _tag: "Entry", entry })
    // A checkpoint names only the deletions within it, while a snapshot names each one before a key's creation.
    const deletions = new Map<Key, Revision>()
    for (const { replaced, ...event } of content === "whole" ? state.events : []) {
      const before = event.previous === null ? deletions.get(event.key) : undefined
      writer.add({ _tag: "Event", event: { ...event, before }, ...(replaced !== null && { replaced: replaced.value }) })
      if (event.entry === null) deletions.set(event.key, event.revision)
    }
    for (const { bytes } of state.sessions) if (bytes !== null) writer.add({ _tag: "Session", row: bytes })
  })
}

/** A snapshot leaves out a replaced value if it has the event that set it. */
const listEvents = (rows: ReadonlyArray<SnapshotRow>): ReadonlyArray<PastEvent> => {
  const values = new Map<Key, Uint8Array | undefined>()
  return rows.flatMap((row) => {
    if (row._tag !== "Event") return []
    const { entry, key, previous } = row.event
    const value = row.replaced ?? values.get(key)
    values.set(key, entry?.value)
    return { ...row.event, replaced: previous === null || value === undefined ? null : { key, value, ...previous } }
  })
}

/** Checks and decodes the pieces that `IncomingSnapshot.append` was given, for its `prepare`. */
export const decode = (
  pieces: ReadonlyArray<Uint8Array>
): Effect.Effect<State & { readonly header: SnapshotHeader }, MalformedSnapshot> =>
  Effect.map(readSnapshot(pieces), ({ header, rows, version }) => ({
    header,
    meta: metaOfSnapshot(header),
    since: version === snapshotVersion ? header.revision : pastOf(header),
    entries: rows.flatMap((row) => row._tag === "Entry" ? row.entry : []),
    events: listEvents(rows),
    sessions: rows.flatMap((row) => row._tag === "Session" ? toSessionRow(row.row) : [])
  }))

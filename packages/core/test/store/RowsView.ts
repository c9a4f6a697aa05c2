/** The simplest view for commands: rows and events in memory. */
import type { Command } from "../../src/domain/Command.ts"
import type { Entry, Key } from "../../src/domain/Entry.ts"
import { compareKeys } from "../../src/domain/Entry.ts"
import { emptyMembership } from "../../src/domain/Membership.ts"
import { logStart, type Revision } from "../../src/domain/Position.ts"
import type { HistoryEvent, Scan } from "../../src/ports/StateStore.ts"
import { definitionOf } from "../../src/store/Commands.ts"
import type { Applied, KeyValueView, StoreCounters } from "../../src/store/commands/KeyValue.ts"
import { RowTables } from "../../src/store/tables/RowTables.ts"
import { TokenChanges } from "../../src/store/tables/TokenChanges.ts"

/** Executes a command on keys alone; the cluster has no members and no sessions, and every lease exists. */
export const apply = (view: KeyValueView, counters: StoreCounters, command: Command): Applied => {
  const tables = new RowTables()
  if (command._tag === "Put" && command.leaseId !== null) {
    tables.leases.grant({ id: command.leaseId, ttl: 1, owner: null })
  }
  return definitionOf(command).apply(view, counters, command, {
    get: view.get,
    metadata: view.metadata,
    scan: view.scan,
    order: () => true,
    work: 0,
    addWork: () => {},
    revision: counters.revision,
    applied: logStart.index,
    membership: emptyMembership,
    sessions: tables.sessions,
    leases: tables.leases,
    ends: tables.ends,
    tables,
    tokenChanges: new TokenChanges(),
    configure: () => {}
  })
}

export class RowsView implements KeyValueView {
  readonly rows = new Map<Key, Entry>()
  events: Array<HistoryEvent> = []

  readonly get = (key: Key): Entry | undefined => this.rows.get(key)

  readonly metadata = this.get

  readonly scan = (scan: Scan): ReadonlyArray<Entry> =>
    [...this.rows.values()]
      .filter(({ key }) =>
        (scan.prefix === null || key.startsWith(scan.prefix)) &&
        (scan.from === null || compareKeys(key, scan.from) >= 0) &&
        (scan.to === null || compareKeys(key, scan.to) < 0)
      )
      .sort((a, b) => scan.reverse ? compareKeys(b.key, a.key) : compareKeys(a.key, b.key))
      .map((entry) => scan.keysOnly ? { ...entry, value: new Uint8Array(0) } : entry)

  readonly eventAt = (revision: Revision, key?: Key): HistoryEvent | undefined =>
    this.events.find((event) =>
      key === undefined ? event.revision >= revision : event.revision === revision && event.key === key
    )

  /** Makes what a command did visible to the next. */
  keep(applied: Applied): void {
    for (const event of applied.events) {
      if (event.entry === null) this.rows.delete(event.key)
      else this.rows.set(event.key, event.entry)
      this.events.push(event)
    }
  }

  /** What a checkpoint does some time after the history was cut. */
  forget(compactRevision: Revision): void {
    this.events = this.events.filter((event) => event.revision > compactRevision)
  }
}

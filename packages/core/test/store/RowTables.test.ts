/** A second table beside the write sessions, in a store that knows nothing of it. */
import { checkpoint } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { allocate } from "../../src/domain/Bytes.ts"
import type { LogIndex, SessionId } from "../../src/domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../src/domain/SessionRow.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { type RowTable, RowTables, tableSpan } from "../../src/store/tables/RowTables.ts"

/** Table 8: a byte under each id. */
class Ledger implements RowTable {
  readonly bytes = new Map<number, number>()
  private readonly changed = new Set<number>()

  set(id: number, byte: number | null): void {
    if (byte === null) this.bytes.delete(id)
    else this.bytes.set(id, byte)
    this.changed.add(id)
  }

  readonly load = (row: Uint8Array): string | null => {
    const id = Number(Buffer.from(row).readBigUInt64BE(0))
    this.bytes.set(id, row[sessionKeyBytes]!)
    return row.length === sessionKeyBytes + 1 ? null : "not a byte"
  }

  readonly loaded = (): void => {}

  readonly takeRows = (): ReadonlyArray<SessionRow> => {
    const rows = [...this.changed].map((id): SessionRow => {
      const byte = this.bytes.get(id)
      const row = allocate(sessionKeyBytes + 1)
      row[putSessionKey(row, id as SessionId, 8 * tableSpan)] = byte ?? 0
      return { session: id as SessionId, block: 8 * tableSpan, bytes: byte === undefined ? null : row }
    })
    this.changed.clear()
    return rows
  }
}

/** The highest number that a key can have. */
const highest = Number.MAX_SAFE_INTEGER

describe("the tables of a state", () => {
  it("come back from one store, each with its own rows, also under the ids of another table", () => {
    const state = new MemoryStateStore.MemoryState()
    const store = MemoryStateStore.make(state)
    const ledger = new Ledger()
    const tables = new RowTables([ledger])
    const session = tables.sessions.openClient(7 as LogIndex, null, null)
    const found = tables.sessions.find(session)!
    // The highest sequence that a client may use has the highest block.
    tables.sessions.add(found, highest, 1, 5, 6, 0)
    for (const id of [0, session, highest]) ledger.set(id, id % 251)
    ledger.set(9, 1)
    const save = (index: number) =>
      Effect.runSync(store.checkpoint(checkpoint(index, [], { sessions: tables.takeRows() })))
    save(1)
    ledger.set(9, null)
    save(2)
    assert.deepStrictEqual(tables.takeRows(), [])

    const loadedLedger = new Ledger()
    const loaded = new RowTables([loadedLedger])
    assert.isNull(loaded.load(store.sessionsUnsafe()))
    assert.deepStrictEqual(loadedLedger.bytes, new Map([0, session, highest].map((id) => [id, id % 251])))
    assert.strictEqual(loaded.sessions.count, 1)
    assert.isAtLeast(loaded.sessions.find(session)!.window.find(highest), 0)
    assert.deepStrictEqual(loaded.takeRows(), [], "what was loaded has not changed")
  })

  it("are refused by a program that does not know one of them", () => {
    const ledger = new Ledger()
    ledger.set(4, 1)
    const rows = new RowTables([ledger]).takeRows().map(({ bytes }) => bytes!)
    assert.match(new RowTables().load(rows) ?? "", /does not know table 8/)
    assert.match(new RowTables([new Ledger()]).load([new Uint8Array(3)]) ?? "", /cut off/)
  })
})

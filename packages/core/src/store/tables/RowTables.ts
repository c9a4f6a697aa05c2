/**
 * The replicated state beside keys and history, such as write sessions. Each part is a table of rows. Checkpoints and
 * snapshots contain the rows, and a `StateStore` need not read them.
 *
 * The key of a row is two numbers up to 2^53 - 1 (`domain/SessionRow.ts`). The first is for the table to choose, such
 * as the id of a session. The second is the number of the table times 2^48, plus a number below 2^48 that is again for
 * the table to choose. Write sessions are table 0: their second number is a block of 64 sequences and always below
 * 2^48.
 *
 * A program that does not know a table rejects its rows as damaged. So a new table needs a level
 * (`domain/Features.ts`), and must have no rows until the membership has that level.
 */
import { sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import type { StateStore } from "../../ports/StateStore.ts"
import { KeyExpiry } from "../expiry/KeyExpiry.ts"
import { Fingerprint } from "./Fingerprint.ts"
import { Indexes } from "./Indexes.ts"
import { LeaseMarks } from "./LeaseMarks.ts"
import { Leases } from "./Leases.ts"
import { SessionOwners } from "./SessionOwners.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"
import { TermStarts } from "./TermStarts.ts"
import { Tokens } from "./Tokens.ts"
import { WriteSessions } from "./WriteSessions.ts"

export { type RowTable, tableSpan } from "./TableRow.ts"

/** The tables of one state. */
export class RowTables {
  readonly sessions = new WriteSessions()
  /** The changes of the other tables that are in no digest yet. */
  readonly fingerprint = new Fingerprint()
  readonly leases = new Leases(this.fingerprint)
  readonly ends = new KeyExpiry(this.fingerprint)
  readonly tokens = new Tokens(this.fingerprint)
  readonly sessionOwners = new SessionOwners(this.sessions, this.fingerprint)
  readonly termStarts = new TermStarts(this.fingerprint)
  readonly leaseMarks = new LeaseMarks(this.fingerprint)
  readonly indexes = new Indexes(this.fingerprint)
  /** Each at the place of its number. */
  private readonly all: ReadonlyArray<RowTable>

  constructor(others: ReadonlyArray<RowTable> = []) {
    this.all = [
      this.sessions,
      this.leases,
      this.ends,
      this.tokens,
      this.sessionOwners,
      this.termStarts,
      this.leaseMarks,
      this.indexes,
      ...others
    ]
  }

  /** Fills empty tables from a store, in small steps. Returns the first flaw. Throws `StorageFailed`. */
  *opening(store: StateStore["Service"]): Generator<void, string | null> {
    const { expiry } = store
    if (expiry !== undefined) yield* this.ends.open(expiry)
    return yield* this.loading(expiry?.otherRowsUnsafe() ?? store.sessionsUnsafe())
  }

  /** The same in one step. */
  open(store: StateStore["Service"]): string | null {
    return finish(this.opening(store))
  }

  /** Fills empty tables with all rows of a store or snapshot, one in each step. Returns the first flaw. */
  *loading(rows: Iterable<Uint8Array>): Generator<void, string | null> {
    for (const row of rows) {
      const table = this.all[tableOf(row)]
      const flaw = table === undefined ? `this version does not know table ${tableOf(row)}` : table.load(row)
      if (flaw !== null) return flaw
      yield
    }
    for (const table of this.all) table.loaded()
    return null
  }

  /** The same in one step. */
  load(rows: Iterable<Uint8Array>): string | null {
    return finish(this.loading(rows))
  }

  /** The rows that have changed since the last call. */
  takeRows(): ReadonlyArray<SessionRow> {
    return this.all.flatMap((table) => table.takeRows())
  }
}

const finish = <A>(steps: Generator<void, A>): A => {
  while (true) {
    const { done, value } = steps.next()
    if (done === true) return value
  }
}

/** A row without a whole key is left to table 0, which refuses it. */
const tableOf = (row: Uint8Array): number => row.length < sessionKeyBytes ? 0 : Math.floor(numberIn(row, 8) / tableSpan)

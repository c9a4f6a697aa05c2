/** The rules of indexes that random commands seldom reach: limits, older keys, sessions and restores. */
import { auditMachine, membership } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Command } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import type { ClusterId } from "../../src/domain/Identity.ts"
import { SnapshotReader } from "../../src/formats/SnapshotReader.ts"
import { encodeCommand, freesSpace } from "../../src/store/Commands.ts"
import { turnWork } from "../../src/store/keys/Work.ts"
import { SnapshotRenewal } from "../../src/store/SnapshotRenewal.ts"
import { RowTables } from "../../src/store/tables/RowTables.ts"
import { applyInParts, type Machine } from "../store/Machine.ts"
import {
  advanceClock,
  configure,
  declare,
  declareSpec,
  finishIndexes,
  flawOf,
  listKeys,
  put,
  putMany,
  setOp,
  startMachine,
  txn
} from "./Commands.ts"

const users = { _tag: "Prefix", prefix: "u/" as Key } as const

const withUnique = (): Machine => {
  const machine = startMachine()
  machine.apply(declare("u/", ["mail"], true))
  machine.apply(putMany([["u/a", { mail: "a" }], ["u/b", { mail: "b" }]]))
  return machine
}

/** Each record has one entry in each of the four indexes. */
const withRecords = (count: number, padding = 0, ttl?: number): Machine => {
  const machine = startMachine()
  for (const field of "abcd") machine.apply(declare("u/", [field]))
  for (let n = 0; n < count; n++) {
    machine.apply({ ...put(`u/${n}`, { a: n, b: n, c: n, d: n, pad: "x".repeat(padding) }), ...ttl && { ttl } })
  }
  return machine
}

describe("a unique index", () => {
  // fails-with: swap-counts-as-duplicate
  it("judges a command once it has all its changes", () => {
    const machine = withUnique()
    assert.strictEqual(flawOf(machine, txn(setOp("u/a", { mail: "b" }), setOp("u/b", { mail: "a" }))), "TxnDone")
    const deleteA = { _tag: "Delete", key: "u/a" as Key, previous: false } as const
    assert.strictEqual(flawOf(machine, txn(setOp("u/c", { mail: "b" }), deleteA)), "TxnDone")
    const { revision } = machine.inner
    assert.strictEqual(flawOf(machine, putMany([["other", 1], ["u/d", { mail: "b" }]])), "duplicate")
    assert.deepStrictEqual([machine.inner.revision, listKeys(machine, "other")], [revision, []])
  })

  it("changes no entry for a write of another field", () => {
    const machine = withUnique()
    const { revision } = machine.apply(put("u/a", { mail: "a", name: "Ann" }))
    const entries = listKeys(machine, ".distkv/")
    assert.deepStrictEqual(
      entries.map((key) => machine.inner.eventAt(revision, key as Key)),
      entries.map(() => undefined)
    )
  })

  it("counts a record whose time is over until it is deleted", () => {
    const machine = withUnique()
    machine.apply({ ...put("u/c", { mail: "c" }), ttl: 10 })
    machine.apply(advanceClock(1000, 0))
    assert.strictEqual(flawOf(machine, put("u/d", { mail: "c" })), "duplicate")
    machine.apply(advanceClock(1000, 1))
    assert.strictEqual(flawOf(machine, put("u/d", { mail: "c" })), "Put")
  })

  it("repeats its refusal in a session, although the value is free by then", () => {
    const machine = withUnique()
    const place = { session: machine.openSession(), sequence: 1 }
    const first = machine.apply(put("u/c", { mail: "a" }), place)
    machine.apply({ _tag: "Delete", key: "u/a" as Key, ifRevision: null })
    assert.deepStrictEqual([first._tag, machine.apply(put("u/c", { mail: "a" }), place)], ["IndexRefused", first])
  })

  it("takes the older duplicates, leaves out overlong records, and lets writes change their other fields", () => {
    const [machine, long] = [startMachine(), "x".repeat(1024)]
    machine.apply(
      putMany([["u/a", { mail: "a" }], ["u/b", { mail: "a" }], ["u/c", { mail: "a" }], ["u/d", { mail: long }]])
    )
    machine.apply(declare("u/", ["mail"], true, 2))
    finishIndexes(machine)
    assert.include(machine.inner.tables.indexes.all[0], { state: "ready", filled: 4, duplicates: 2, overlong: 1 })
    const writes = [put("u/a", { mail: "a", n: 1 }), put("u/d", { mail: long, n: 1 }), put("u/e", { mail: long })]
    assert.deepStrictEqual(writes.map((write) => flawOf(machine, write)), ["Put", "Put", "overlong"])
  })
})

describe("the limits of a command", () => {
  // fails-with: entries-are-beyond-the-limits
  it("count entries: an unlimited delete is refused, and a limited one stops earlier", () => {
    const machine = withRecords(2001)
    assert.strictEqual(flawOf(machine, { _tag: "DeleteRange", range: users }), "tooMany")
    assert.strictEqual(flawOf(machine, txn({ _tag: "DeleteRange", range: users, limit: null })), "tooMany")
    const { most, outcome, parts } = applyInParts(machine, { _tag: "DeleteRange", range: users, limit: 5000 }, turnWork)
    assert.include(outcome, { _tag: "DeletedFirst", deleted: 2000 })
    assert.isAbove(parts, 3)
    assert.isBelow(most, 1.2 * turnWork)
    assert.include(machine.apply({ _tag: "DeleteRange", range: users }), { _tag: "Deleted", deleted: 1 })
    assert.isEmpty(auditMachine(machine.inner).problems)
  })

  it("count the old values that are read", () => {
    const machine = withRecords(20, 1_000_000)
    assert.strictEqual(flawOf(machine, { _tag: "DeleteRange", range: users }), "tooLarge")
    assert.strictEqual(flawOf(machine, putMany(listKeys(machine, "u/").map((key) => [key, {}]))), "tooLarge")
    assert.include(machine.apply({ _tag: "DeleteRange", range: users, limit: 20 }), {
      _tag: "DeletedFirst",
      deleted: 16
    })
    assert.isEmpty(auditMachine(machine.inner).problems)
  })

  it("let an expiry stop earlier, and the next one continue", () => {
    const machine = withRecords(2100, 0, 10)
    const deleted = [0, 1].map(() => applyInParts(machine, advanceClock(1000, 10_000), turnWork).outcome)
    assert.deepStrictEqual(deleted.map((outcome) => outcome._tag === "Deleted" && outcome.deleted), [2000, 100])
    assert.lengthOf(listKeys(machine, ".distkv/"), 4)
  })

  it("bound the bytes of a step of the filling", () => {
    const machine = startMachine()
    for (let n = 0; n < 8; n++) machine.apply(put(`u/${n}`, { a: n, pad: "x".repeat(600_000) }))
    machine.apply(declare("u/", ["a"]))
    assert.strictEqual(finishIndexes(machine), 3)
    assert.isEmpty(auditMachine(machine.inner).problems)
  })
})

describe("definitions", () => {
  it("are limited at level 5 to four for a key, through nested prefixes in either order, and to 64", () => {
    const machine = startMachine(5)
    const limitOf = (prefix: string, field = "a") => {
      const outcome = machine.apply(declare(prefix, [field]))
      return outcome._tag === "TooManyEntries" ? outcome.limit : 0
    }
    assert.deepStrictEqual(
      ["u/a/b", "u/a", "u/x", "u/", "u", "u", "u/a/", "u/a/b/c", "u/y"].map((one) => limitOf(one)),
      [
        ...[0, 0, 0, 0, 0, 0],
        ...[4, 4, 0]
      ]
    )
    assert.strictEqual(limitOf("u", "b"), 4)
    assert.deepStrictEqual(Array.from({ length: 59 }, (_, n) => limitOf(`v${n}/`)).slice(-2), [0, 64])
  })

  // fails-with: restore-forgets-indexes
  it.each([false, true])("are kept by a new cluster, also during the filling (with leases: %s)", (keepsLeases) => {
    const machine = withUnique()
    machine.apply(declareSpec({ on: ["mail", "plan"], defaults: [null, "free"], nulls: "first" }, "token", 1))
    const snapshot = machine.snapshot()
    const into = {
      clusterId: "e".repeat(32) as ClusterId,
      membership,
      nowMs: Date.UTC(2027, 0),
      chance: 0,
      keepsLeases
    }
    const renewal = new SnapshotRenewal(into)
    const rows: Array<Uint8Array> = []
    const reader = new SnapshotReader({
      header: () => {},
      row: (row) => void (row._tag === "Session" && rows.push(row.row))
    })
    const bytes = Effect.runSync(snapshot.read(0, snapshot.id.bytes))
    for (const piece of [...renewal.push(bytes), ...renewal.end().rest]) reader.push(piece)
    const tables = new RowTables()
    assert.isNull(tables.load(rows))
    assert.deepStrictEqual(tables.indexes.all, machine.inner.tables.indexes.all)
    assert.deepStrictEqual(tables.indexes.all.map(({ state }) => state), ["ready", "filling"])
  })

  it("can be dropped on a full disk, but neither declared nor filled", () => {
    const commands: ReadonlyArray<Command> = [
      { _tag: "DropIndex", id: 1, prefix: "u/" as Key },
      { _tag: "AdvanceIndex", id: 1, drops: true, most: 1 },
      { _tag: "AdvanceIndex", id: 1, drops: false, most: 1 },
      declare("u/", ["a"])
    ]
    assert.deepStrictEqual(commands.map((command) => freesSpace(encodeCommand(command))), [true, true, false, false])
  })
})

describe("the keys below .distkv/index/", () => {
  // fails-with: index-keys-are-closed-at-any-level
  it("are ordinary until level 5, and none from then counts as an entry or as a definition", () => {
    const machine = startMachine(4)
    machine.apply(put(".distkv/index/gone", 1))
    assert.include(machine.apply({ _tag: "DeleteRange", range: { _tag: "All" } }), { deleted: 1 })
    const id = machine.inner.revision + 2
    const copy = '.distkv/index/2:u//unique/["mail"]'
    machine.apply(putMany([[`.distkv/index/2:u//${id}/sa\0x`, ""], [copy, { id, state: "ready" }]]))
    machine.apply(configure(5))
    machine.apply(declare("u/", ["mail"], true))
    assert.strictEqual(flawOf(machine, put("u/a", { mail: "a" })), "Put")
    assert.strictEqual(
      Buffer.from(machine.inner.get(copy as Key)!.value).toString(),
      `{"id":${id + 1},"state":"ready"}`
    )
  })

  // fails-with: range-delete-takes-entries
  it("are closed to every writer, and a range delete does not read them", () => {
    const machine = withRecords(1000)
    const key = listKeys(machine, ".distkv/")[0] as Key
    const writes: ReadonlyArray<Command> = [
      put(key, 1),
      putMany([[key, 1]]),
      { _tag: "Delete", key, ifRevision: null },
      txn(setOp(key, 1)),
      { _tag: "NestedTxn", forks: [], steps: [{ side: 0, operation: { _tag: "Delete", key, previous: false } }] }
    ]
    assert.deepStrictEqual(writes.map((write) => flawOf(machine, write)), writes.map(() => "closed"))
    machine.apply(putMany([[".a", 1], [".z", 1]]))
    machine.checkpoint()
    const { work } = machine.inner
    assert.include(machine.apply({ _tag: "DeleteRange", range: { _tag: "Prefix", prefix: "." as Key } }), {
      deleted: 2
    })
    assert.isBelow(machine.inner.work - work, 10_000)
    assert.lengthOf(listKeys(machine, "."), 4004)
  })
})

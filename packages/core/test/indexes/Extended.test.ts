/** What level 6 adds to the state machine: nulls, defaults, wider limits, shares, and the refusal of deep records. */
import { auditMachine } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import type { Command } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import type { LeaseId } from "../../src/domain/Lease.ts"
import { Machine } from "../store/Machine.ts"
import {
  configure,
  declare,
  declareSpec,
  finishIndexes,
  flawOf,
  listKeys,
  nest,
  put,
  putMany,
  setOp,
  startMachine,
  txn
} from "./Commands.ts"

/** The limit that refuses a declaration, or 0. */
const findLimit = (machine: Machine, command: Command): number => {
  const outcome = machine.apply(command)
  return outcome._tag === "TooManyEntries" ? outcome.limit : 0
}

/** Declares indexes until one is refused. Returns their number, and the limit. */
const declareAll = (machine: Machine, toCommand: (n: number) => Command): readonly [number, number] => {
  for (let count = 0; count <= 256; count++) {
    const limit = findLimit(machine, toCommand(count))
    if (limit > 0) return [count, limit]
  }
  return assert.fail("no declaration was refused")
}

/** The records of the first index, in its order. */
const listRecords = (machine: Machine): ReadonlyArray<string> =>
  listKeys(machine, machine.inner.tables.indexes.all[0]!.base).map((key) => key.split("\0").at(-1)!)

describe("nulls first", () => {
  const spec = { on: ["team", "mail"], unique: true, nulls: "first" }

  // fails-with: nulls-sort-last, first-field-may-be-null, later-nulls-are-left-out
  it("lists the records without a later value before all others, and none without a first one", () => {
    const machine = startMachine()
    machine.apply(declareSpec(spec))
    const mails = { a: "", b: -1e300, c: false, d: null, e: undefined, f: [] }
    machine.apply(putMany(Object.entries(mails).map(([name, mail]) => [`u/${name}`, { team: 1, mail }])))
    machine.apply(putMany([["u/g", { team: null, mail: "g" }], ["u/h", { mail: "h" }]]))
    assert.deepStrictEqual(listRecords(machine), [..."defcba"])
  })

  // fails-with: nulls-conflict
  it("never lets nulls conflict: in the filling, within a write, or with an earlier one", () => {
    const machine = startMachine()
    machine.apply(putMany([["u/a", { team: 1 }], ["u/b", { team: 1, mail: null }]]))
    machine.apply(declareSpec(spec))
    assert.include(machine.inner.tables.indexes.all[0], { state: "ready", duplicates: 0 })
    assert.strictEqual(flawOf(machine, txn(setOp("u/c", { team: 2 }), setOp("u/d", { team: 2 }))), "TxnDone")
    assert.strictEqual(flawOf(machine, put("u/e", { team: 1 })), "Put")
    assert.lengthOf(listRecords(machine), 5)
  })

  it("takes no string and no key for a null", () => {
    const machine = startMachine()
    machine.apply(declareSpec(spec))
    const record = { team: "a", mail: "\0a\0" }
    assert.deepStrictEqual(["u/b", "u/a\0"].map((key) => flawOf(machine, put(key, record))), ["Put", "duplicate"])
  })
})

describe("a default", () => {
  // fails-with: default-is-ignored, default-replaces-null, default-reaches-below-a-string
  it("stands for a missing field of older and of new records, and for nothing else", () => {
    const machine = startMachine()
    machine.apply(putMany([["u/a", {}], ["u/b", { plan: { id: "basic" } }], ["u/c", { plan: { id: null } }]]))
    machine.apply(declareSpec({ on: ["plan.id"], defaults: ["free"] }, undefined, 1))
    machine.apply(putMany([["u/d", { plan: {} }], ["u/e", { plan: "pro" }], ["u/f", 7]]))
    finishIndexes(machine)
    assert.deepStrictEqual(listRecords(machine), [..."bad"])
  })

  it("conflicts with the same value in a unique index", () => {
    const machine = startMachine()
    machine.apply(declareSpec({ on: ["slot"], unique: true, defaults: [0] }))
    const writes = [put("u/a", {}), put("u/b", { slot: 0 }), put("u/b", {}), put("u/a", { slot: 0 })]
    assert.deepStrictEqual(writes.map((write) => flawOf(machine, write)), ["Put", "duplicate", "duplicate", "Put"])
  })

  // fails-with: defaults-are-no-identity, nulls-are-no-identity
  it("is part of the identity of an index, as the order of nulls is, but the owner is not", () => {
    const machine = startMachine()
    const variants = [{}, { defaults: [1, null] }, { defaults: ["1", null] }, { defaults: [null, 1] }, {
      nulls: "first"
    }]
    for (const owner of ["ann", "bob"]) {
      for (const rest of variants) machine.apply(declareSpec({ on: ["a", "b"], ...rest }, owner))
    }
    assert.deepStrictEqual(machine.inner.tables.indexes.all.map(({ owner }) => owner), variants.map(() => "ann"))
  })
})

describe("the limits", () => {
  // fails-with: limits-stay-narrow
  it("of a key rise from 4 to 16 with the level", () => {
    const machine = startMachine(5)
    assert.deepStrictEqual(declareAll(machine, (n) => declare("u/", [`old${n}`])), [4, 4])
    machine.apply(configure(6))
    assert.deepStrictEqual(declareAll(machine, (n) => declare(n % 2 === 0 ? "u/a" : "u", [`new${n}`])), [12, 16])
    assert.strictEqual(findLimit(machine, declare("u/b", ["beside"])), 0)
  })

  it("of a store rise from 64 to 256", () => {
    const machine = startMachine(5)
    assert.deepStrictEqual(declareAll(machine, (n) => declare(`old${n}/`, ["a"])), [64, 64])
    machine.apply(configure(6))
    assert.deepStrictEqual(declareAll(machine, (n) => declare(`new${n}/`, ["a"])), [192, 256])
  })

  // fails-with: token-takes-all-indexes, tokens-have-one-share
  it("give each owner half of what is free, and the rest to callers without one", () => {
    const machine = startMachine()
    const toCommand = (owner?: string) => (n: number) => declareSpec({ prefix: `${owner}${n}/`, on: ["a"] }, owner)
    const [ann, bob, admin] = [toCommand("ann"), toCommand("bob"), toCommand()]
    assert.deepStrictEqual([ann, bob].map((one) => declareAll(machine, one)), [[128, 256], [64, 256]])
    assert.strictEqual(findLimit(machine, ann(0)), 0, "an index that exists needs no room")
    const { id, prefix } = machine.inner.tables.indexes.all.at(-1)!
    machine.apply({ _tag: "DropIndex", id, prefix })
    finishIndexes(machine)
    assert.deepStrictEqual([bob(100), bob(101)].map((one) => findLimit(machine, one)), [0, 256])
    assert.deepStrictEqual(declareAll(machine, admin), [64, 256])
  })
})

describe("a record that is too deep", () => {
  const deep = { mail: "a", rest: nest(100) }

  const withIndexes = (level = 6): Machine => {
    const machine = startMachine(level)
    machine.apply(declare("u/", ["mail"]))
    machine.apply(declare("u/a", ["mail"], true))
    return machine
  }

  // fails-with: deep-record-passes-a-unique-index
  it("is refused by a unique index, in every kind of write and without a trace", () => {
    const machine = withIndexes()
    const { revision, tables: { indexes } } = machine.inner
    const writes: ReadonlyArray<Command> = [
      put("u/a", deep),
      { ...put("u/a", deep), ttl: 1000 },
      putMany([["other", 1], ["u/a", deep]]),
      txn(setOp("u/b", { mail: "b" }), setOp("u/a", deep)),
      { _tag: "NestedTxn", forks: [], steps: [{ side: 0, operation: setOp("u/a", deep) }] }
    ]
    const refusal = { _tag: "IndexRefused", revision, index: indexes.all[1]!.id, flaw: "tooDeep" } as const
    assert.deepStrictEqual(writes.map((write) => machine.apply(write)), writes.map(() => refusal))
    assert.strictEqual(machine.inner.revision, revision)
    assert.strictEqual(flawOf(machine, put("u/a", { mail: "a", rest: nest(99) })), "Put")
  })

  // fails-with: plain-index-refuses-deep-records, binary-value-counts-as-deep
  it("is stored below a plain index, on a lease, and if it is no text", () => {
    const [machine, lease] = [withIndexes(), 1 as LeaseId]
    machine.apply({ _tag: "GrantLease", lease, ttl: 9, owner: null })
    const binary = Buffer.concat([Buffer.from("[".repeat(101)), Buffer.of(0xff)])
    const writes = [put("u/b", deep), { ...put("u/a1", deep), leaseId: lease }, { ...put("u/a2", 0), value: binary }]
    assert.deepStrictEqual(writes.map((write) => flawOf(machine, write)), ["Put", "Put", "Put"])
    const leaveLease = { ...put("u/a1", 0), value: new Uint8Array(), keepValue: true as const }
    assert.strictEqual(flawOf(machine, leaveLease), "tooDeep")
  })

  it("is stored at level 5, and stays afterwards until it is repaired or deleted", () => {
    const machine = withIndexes(5)
    assert.deepStrictEqual(["u/a1", "u/a2"].map((key) => flawOf(machine, put(key, deep))), ["Put", "Put"])
    machine.apply(configure(6))
    machine.apply(declare("u/", ["mail"], true))
    assert.isEmpty(machine.inner.tables.indexes.unfinished)
    const writes: ReadonlyArray<Command> = [
      put("u/a1", deep),
      put("u/a1", { mail: "a" }),
      { _tag: "Delete", key: "u/a2" as Key, ifRevision: null }
    ]
    assert.deepStrictEqual(writes.map((write) => flawOf(machine, write)), ["tooDeep", "Put", "Deleted"])
    assert.isEmpty(auditMachine(machine.inner).problems)
  })

  it("is refused again in its session, also after a snapshot and a drop", () => {
    const source = withIndexes()
    const place = { session: source.openSession(), sequence: 1 }
    const first = source.apply(put("u/a", deep), place)
    const machine = Machine.of(source)
    machine.apply({ _tag: "DropIndex", id: machine.inner.tables.indexes.all[1]!.id, prefix: "u/a" as Key })
    assert.deepStrictEqual([first._tag, machine.apply(put("u/a", deep), place)], ["IndexRefused", first])
    assert.strictEqual(flawOf(machine, put("u/a", deep)), "Put")
  })
})

// fails-with: row-forgets-the-owner
it("a snapshot has the defaults, nulls and owners, and a filling goes on with them", () => {
  const source = startMachine()
  source.apply(putMany([["u/a", {}], ["u/b", { plan: "basic" }], ["u/c", { at: 1 }]]))
  source.apply(declareSpec({ on: ["plan", "at"], defaults: ["free\ud800", null], nulls: "first" }, "ann", 1))
  const machine = Machine.of(source)
  assert.deepStrictEqual(machine.inner.tables.indexes.all, source.inner.tables.indexes.all)
  assert.include(machine.inner.tables.indexes.all[0], { state: "filling", owner: "ann" })
  finishIndexes(machine)
  assert.deepStrictEqual(listRecords(machine), [..."bac"])
})

/** Tests how txns are executed, on a state machine alone. */
import { makePrng } from "@distkv/simulator"
import { drawTxn, executeTxn, responseText, SequentialStore } from "@distkv/simulator/internal"
import { assert, describe, it, vi } from "@effect/vitest"
import type { CommandOf, Outcome } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import type { Revision } from "../../src/domain/Position.ts"
import {
  maxTxnBytes,
  maxTxnEntries,
  type PastReadSizes,
  type TxnOperation,
  type TxnResponse
} from "../../src/domain/Txn.ts"
import { txnCommand } from "../../src/requests/TxnChecks.ts"
import { encodeCommand, freesSpace } from "../../src/store/Commands.ts"
import { TxnRun } from "../../src/store/commands/TxnRun.ts"
import { applyInParts, Machine } from "./Machine.ts"

type Txn = CommandOf<"GuardedTxn">
type Done = Extract<Outcome, { readonly _tag: "TxnDone" }> & { readonly responses?: ReadonlyArray<TxnResponse> | null }

const txnOf = (whenHeld: ReadonlyArray<TxnOperation>): Txn => ({
  _tag: "GuardedTxn",
  guards: [],
  whenHeld,
  otherwise: []
})

const filled = (keys: number): Machine => {
  const machine = new Machine()
  for (let first = 0; first < keys; first += 100) {
    const puts = Array.from({ length: 100 }, (_, i) => ({
      key: `k${String(first + i).padStart(5, "0")}` as Key,
      value: new Uint8Array(1)
    }))
    machine.apply({ _tag: "Txn", puts })
  }
  return machine
}

describe("a txn", () => {
  it("does the same at once and in parts, on all layers of the state, as on the sequential store", () => {
    for (let seed = 1; seed <= 20; seed++) {
      const random = makePrng(seed)
      const [whole, parted, model] = [new Machine(), new Machine(), new SequentialStore()]
      let serial = 0
      for (let i = 0; i < 60; i++) {
        const drawn = drawTxn(random, 8, model.revision, () => `v${serial++}`)
        const command = txnCommand(drawn.txn, 1000) as Txn
        // The past is read by the node that answers, so it is not part of an outcome.
        const isPast = [...command.whenHeld, ...command.otherwise].some((op) => "at" in op && op.at !== null)
        const expected = executeTxn(command, model.entries, model.revision, () => model.entries)!
        const first = whole.apply(command) as Done
        const second = applyInParts(parted, command, 600, (part) => {
          if (part === 2 && parted.inner.isFrozen) parted.thaw()
        }).outcome
        model.execute(command)
        const place = `seed ${seed}, txn ${i}: ${JSON.stringify(drawn.txn)}`
        if (!isPast && first._tag === "TxnDone") {
          assert.deepStrictEqual(first.responses?.map(responseText), expected.responses, place)
        }
        assert.deepStrictEqual(second, first, place)
        assert.strictEqual(whole.inner.revision, model.revision, place)
        assert.deepStrictEqual(parted.inner.counters, whole.inner.counters, place)
        if (random.chance(0.2)) whole.checkpoint()
        if (random.chance(0.3) && !parted.inner.isFrozen) parted.freeze()
      }
    }
  })

  it("takes as many turns as it needs, and looks at deleted ranges only once", () => {
    const machine = filled(9900)
    const range = { _tag: "Prefix", prefix: "k" as Key } as const
    const { most, outcome, parts } = applyInParts(
      machine,
      txnOf(Array.from({ length: 128 }, () => ({ _tag: "DeleteRange", range, limit: null }))),
      200_000
    )
    assert.deepStrictEqual([(outcome as Done).deleted, outcome.revision], [9900, 100])
    assert.isAbove(parts, 10)
    assert.isBelow(most, 400_000)
    // 128 times the range would be 600 parts.
    assert.isBelow(parts, 60)
  })

  it("begins at most one scan for each range delete, and none in a range that it has found empty", () => {
    const { inner } = filled(300)
    const scans = vi.spyOn(inner, "candidates")
    const { revision } = inner
    for (const [prefix, expected] of [["k", 128], ["none", 1]] as const) {
      scans.mockClear()
      const range = { _tag: "Prefix", prefix: prefix as Key } as const
      const txn = txnOf(Array.from({ length: 128 }, () => ({ _tag: "DeleteRange", range, limit: 2 })))
      new TxnRun(inner, txn, { at: revision, revision, readableFrom: revision, tables: null }).goOn(Infinity)
      assert.strictEqual(scans.mock.calls.length, expected, prefix)
    }
  })

  it("is accepted on a full disk if neither branch sets a key", () => {
    const set: TxnOperation = { _tag: "Set", key: "x" as Key, value: new Uint8Array(1), previous: false, leaseId: null }
    const remove: TxnOperation = { _tag: "Delete", key: "x" as Key, previous: false }
    const isAccepted = (txn: Txn) => freesSpace(encodeCommand(txn))
    assert.isTrue(isAccepted(txnOf([remove])))
    assert.isFalse(isAccepted(txnOf([remove, set])))
    assert.isFalse(isAccepted({ ...txnOf([remove]), otherwise: [set] }))
  })

  it("is judged by what is replicated, not by what a node can still read", () => {
    const machine = filled(200)
    machine.apply({ _tag: "Compact", revision: 2 as Revision })
    const set: TxnOperation = { _tag: "Set", key: "x" as Key, value: new Uint8Array(1), previous: false, leaseId: null }
    const at = (revision: number): Txn => txnOf([set, { _tag: "Get", key: "k00000" as Key, at: revision as Revision }])
    assert.deepStrictEqual<unknown>(machine.apply(at(1)), { _tag: "Compacted", revision: 2, compactRevision: 2 })
    assert.deepStrictEqual<unknown>(machine.apply(at(3)), { _tag: "Future", revision: 2 })
    const done = { _tag: "TxnDone", revision: 3, succeeded: true, deleted: 0, responses: null }
    assert.deepStrictEqual<unknown>(machine.apply(at(2)), done)
  })

  it("adds the measured reads of the past to its own, and refuses those that were not measured", () => {
    const machine = filled(300)
    const key = "k00000" as Key
    const none = { entries: 0, bytes: 0 }
    const apply = (sizes: Partial<PastReadSizes>): unknown =>
      machine.apply({
        ...txnOf([{ _tag: "Get", key, at: 2 as Revision }, { _tag: "Delete", key, previous: true }]),
        pastReads: { from: 0 as Revision, to: 3 as Revision, whenHeld: none, otherwise: none, ...sizes }
      })
    const excess = { _tag: "TooManyEntries", revision: 3 }
    const full = { entries: maxTxnEntries, bytes: maxTxnBytes }
    assert.deepStrictEqual(apply({ whenHeld: { ...full, bytes: 0 } }), { ...excess, limit: maxTxnEntries })
    assert.deepStrictEqual(apply({ whenHeld: { ...full, entries: 0 } }), { ...excess, limit: maxTxnBytes })
    assert.deepStrictEqual(apply({ to: 1 as Revision }), { _tag: "Future", revision: 3 })
    assert.deepStrictEqual(apply({ from: 3 as Revision }), { _tag: "Compacted", revision: 3, compactRevision: 3 })
    const fitting = { entries: maxTxnEntries - 1, bytes: maxTxnBytes - key.length - 1 }
    assert.deepInclude(apply({ whenHeld: fitting, otherwise: full }), { _tag: "TxnDone", revision: 4 })
  })

  it("is the same to its session, however its reads of the past were measured", () => {
    const machine = filled(100)
    const place = { session: machine.openSession(), sequence: 1 }
    const txn = txnOf([{ _tag: "Delete", key: "k00000" as Key, previous: false }])
    machine.apply(txn, place)
    const size = { entries: 1, bytes: 1 }
    const pastReads = { from: 0 as Revision, to: 2 as Revision, whenHeld: size, otherwise: size }
    assert.deepInclude(machine.apply({ ...txn, pastReads }, place), { _tag: "TxnDone", deleted: 1 })
  })
})

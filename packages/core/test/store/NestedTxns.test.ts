/** The bounds of a nested txn, on a state machine alone. */
import { assert, describe, it } from "@effect/vitest"
import { sideAfter, trunk } from "../../src/domain/calls/NestedTxn.ts"
import type { CommandOf } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { maxTxnBytes, maxTxnEntries } from "../../src/domain/Txn.ts"
import { type ForkGuard, nestedCommand } from "../../src/requests/NestedChecks.ts"
import { encodeCommand, freesSpace } from "../../src/store/Commands.ts"
import { Op } from "../../src/Txn.ts"
import { applyInParts, Machine } from "./Machine.ts"

const fork = (
  guards: ReadonlyArray<ForkGuard>,
  then: ReadonlyArray<Op> = [Op.set("x", "")],
  otherwise: ReadonlyArray<Op> = []
): CommandOf<"NestedTxn"> =>
  nestedCommand({
    forks: [{ side: trunk, guards }],
    steps: [then, otherwise].flatMap((ops, i) => ops.map((op) => ({ side: sideAfter(0, i === 0), op })))
  }, 1000) as CommandOf<"NestedTxn">

const fill = (hundreds: number, bytes: number): Machine => {
  const machine = new Machine()
  for (let n = 0; n < hundreds; n++) {
    const puts = Array.from({ length: 100 }, (_, i) => ({ key: `k${n}/${i}` as Key, value: new Uint8Array(bytes) }))
    machine.apply({ _tag: "Txn", puts })
  }
  return machine
}

const allExist: ForkGuard = { every: { prefix: "k" }, test: { target: "version", op: ">", operand: 0 } }

describe("a nested txn", () => {
  it("compares 10,000 entries over several turns, and no more", () => {
    const machine = fill(100, 1)
    const { most, outcome, parts } = applyInParts(machine, fork([allExist]), 200_000)
    assert.include(outcome, { _tag: "TxnDone", succeeded: true })
    assert.isAbove(parts, 5)
    assert.isBelow(most, 400_000)
    const beyond = fork([allExist, { empty: { prefix: "y" } }], [], [Op.set("y", "")])
    assert.include(machine.apply(beyond), { _tag: "TooManyEntries", limit: maxTxnEntries })
    assert.strictEqual(machine.inner.revision, outcome.revision)
  })

  it("compares at most 16 MiB of values", () => {
    const machine = fill(1, 16_384)
    const values: ForkGuard = { every: { prefix: "k" }, test: { target: "value", op: "!=", operand: "" } }
    const repeat = (times: number, guard: ForkGuard) => machine.apply(fork(Array.from({ length: times }, () => guard)))
    assert.deepStrictEqual([repeat(10, values)._tag, repeat(11, allExist)._tag], ["TxnDone", "TxnDone"])
    assert.include(repeat(11, values), { _tag: "TooManyEntries", limit: maxTxnBytes })
  })

  it("has the limits of a branch on its path, and only there", () => {
    const machine = new Machine()
    const sets = Array.from({ length: 129 }, (_, i) => Op.set(`k${i}`, ""))
    for (const faulty of [sets, [Op.set("a", ""), Op.delete("a")]]) {
      assert.strictEqual(machine.apply(fork([], faulty))._tag, "TooManyEntries")
      assert.strictEqual(machine.apply(fork([], sets.slice(1), faulty))._tag, "TxnDone")
    }
    assert.strictEqual(machine.inner.revision, 2)
  })

  it("is accepted on a full disk only if no side sets a key", () => {
    assert.isTrue(freesSpace(encodeCommand(fork([], [Op.delete("a")], [Op.get("a")]))))
    assert.isFalse(freesSpace(encodeCommand(fork([], [Op.delete("a")], [Op.set("a", "")]))))
  })
})

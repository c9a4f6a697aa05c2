/** A range delete that takes several turns is the same as one that takes none. */
import { makePrng } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import type { Key } from "../../src/domain/Entry.ts"
import type { LogIndex, Term } from "../../src/domain/Position.ts"
import { stamp } from "../../src/formats/RecordCodec.ts"
import { encodeCommand } from "../../src/store/Commands.ts"
import { rowWork } from "../../src/store/keys/Work.ts"
import { applyInParts, Machine } from "./Machine.ts"

const value = new Uint8Array(1)

/** Puts so many keys in a drawn order; a part of them is checkpointed, another one frozen, and the rest neither. */
const filled = (keys: number): Machine => {
  const machine = new Machine()
  const random = makePrng(7)
  const names = random.shuffle(Array.from({ length: keys }, (_, i) => `${i % 2 === 0 ? "a" : "b"}/${i}`))
  for (const [i, name] of names.entries()) {
    machine.apply({ _tag: "Put", key: name as Key, value, ifRevision: null, previous: false, leaseId: null })
    if (i === Math.floor(keys / 3)) machine.checkpoint()
    if (i === Math.floor(keys / 2)) machine.freeze()
  }
  return machine
}

const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

describe("a range delete", () => {
  it("deletes the same in parts as at once, even if a checkpoint ends in between", () => {
    const keys = 5000
    const [whole, parted] = [filled(keys), filled(keys)]
    const command = { _tag: "DeleteRange", range: { _tag: "Prefix", prefix: "a/" as Key } } as const
    const outcome = whole.apply(command)
    const { inner } = parted
    const entry = stamp(encodeCommand(command), 1 as Term, (inner.applied + 1) as LogIndex)
    let parts = 1
    for (; !inner.prepare(entry, inner.work + 100_000); parts++) {
      assert.lengthOf([...inner.scan(everything)], keys, "nothing is seen of it yet")
      if (parts === 5) parted.thaw()
    }
    assert.isAbove(parts, 10)
    assert.deepStrictEqual(inner.apply(entry), outcome)
    assert.deepStrictEqual<unknown>(outcome, { _tag: "Deleted", revision: keys + 1, deleted: keys / 2 })
    assert.deepStrictEqual([...inner.scan(everything)], [...whole.inner.scan(everything)])
    assert.deepStrictEqual(inner.counters, whole.inner.counters)
  })

  it("with a limit reads only one entry more than it deletes", () => {
    const machine = filled(3000)
    machine.inner.order(Number.POSITIVE_INFINITY)
    const before = machine.inner.work
    const { outcome } = applyInParts(machine, { _tag: "DeleteRange", range: { _tag: "All" }, limit: 2 }, 100_000)
    assert.deepStrictEqual<unknown>(outcome, { _tag: "DeletedFirst", revision: 3001, deleted: 2 })
    assert.isBelow(machine.inner.work - before, 20 * rowWork)
  })
})

describe("a scan", () => {
  it("costs what its range holds, however much has changed elsewhere", () => {
    const { inner } = filled(20_000)
    const work = (prefix: string, reverse: boolean) => {
      const before = inner.work
      const found = Array.from(inner.scan({ ...everything, prefix, reverse }), ({ key }) => key)
      return { found, work: inner.work - before }
    }
    work("a/", false)
    const { found, work: least } = work("a/1999", false)
    assert.deepStrictEqual<unknown>(found, ["a/19990", "a/19992", "a/19994", "a/19996", "a/19998"])
    assert.isBelow(least, 20 * 1024)
    assert.deepStrictEqual(work("a/1999", true).found, [...found].reverse())
  })
})

import { membershipOf } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import type { Command } from "../../src/domain/Command.ts"
import { compareKeys, type Entry, type Key } from "../../src/domain/Entry.ts"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import type { Revision } from "../../src/domain/Position.ts"
import type { Scan } from "../../src/ports/StateStore.ts"
import { RangeAt } from "../../src/store/keys/RangeAt.ts"
import { Machine } from "./Machine.ts"

const Name = Schema.Literals(["a", "ab", "b", "ba", "\ue000", "\u{10000}"])

const Step = Schema.TaggedUnion({
  Put: { name: Name },
  Delete: { name: Name },
  DeleteSome: { prefix: Schema.Literals(["a", "b"]) },
  Freeze: {},
  Save: {},
  Thaw: {},
  Compact: { back: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 6 })) }
})
type Step = typeof Step.Type

const configure = (features = ownFeatures): Command => ({
  _tag: "Configure",
  membership: membershipOf(["n1"], { features })
})

const put = (name: string, value: string): Command => ({
  _tag: "Put",
  key: name as Key,
  value: new TextEncoder().encode(value),
  ifRevision: null,
  previous: false,
  leaseId: null
})

const deletion = (name: string): Command => ({ _tag: "Delete", key: name as Key, ifRevision: null })

const everything: Scan = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

/** All of an entry in a line. */
const line = ({ createRevision, key, leaseId, modRevision, value, version }: Entry): string =>
  [key, new TextDecoder().decode(value), createRevision, modRevision, version, leaseId].join()

const copied = (entry: Entry): Entry => ({ ...entry, value: entry.value.slice() })

/** A machine, and everything that it held at each revision. */
const world = (features = ownFeatures) => {
  const machine = new Machine()
  machine.apply(configure(features))
  const moments = new Map<number, ReadonlyArray<Entry>>()
  let frozen = false
  const note = () => void moments.set(machine.inner.revision, [...machine.inner.scan(everything)].map(copied))
  note()
  const freeze = () => {
    if (!frozen) machine.freeze()
    frozen = true
  }
  const thaw = () => {
    if (frozen) machine.thaw()
    frozen = false
  }
  const run = (command: Command) => {
    const outcome = machine.apply(command)
    note()
    return outcome
  }
  return { machine: machine.inner, moments, run, freeze, save: () => machine.save(), thaw }
}

const play = ({ freeze, machine, run, save, thaw }: ReturnType<typeof world>, steps: ReadonlyArray<Step>) => {
  for (const [i, step] of steps.entries()) {
    switch (step._tag) {
      case "Put":
        run(put(step.name, `${i}`))
        break
      case "Delete":
        run(deletion(step.name))
        break
      case "DeleteSome":
        run({ _tag: "DeleteRange", range: { _tag: "Prefix", prefix: step.prefix as Key } })
        break
      case "Freeze":
        freeze()
        break
      case "Save":
        save()
        break
      case "Thaw":
        thaw()
        break
      case "Compact":
        run({ _tag: "Compact", revision: Math.max(0, machine.revision - step.back) as Revision })
    }
  }
}

/** Reads a key to the end, however many calls that takes. */
const entryAt = (machine: Machine["inner"], key: string, at: number, keysOnly = false): Entry | null => {
  let found = machine.entryAt(key as Key, at as Revision, keysOnly)
  while (typeof found === "number") {
    const from = found
    found = machine.entryAt(key as Key, at as Revision, keysOnly, from)
    if (typeof found === "number") assert.isBelow(found, from, "the search does not advance")
  }
  return found
}

describe("the past", () => {
  it.prop("is what the store was at each revision that can be read", [
    Schema.Array(Step),
    Schema.Struct({ from: Schema.NullOr(Name), to: Schema.NullOr(Name), reverse: Schema.Boolean }),
    Schema.Boolean,
    Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 4 }))
  ], ([steps, bounds, keysOnly, page]) => {
    const subject = world()
    play(subject, steps)
    const { machine, moments } = subject
    assert.strictEqual(machine.readableFrom, machine.counters.compactRevision)
    const shown = (entry: Entry): string => line(keysOnly ? { ...entry, value: new Uint8Array(0) } : entry)
    for (let at = Math.max(1, machine.readableFrom); at <= machine.revision; at++) {
      const moment = moments.get(at)!
      for (const name of Name.literals) {
        const expected = moment.filter(({ key }) => key === name).map(shown)
        const found = entryAt(machine, name, at, keysOnly)
        assert.deepStrictEqual(found === null ? [] : [line(found)], expected, `${name} at ${at}`)
      }
      const scan: Scan = { ...everything, ...bounds, keysOnly }
      const expected = moment.filter(({ key }) =>
        (bounds.from === null || compareKeys(key, bounds.from) >= 0) &&
        (bounds.to === null || compareKeys(key, bounds.to) < 0)
      ).map(shown)
      if (bounds.reverse) expected.reverse()
      const range = new RangeAt(machine, scan, at as Revision)
      const taken: Array<string> = []
      // A page at a time, and now and then with no work left.
      for (let calls = 0;; calls++) {
        let left = page
        const most = calls % 2 === 0 ? machine.work + 1 : Number.POSITIVE_INFINITY
        const end = range.take(most, (entry) => {
          taken.push(line(entry))
          return --left > 0
        })
        if (end === "done") break
        if (end === "full") assert.strictEqual(left, 0)
        assert.isBelow(calls, 100)
      }
      assert.deepStrictEqual(taken, expected, `the range at ${at}`)
    }
  }, { arbitrary: { runs: 1500, size: 40 } })

  it("follows a key back through more changes than one call looks at", () => {
    const { machine, run } = world()
    for (let i = 2; i <= 300; i++) run(put("a", `${i}`))
    const calls: Array<Revision> = []
    let found = machine.entryAt("a" as Key, 2 as Revision, false)
    for (; typeof found === "number"; found = machine.entryAt("a" as Key, 2 as Revision, false, found)) {
      calls.push(found)
    }
    assert.strictEqual(found?.modRevision, 2)
    assert.deepStrictEqual(calls.length, 4)
    run(deletion("a"))
    run(put("a", "new"))
    assert.isNull(entryAt(machine, "a", 301))
    assert.strictEqual(entryAt(machine, "a", 300)?.version, 299)
  })

  it("finds an entry of the last checkpoint behind any number of later changes", () => {
    const { freeze, machine, run, thaw } = world()
    run(put("a", "saved"))
    freeze()
    thaw()
    for (let changes = 1; changes <= 200; changes++) {
      run(put("a", `${changes}`))
      assert.strictEqual(entryAt(machine, "a", 2)?.modRevision, 2, `after ${changes} changes`)
    }
  })

  // fails-with: searches-in-a-circle
  it("finds an old entry while the store has a checkpoint that the machine still holds", () => {
    const { freeze, machine, run, save, thaw } = world()
    run(put("a", "old"))
    freeze()
    thaw()
    for (const value of ["frozen", "frozen too"]) run(put("a", value))
    freeze()
    run(put("a", "active"))
    save()
    assert.deepStrictEqual([2, 3, 4, 5].map((at) => entryAt(machine, "a", at)?.version), [1, 2, 3, 4])
  })

  it("begins a new cluster at revision 1, and cuts the history of one that is older", () => {
    const young = world()
    assert.deepStrictEqual([young.machine.revision, young.machine.readableFrom], [1, 0] as Array<unknown>)
    young.run(configure())
    assert.strictEqual(young.machine.revision, 1 as Revision)
    const old = world(ownFeatures & ~feature.past)
    for (const value of ["1", "2", "3"]) old.run(put("a", value))
    assert.isFalse(old.machine.hasPast)
    assert.deepStrictEqual([old.machine.revision, old.machine.readableFrom], [3, 3] as Array<unknown>)
    old.freeze()
    old.run(put("a", "4"))
    old.run(configure())
    const { compactRevision, historyBytes, historyCutBytes } = old.machine.counters
    assert.deepStrictEqual([old.machine.revision, compactRevision], [4, 4] as Array<unknown>)
    assert.strictEqual(historyCutBytes, historyBytes)
    old.run(put("a", "5"))
    old.run(configure())
    old.thaw()
    assert.isTrue(old.machine.hasPast)
    assert.strictEqual(old.machine.readableFrom, 4 as Revision)
    assert.strictEqual(entryAt(old.machine, "a", 4)?.version, 4)
  })
})

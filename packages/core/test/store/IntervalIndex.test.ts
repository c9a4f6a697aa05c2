/** Compares the index with a search of all intervals. */
import { makePrng, type Prng } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { compareKeys } from "../../src/domain/Entry.ts"
import { isWithin, type KeyInterval, keysWith, onlyKey } from "../../src/domain/KeyInterval.ts"
import { IntervalIndex } from "../../src/raft/watches/IntervalIndex.ts"

const characters = ["a", "b", "\0", "\ud7ff", "\uffff", "\u{10000}", "\u{10ffff}"]

const textOf = (random: Prng, most: number): string =>
  Array.from({ length: random.int(0, most) }, () => random.pick(characters)).join("")

/** An open end sorts behind all others. */
const endOf = ({ to }: KeyInterval): string => to ?? "\u{10ffff}".repeat(9)

describe("the index of intervals", () => {
  it("finds each interval that contains a key, and no other", () => {
    const random = makePrng(11)
    const text = (most: number) => textOf(random, most)
    const index = new IntervalIndex<KeyInterval>()
    const all: Array<KeyInterval> = []
    for (let step = 0; step < 3000; step++) {
      const [a, b] = [text(3), text(3)].sort(compareKeys) as [string, string]
      const drawn = random.pick([onlyKey(a), keysWith(a), { from: a, to: b === a ? null : b }])
      const known = all.findIndex(({ from, to }) => from === drawn.from && to === drawn.to)
      assert.strictEqual(index.get(drawn), all[known])
      if (known < 0) {
        all.push(drawn)
        index.add(drawn, drawn)
      } else {
        all.splice(known, 1)
        index.remove(drawn)
      }
      const key = text(4)
      assert.strictEqual(index.has(key), all.some((interval) => isWithin(interval, key)))
      const found: Array<KeyInterval> = []
      index.find(key, (interval) => found.push(interval))
      const order = (one: KeyInterval, other: KeyInterval) =>
        compareKeys(one.from, other.from) || compareKeys(endOf(one), endOf(other))
      assert.deepStrictEqual(found.sort(order), all.filter((interval) => isWithin(interval, key)).sort(order))
    }
    assert.isAbove(all.length, 50)
  })

  it("knows whether any of a few intervals contains a key", () => {
    const random = makePrng(13)
    const text = (most: number) => textOf(random, most)
    const answers = new Set<boolean>()
    for (let i = 0; i < 3000; i++) {
      const index = new IntervalIndex<KeyInterval>()
      const all = Array.from({ length: random.int(0, 8) }, () => random.pick([onlyKey, keysWith])(`a${text(1)}`))
        .concat({ from: `b${text(1)}`, to: random.pick([null, `b\uffff`, `\ud7ff`]) })
      for (const interval of all) if (index.get(interval) === undefined) index.add(interval, interval)
      const key = random.pick(["a", "b", ""]) + text(2)
      assert.strictEqual(index.has(key), all.some((interval) => isWithin(interval, key)), JSON.stringify([key, all]))
      answers.add(index.has(key))
    }
    assert.strictEqual(answers.size, 2)
  })

  it("does not look at intervals whose keys begin otherwise, even beside one of all keys", () => {
    const index = new IntervalIndex<string>()
    const looked = new Set<string>()
    const add = (name: string, { from, to }: KeyInterval) =>
      index.add({
        get from() {
          looked.add(name)
          return from
        },
        to
      }, name)
    for (let i = 100; i < 600; i++) {
      add(`prefix ${i}`, keysWith(`app/${i}/`))
      add(`range ${i}`, { from: `app/${i}-a`, to: `app/${i}-k` })
    }
    add("all", keysWith(""))
    looked.clear()
    const found: Array<string> = []
    for (const key of ["app/123", "app/234/x", "app/345-0"]) index.find(key, (name) => found.push(name))
    assert.sameMembers(found, ["all", "all", "all", "prefix 234"])
    assert.sameMembers([...looked], ["all", "prefix 234", "range 345"])
  })

  it("takes a prefix as the keys that begin with it", () => {
    const random = makePrng(12)
    const text = (most: number) => textOf(random, most)
    for (let i = 0; i < 3000; i++) {
      const [prefix, key] = [text(2), text(4)]
      assert.strictEqual(isWithin(keysWith(prefix), key), key.startsWith(prefix), JSON.stringify([prefix, key]))
    }
  })
})

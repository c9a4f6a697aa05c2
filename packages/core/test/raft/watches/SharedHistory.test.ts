/** Watches that read the same history share the work, the events, and a bounded amount of memory. */
import { assert, describe, it } from "@effect/vitest"
import type { Changes } from "../../../src/DistKv.ts"
import { isWithin, type KeyInterval, keysWith, onlyKey } from "../../../src/domain/KeyInterval.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import { put } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"

/** Starts a watch whose consumer always waits. The list gets its changes. */
const listen = ({ assembly: { watches } }: NodeHarness, interval: KeyInterval, since: number, onLook = () => {}) => {
  const wanted = (key: string): boolean => (onLook(), isWithin(interval, key))
  const watch = { interval, wanted, since: since as Revision, previous: false, isRemote: false, isRelayed: true }
  const watcher = watches.open(watch)
  const seen: Array<Changes> = []
  const take = () => {
    seen.push(...watcher.takeChanges())
    watches.ask(watcher, take)
  }
  watches.ask(watcher, take)
  return { seen, isDone: () => watcher.isIdle }
}

/** Watches until the end of the history. */
const resume = (harness: NodeHarness, interval: KeyInterval, since: number, onLook?: () => void) => {
  const { isDone, seen } = listen(harness, interval, since, onLook)
  while (!isDone()) harness.assembly.watches.endTurn()
  return seen
}

const write = ({ node: { machine } }: NodeHarness, keys: ReadonlyArray<string>, bytes = 1): void => {
  for (const key of keys) machine.apply(put(1, machine.applied + 1, key, bytes))
}

describe("watches that resume one after another", () => {
  const keys = Array.from({ length: 5000 }, (_, i) => `p${i * 7 % 100}/${i % 3}`)

  it("get exactly their changes, wherever they begin", () => {
    for (const turnWork of [64 * 1024, 2 ** 21]) {
      const harness = new NodeHarness({ turnWork })
      write(harness, keys)
      for (let i = 0; i < 60; i++) {
        const ranges = [onlyKey(`p${i}/1`), keysWith(`p${i % 10}`), { from: `p${i}/1`, to: `p${i}/2` }, keysWith("")]
        const [interval, since] = [ranges[i % 4]!, 1 + (4000 + i * 2311) % 5000]
        const expected = keys.flatMap((key, at) => at + 1 >= since && isWithin(interval, key) ? at + 1 : [])
        assert.deepStrictEqual(resume(harness, interval, since).map(({ revision }): number => revision), expected)
      }
    }
  })

  it("do not each look at all keys", () => {
    const harness = new NodeHarness()
    write(harness, keys)
    let looks = 0
    for (let i = 0; i < 100; i++) assert.lengthOf(resume(harness, keysWith(`p${i}/`), 1, () => looks++), 50)
    assert.isBelow(looks, 3 * keys.length)
  })

  it("keep a bounded part of a large history, and nothing for long", () => {
    const harness = new NodeHarness()
    const { history } = harness.assembly.watches
    const MiB = 2 ** 20
    write(harness, Array.from({ length: 1000 }, (_, i) => `k${i % 2}`), MiB / 8)
    resume(harness, onlyKey("k0"), 1)
    assert.strictEqual(history.bytes, 0, "a watch that is alone")
    assert.lengthOf(resume(harness, onlyKey("k1"), 1), 500)
    assert.closeTo(history.bytes, 72 * MiB, 9 * MiB)
    harness.elapse(3000).deliver({ _tag: "GoOn" })
    assert.strictEqual(history.bytes, 0)
  })
})

it("relayed watches get the same object for an event, so that it is encoded once", () => {
  const harness = new NodeHarness()
  const live = [onlyKey("k"), keysWith("")].map((interval) => listen(harness, interval, 1).seen)
  write(harness, ["k"])
  harness.assembly.watches.endTurn()
  assert.strictEqual(live[0]![0]!.events[0], live[1]![0]!.events[0])
  write(harness, Array.from({ length: 300 }, () => "other"))
  const [, second, third] = [1, 2, 3].map(() => resume(harness, onlyKey("k"), 1))
  assert.strictEqual(second![0]!.events[0], third![0]!.events[0])
})

import { makePrng } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import type { Footprint } from "../../src/domain/calls/Footprint.ts"
import { type Turn, WriteOrder } from "../../src/domain/calls/WriteOrder.ts"
import { isWithin, keysWith } from "../../src/domain/KeyInterval.ts"

const keys = ["a", "b", "c", "d"].flatMap((first) => ["1", "2", "3"].map((second) => first + second))

const changes = ({ changed, ranges }: Footprint, key: string): boolean =>
  changed.includes(key) || ranges.some((range) => isWithin(range, key))

const overlap = (a: Footprint, b: Footprint): boolean =>
  keys.some((key) =>
    changes(a, key) ? changes(b, key) || b.read.includes(key) : a.read.includes(key) && changes(b, key)
  )

it.each([5, 400])("no turn comes before an earlier one that it overlaps has left, with %i open", (most) => {
  const random = makePrng(most)
  const open: Array<Turn<number>> = []
  const released = new Set<number>()
  const release = (write: number): void => {
    const at = open.findIndex((turn) => turn.write === write)
    assert.isFalse(
      released.has(write) || open.slice(0, at).some(({ footprint }) => overlap(footprint, open[at]!.footprint))
    )
    released.add(write)
  }
  const order = new WriteOrder(release)
  for (let write = 0; write < 4000; write++) {
    const ranges = random.chance(0.3) ? [keysWith(random.pick(keys)[0]!)] : []
    open.push(order.enter(write, { changed: [random.pick(keys)], read: [random.pick(keys)], ranges }))
    if (open.at(-1)!.before === null) release(write)
    if (open.length > most) order.leave(open.splice(random.pick([0, random.int(0, most - 1)]), 1)[0]!)
    assert.isTrue(released.has(open[0]!.write))
  }
  while (open.length > 0) order.leave(open.shift()!)
  assert.isTrue(order.isEmpty)
})

it("writes that only share a guard do not wait, and a long chain needs no deep stack", () => {
  const order: WriteOrder<number> = new WriteOrder((write) => order.leave(turns[write]!))
  const turns: Array<Turn<number>> = Array.from(
    { length: 50_000 },
    (_, i) => order.enter(i, { changed: [`${i % 2}`], read: ["lock"], ranges: [] })
  )
  const first = turns.filter(({ before }) => before === null)
  assert.lengthOf(first, 2)
  for (const turn of first) order.leave(turn)
  assert.isTrue(order.isEmpty)
})

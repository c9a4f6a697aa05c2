import { expect, it } from "vitest"
import { CopySchedule } from "../../src/domain/calls/CopySchedule.ts"
import { WriteOrder } from "../../src/domain/calls/WriteOrder.ts"

it.each([1, 256, 10_000])("a map of %i entries is copied, at the cost of an entry in eight additions", (size) => {
  const schedule = new CopySchedule()
  const additions = 200_000
  const copies = Array.from({ length: additions }).filter(() => schedule.isDue(size)).length
  expect(copies).toBeGreaterThan(1)
  expect(copies * size).toBeLessThan(additions / 8)
})

it("a write still follows one that began before a copy", () => {
  const released: Array<string> = []
  const order = new WriteOrder<string>((write) => released.push(write))
  const enter = (write: string, key: string) => order.enter(write, { changed: [key], read: [], ranges: [] })
  const first = enter("first", "a")
  for (let i = 0; i < 10_000; i++) order.leave(enter("other", "b"))
  enter("second", "a")
  expect(released).toEqual([])
  order.leave(first)
  expect(released).toEqual(["second"])
})

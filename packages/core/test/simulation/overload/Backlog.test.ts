import { assert, it } from "@effect/vitest"
import { Backlog } from "../../../src/domain/overload/Backlog.ts"

// fails-with: idle-time-lowers-the-rate
it.each([[1 / 10, 5000], [1 / 3, 2000]])("small bursts do not keep shedding alive (%f of %i ms)", (share, timeout) => {
  let now = 0
  const backlog = new Backlog(share, () => now)
  const admitted = Array.from({ length: 8 }, (_, second) => {
    now = 1000 * second
    const numbers = Array.from({ length: 50 }, () => backlog.enter(now, timeout)).filter((number) => number > 0)
    now += 10
    for (const number of numbers) backlog.leave(number, true)
    if (second === 0) backlog.noteMissedTurn(now, timeout)
    return numbers.length
  })
  assert.isBelow(admitted[1]!, 50)
  assert.deepStrictEqual(admitted.slice(5), [50, 50, 50])
})

it("a few instant answers in a lull do not lengthen the queue of the overload that follows", () => {
  let now = 0
  const backlog = new Backlog(1 / 10, () => now)
  backlog.noteMissedTurn(now, 5000)
  for (; now < 200; now += 10) backlog.leave(backlog.enter(now, 5000), true)
  const queue: Array<number> = []
  for (; now < 25_000; now++) {
    queue.push(...[1, 2, 3].map(() => backlog.enter(now, 5000)).filter((number) => number > 0))
    backlog.leave(queue.shift()!, true)
  }
  assert.closeTo(queue.length, 500, 150)
})

// fails-with: bursts-prove-no-room
it.each([1000, 2000])("nor do bursts amid steady calls, which never leave the queue empty (%i ms)", (timeout) => {
  let now = 0
  const backlog = new Backlog(1 / 8, () => now)
  const admit = (count: number) => Array.from({ length: count }, () => backlog.enter(now, timeout)).filter((n) => n > 0)
  // Each call takes three steps, however many there are.
  const underWay: Array<Array<number>> = [[], [], []]
  const admitted: Array<number> = []
  backlog.noteMissedTurn(now, timeout)
  for (; now < 12_000; now += 10) {
    for (const number of underWay.shift()!) backlog.leave(number, true)
    underWay.push(admit(now % 1000 === 0 ? 200 : 1))
    if (now % 1000 === 0) admitted.push(underWay.at(-1)!.length)
  }
  assert.isBelow(admitted[1]!, 200)
  assert.deepStrictEqual(admitted.slice(9), [200, 200, 200])
})

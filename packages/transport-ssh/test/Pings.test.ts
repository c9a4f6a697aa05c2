/** How often an idle link is pinged, and how much silence it is allowed. A tick is a fifth of an election timeout. */
import { expect, it } from "vitest"
import { learnerPace, Pings } from "../src/wire/Pings.ts"

const afterPing = (...body: ReadonlyArray<number>): Pings => {
  const pings = new Pings()
  pings.takePing(Uint8Array.from(body))
  return pings
}

/** The ticks with a ping, out of 13, while Raft sends something every `beatTicks`. */
const listPings = (pings: Pings, pace: number, beatTicks = Infinity): ReadonlyArray<number> =>
  Array.from({ length: 13 }, (_, tick) => tick).filter((tick) => {
    const bytes = Math.floor(tick / beatTicks)
    const isDue = pings.isDue(bytes, 1, pace)
    if (isDue) pings.noteSent(bytes, pace)
    return isDue
  })

it("only announces its pace on a link that has heartbeats", () => {
  expect(listPings(afterPing(1), 1, 5 / 3)).toEqual([0])
  expect(listPings(afterPing(learnerPace), learnerPace, 5)).toEqual([0])
})

it("pings twice within the silence that it has announced, and at once when a learner is promoted", () => {
  const pings = afterPing(1)
  expect(listPings(pings, learnerPace)).toEqual([0, 6, 12])
  expect(listPings(pings, 1)).toEqual([0, 2, 4, 6, 8, 10, 12])
})

it("pings as often as before while it announces a slower pace", () => {
  const pings = afterPing(1)
  pings.noteSent(0, learnerPace)
  expect([1, 2].map(() => pings.isDue(0, 1, 1, learnerPace))).toEqual([false, true])
})

it.each([[[], 5], [[0], 5], [[1], 5], [[3], 15], [[255, 1], 15]])(
  "after the ping %j, allows %d ticks",
  (body, ticks) => {
    const pings = afterPing(...body)
    expect(Array.from({ length: 20 }, () => pings.isPeerSilent(0, 1)).indexOf(true) + 1).toBe(ticks)
  }
)

/** Who gets the next turn among the transactions of one process. */
import { assert, it } from "@effect/vitest"
import type { Clock } from "effect"
import { Deadline } from "../../src/transactions/Deadline.ts"
import { LocalLines, type Place } from "../../src/transactions/LocalLines.ts"

/** Each transaction has 1,000 ms, and needs 100. */
const begin = () => {
  let now = 0
  const clock = { monotonicTimeNanosUnsafe: () => BigInt(now) * 1_000_000n } as Clock.Clock
  const lines = new LocalLines()
  const enter = (...names: Array<string>): Place => lines.enter(names, new Deadline(clock, 1000), 100)
  return { elapse: (ms: number) => void (now += ms), enter, lines }
}

const readStates = (...places: Array<Place>): string => places.map(({ state }) => state).join()

it("one that cannot finish goes to the back of all its lines, and runs when nobody else can", () => {
  const { elapse, enter, lines } = begin()
  const [first, late] = [enter("a"), enter("a", "b")]
  elapse(950)
  const [a, b] = [enter("a"), enter("b")]
  lines.leave(first)
  assert.strictEqual(readStates(late, a, b), "waiting,running,running")
  lines.leave(a)
  lines.leave(a)
  assert.strictEqual(late.state, "waiting")
  lines.leave(b)
  assert.strictEqual(late.state, "running")
})

it.each([[2, "running,waiting"], [30, "waiting,running"]])(
  "one that has used half its time goes back only if the line is too long (%i behind it)",
  (count, states) => {
    const { elapse, enter, lines } = begin()
    const [first, old] = [enter("a"), enter("a")]
    elapse(600)
    const [next] = Array.from({ length: count }, () => enter("a"))
    lines.leave(first)
    assert.strictEqual(readStates(old, next!), states)
  }
)

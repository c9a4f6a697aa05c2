/** The loop of the thread of the commands, on a clock of the test. */
import { setImmediate as nextTurn } from "node:timers/promises"
import { assert, it } from "vitest"
import { CallLoop, maxStayMs } from "../../src/execution/CallLoop.ts"

/** The mailbox always has the next of `total` calls, and each takes a millisecond. */
const makeBusyLoop = (total: number, collection?: Promise<void>) => {
  const names: Array<string> = []
  const loop = new CallLoop({
    mailbox: {
      takeCall: () => names.length < total ? ["runReads", [[], 0]] : undefined,
      awaitCall: () => undefined,
      passedBytes: 0
    },
    gauge: { collectIfDue: () => names.length === 1 ? collection : undefined, isCollecting: false },
    answer: ([name], isFromMailbox) => {
      names.push(name)
      return isFromMailbox
    },
    now: () => names.length
  })
  return { loop, names }
}

it("returns to the event loop under steady calls, and then continues without another message", async () => {
  const { loop, names } = makeBusyLoop(3 * maxStayMs)
  loop.receive(null)
  loop.receive(null)
  const counts = new Set([names.length])
  for (let turn = 0; turn < 5; turn++) {
    await nextTurn()
    counts.add(names.length)
  }
  assert.deepStrictEqual([...counts], [maxStayMs, 2 * maxStayMs, 3 * maxStayMs])
})

it("holds all calls during a garbage collection, and then begins with the one in the mailbox", async () => {
  const collection = Promise.withResolvers<void>()
  const { loop, names } = makeBusyLoop(2, collection.promise)
  loop.receive(null)
  loop.receive(["reset", []])
  for (let turn = 0; turn < 3; turn++) await nextTurn()
  assert.lengthOf(names, 1)
  collection.resolve()
  for (let turn = 0; turn < 3; turn++) await nextTurn()
  assert.deepStrictEqual(names, ["runReads", "runReads", "reset"])
})

import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { askForKeys, keepKeysFresh } from "../../src/thread/BucketKeys.ts"
import { LastAnswers } from "../../src/thread/LastAnswers.ts"
import { closeAllSync, type ExitingNode } from "../../src/thread/ProcessExit.ts"
import type { Requests } from "../../src/thread/Requests.ts"

it("an exit tells all nodes before it waits, and gives up on one that never closes", () => {
  const events: Array<string> = []
  const makeNode = (name: string, pollClosed: () => boolean): ExitingNode => ({
    beginExit: () => void events.push(`${name} begins`),
    pollClosed,
    reportUnclosed: () => void events.push(`${name} is late`),
    park: () => undefined
  })
  closeAllSync([makeNode("a", () => events.includes("b begins")), makeNode("b", () => false)], 20)
  expect(events).toEqual(["a begins", "b begins", "b is late"])
})

// fails-with: keeps-expired-keys-for-the-exit
it.effect("a node that has never used its bucket has valid keys at the exit, also for a request that waits", () =>
  Effect.gen(function*() {
    const keysUntil = (hour: number) => ({ keys: { accessKeyId: `${hour}`, expiration: new Date(hour * 3_600_000) } })
    const replies: Array<object> = [keysUntil(1), keysUntil(2), { threw: "Error" }]
    const ask = () => Effect.suspend(() => replies.length > 0 ? Effect.succeed(replies.shift()) : Effect.never)
    const answers = new LastAnswers({ ask } as unknown as Requests)
    yield* Effect.forkChild(keepKeysFresh(answers))
    yield* TestClock.adjust("90 minutes")
    expect(replies).toEqual([])
    const waiting = askForKeys(answers)()
    yield* answers.exiting.open
    expect(yield* Effect.promise(async () => await waiting)).toMatchObject({ accessKeyId: "2" })
  }))

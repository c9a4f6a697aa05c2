/** The calls of a real thread, of which some pass the mailbox and others are messages. */
import { Effect } from "effect"
import { assert, it } from "vitest"
import type { CallRunner } from "../../src/execution/CallRunner.ts"
import type { Batch } from "../../src/execution/Runner.ts"
import { makeRunnerThread } from "../../src/execution/RunnerThread.ts"
import type { ToOwner } from "../../src/forwarding/Messages.ts"
import { decodeAnswers, encodePacket } from "../../src/forwarding/Packets.ts"
import { defaultTimeLimitMs, MiB } from "../../src/protocol/Limits.ts"
import { largestBudget } from "../../src/protocol/MemoryBudget.ts"
import { sayHello } from "./sayHello.ts"

const conditions = { diskLimit: null, time: 1, voters: 1 }

const send = (run: CallRunner, ...messages: Array<ToOwner>) =>
  run("runBatch", [[1, encodePacket(messages)]], conditions)
const open = (run: CallRunner) =>
  Effect.andThen(run("reset"), send(run, sayHello("a"), { _tag: "Open", id: 1, state: {} }))
const readReplies = ({ packets }: Batch): string =>
  packets.flatMap(([, packet]) => decodeAnswers(packet)).flatMap((one) => "texts" in one ? one.texts : []).join("")
const ask = (run: CallRunner, ...texts: Array<string>) =>
  Effect.map(send(run, { _tag: "Request", id: 1, texts }), readReplies)

const withThread = (test: (run: CallRunner) => Effect.Effect<void, unknown>): Promise<void> => {
  const limits = { maxMemory: 256 * MiB, budget: largestBudget, timeLimitMs: defaultTimeLimitMs }
  const start = makeRunnerThread({ ...limits, policy: "noeviction", eventClasses: "" }, { limitBytes: Infinity }, [])
  return Effect.runPromise(Effect.scoped(Effect.flatMap(start, (run) => Effect.andThen(open(run), test(run)))))
}

it.for([1, 2, 7])(
  "small and large calls run once and in order, with %d at a time",
  (concurrency) =>
    withThread(Effect.fnUntraced(function*(run) {
      const sizes = Array.from({ length: 400 }, (_, i) => i % 23 === 22 ? 60_000 : 1 + i % 5)
      const replies = yield* Effect.forEach(sizes, (size) => ask(run, "APPEND", "k", "v".repeat(size)), { concurrency })
      let length = 0
      assert.deepStrictEqual(replies, sizes.map((size) => `:${length += size}\r\n`))
      assert.equal(yield* ask(run, "GET", "k"), `$${length}\r\n${"v".repeat(length)}\r\n`)
      assert.equal(yield* ask(run, "STRLEN", "k"), `:${length}\r\n`)
    }))
)

it("a call in the mailbox fails if the thread dies of it, and a new thread begins without it", () =>
  withThread(Effect.fnUntraced(function*(run) {
    yield* ask(run, "SET", "k", "v")
    const { message } = yield* Effect.flip(run("runBatch", [[1, Uint8Array.of(0xff)]], conditions))
    assert.include(message, "unknown code")
    assert.equal((yield* Effect.flip(ask(run, "PING")))._tag, "RunnerFailed")
    yield* open(run)
    assert.equal(yield* ask(run, "EXISTS", "k"), ":0\r\n")
  })))

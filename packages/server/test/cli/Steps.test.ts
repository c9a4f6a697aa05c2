/** Commands that work in steps, against a node that refuses some of them. */
import { DistKv, DistKvLayer, Overloaded } from "@distkv/core"
import { JobQueue } from "@distkv/jobs"
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema } from "effect"
import { TestClock } from "effect/testing"
import { withProgress } from "../../src/cli/Progress.ts"
import { OutputStream, StandardStreams } from "../../src/cli/streams/OutputStream.ts"
import { HttpServer } from "../../src/HttpServer.ts"
import { onNode } from "../http/Harness.ts"
import { runInProcess } from "./InProcess.ts"

/** `isRefused` gets the number of each range delete, txn and list, from 0 on. */
const refusing = (isRefused: (call: number) => boolean, retryAfterMs = 1) => {
  let calls = 0
  const admit = Effect.suspend(() =>
    isRefused(calls++) ? Effect.fail(new Overloaded({ message: "busy", retryAfterMs })) : Effect.void
  )
  const service = Effect.map(DistKv, (kv) =>
    DistKv.of({
      ...kv,
      deleteRange: (options) => Effect.andThen(admit, kv.deleteRange(options)),
      txn: (txn, options) => Effect.andThen(admit, kv.txn(txn, options)),
      list: (options) => Effect.andThen(admit, kv.list(options))
    }))
  return Layer.provide(Layer.effect(DistKv, service), DistKvLayer.memory)
}

const run = (...args: ReadonlyArray<string>) =>
  HttpServer.use(({ url }) => runInProcess([...args, "--endpoint", url], { isTerminal: true }))

const fill = Effect.fnUntraced(function*(count: number) {
  const kv = yield* DistKv
  for (let at = 0; at < count; at += 100) yield* kv.setMany(Array.from({ length: 100 }, (_, i) => [`k${at + i}`, ""]))
})

// fails-with: steps-end-at-overload
it.live("delete --prefix waits, says so, and counts each key once", () =>
  onNode(
    Effect.fnUntraced(function*() {
      yield* fill(10_100)
      const { status, stderr, stdout } = yield* run("delete", "--prefix", "k")
      assert.strictEqual(status, 0)
      assert.match(stdout, /^deleted 10100 keys at revision \d+\n$/)
      assert.include(stderr, "deleted 2,000 keys; waiting for the overloaded cluster")
    }),
    refusing((call) => [0, 3, 4].includes(call))
  ))

// fails-with: steps-ignore-their-timeout
it.live("it waits no longer than its timeout, and then tells how far it came", () =>
  onNode(
    Effect.fnUntraced(function*() {
      yield* fill(10_100)
      const { status, stderr, stdout } = yield* run("delete", "--prefix", "k", "--timeout", "20s")
      assert.deepStrictEqual([status, stdout], [6, ""])
      assert.match(stderr, /distkv: .*4,?000/)
    }),
    refusing((call) => call === 3, 21_000)
  ))

it.live("list --limit waits for each page", () =>
  onNode(
    Effect.fnUntraced(function*() {
      yield* fill(1200)
      const { stdout } = yield* run("list", "--limit", "1100", "--keys-only")
      assert.strictEqual(new Set(stdout.trim().split("\n")).size, 1100)
    }),
    refusing((call) => call % 2 === 0)
  ))

it.live("queues --cancel-all counts each job once, and a queue's clear waits too", () => {
  let isRefused = (): boolean => false
  return onNode(
    Effect.fnUntraced(function*() {
      const queue = yield* JobQueue.make("mails", Schema.Int)
      for (let i = 0; i < 40; i++) yield* queue.add(i, i < 30 ? {} : { delay: "1h" })
      let calls = 0
      isRefused = () => ++calls === 25
      const { stderr, stdout } = yield* run("queues", "mails", "--cancel-all", "waiting")
      assert.strictEqual(stdout, "cancelled 30 jobs\n")
      assert.include(stderr, "waiting for the overloaded cluster")
      isRefused = () => ++calls % 2 === 0
      yield* queue.clear
      isRefused = () => false
      assert.include(yield* queue.counts, { waiting: 0, delayed: 0 })
    }, Effect.scoped),
    refusing(() => isRefused())
  )
})

it.effect.each([true, false])(
  "a log gets the latest progress every five seconds (%s)",
  (isLogged) =>
    Effect.gen(function*() {
      const lines: Array<unknown> = []
      const stream = new OutputStream({
        descriptor: undefined,
        isTerminal: false,
        send: (line, done) => {
          lines.push(line)
          done()
        }
      })
      const task = yield* withProgress(
        { isLogged },
        (show) => Effect.forEach(["a", "b", "c"], (line) => Effect.delay(Effect.sync(() => show(line)), 6000))
      ).pipe(Effect.provideService(StandardStreams, { stdout: stream, stderr: stream }), Effect.forkChild)
      yield* TestClock.adjust(60_000)
      yield* Fiber.join(task)
      assert.deepStrictEqual(lines, isLogged ? ["a\n", "b\n"] : [])
    })
)

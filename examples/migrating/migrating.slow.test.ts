import { assert, it, layer } from "@effect/vitest"
import { DistKv } from "distkv"
import { Array as Arr, Context, Effect, Fiber, Layer, Option, Queue, Stream } from "effect"
import * as fs from "node:fs"
import { threeNodes } from "../embedded/threeNodes.ts"
import { cached } from "./cache.ts"
import { makeUploadCheck } from "./configuration.ts"
import { increment } from "./counter.ts"
import { lead, leader } from "./election.ts"
import { nextId } from "./ids.ts"
import { publish } from "./locks.ts"
import { Queues, welcome, worker } from "./queue.ts"
import { Limits, mayLogIn } from "./rateLimit.ts"
import { instances, register } from "./registration.ts"

const read = (file: string): string => fs.readFileSync(new URL(file, import.meta.url), "utf8")
const textOf = ({ value }: { readonly value: Uint8Array }): string => new TextDecoder().decode(value)

class Nodes extends Context.Service<Nodes, ReadonlyArray<DistKv["Service"]>>()("Nodes") {}

const on = <A, E, R>(node: number, effect: Effect.Effect<A, E, R>) =>
  Nodes.use((nodes) => Effect.provideService(effect, DistKv, nodes[node % nodes.length]!))

/** Runs an effect this many times at once, spread over the nodes. */
const everywhere = <A, E, R>(times: number, effect: Effect.Effect<A, E, R>) =>
  Effect.all(Arr.makeBy(times, (node) => on(node, effect)), { concurrency: "unbounded" })

it("the guide links to each file of this folder", () => {
  const guide = read("../../docs/guides/migrating.md")
  const files = fs.readdirSync(import.meta.dirname).filter((name) => !name.endsWith(".test.ts"))
  assert.isEmpty(files.filter((name) => !guide.includes(`examples/migrating/${name})`)))
})

layer(Layer.effect(Nodes, threeNodes), { excludeTestServices: true, timeout: 60_000 })("on three nodes", (it) => {
  const store = on(0, DistKv)

  it.effect("the lock lets one process at a time publish, and not one that has lost it", () =>
    Effect.gen(function*() {
      const kv = yield* store
      const report = Effect.orDie(Effect.map(kv.get("report"), textOf))
      yield* kv.set("report", "")
      yield* everywhere(6, publish(Effect.map(report, (text) => `${text}x`)))
      const loseLock = Effect.orDie(kv.deleteRange({ prefix: "lock/report/" }))
      yield* Effect.exit(on(1, publish(Effect.as(loseLock, "too late"))))
      assert.deepStrictEqual(yield* report, "xxxxxx")
    }))

  it.effect("the scheduler runs on one process, and moves when that stops", () =>
    Effect.gen(function*() {
      const events = yield* Queue.unbounded<string>()
      const run = (node: number) => {
        const scheduler = Effect.andThen(Queue.offer(events, `${node} starts`), Effect.never)
        return on(node, lead(`host${node}`, Effect.ensuring(scheduler, Queue.offer(events, `${node} stops`))))
      }
      const first = yield* Effect.forkChild(run(0))
      assert.deepStrictEqual(yield* Queue.take(events), "0 starts")
      yield* Effect.forkChild(run(1))
      yield* Effect.repeat((yield* store).list({ prefix: "election/" }), { until: ({ entries }) => entries.length > 1 })
      yield* Fiber.interrupt(first)
      assert.deepStrictEqual([yield* Queue.take(events), yield* Queue.take(events)], ["0 stops", "1 starts"])
      assert.deepStrictEqual(Option.map(yield* on(2, leader), textOf), Option.some("host1"))
    }))

  it.effect("an instance is listed while it runs, and again after it has lost its lease", () =>
    Effect.gen(function*() {
      const kv = yield* store
      const { changes } = yield* on(2, instances)
      const urls = Stream.changes(Stream.map(changes, ({ values }) => [...values.values()]))
      const next = Queue.take(yield* Stream.toQueue(urls, { capacity: "unbounded" }))
      assert.deepStrictEqual(yield* next, [])
      const instance = yield* Effect.forkChild(on(1, register("a", "http://a")))
      assert.deepStrictEqual(yield* next, ["http://a"])
      yield* kv.leases.revoke((yield* kv.get("services/api/a")).leaseId!)
      assert.deepStrictEqual([yield* next, yield* next], [[], ["http://a"]])
      yield* Fiber.interrupt(instance)
      assert.deepStrictEqual(yield* next, [])
    }))

  it.effect("the upload check follows its setting", () =>
    Effect.gen(function*() {
      const kv = yield* store
      yield* kv.set("settings/uploads", '{"maxBytes":10}')
      const allows = yield* on(1, makeUploadCheck)
      assert.deepStrictEqual([yield* allows(10), yield* allows(11)], [true, false])
      yield* kv.set("settings/uploads", '{"maxBytes":20}')
      while (!(yield* allows(11))) yield* Effect.sleep(5)
      assert.deepStrictEqual([yield* allows(20), yield* allows(21)], [true, false])
    }))

  it.effect("the cache keeps what one process has loaded for five minutes", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* on(1, cached("page", Effect.succeed("first"))), "first")
      assert.deepStrictEqual((yield* (yield* store).get("cache/page")).ttl, 300_000)
      assert.deepStrictEqual(yield* on(0, cached("page", Effect.succeed("second"))), "first")
    }))

  it.effect("a user may log in five times in the whole cluster", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual((yield* everywhere(12, Effect.provide(mayLogIn("ada"), Limits))).filter(Boolean).length, 5)
      assert.deepStrictEqual(yield* on(0, Effect.provide(mayLogIn("bob"), Limits)), true)
    }))

  it.effect("a mail is queued once, and tried again after a failure", () =>
    Effect.gen(function*() {
      yield* everywhere(3, Effect.provide(welcome("ada"), Queues))
      assert.deepStrictEqual((yield* (yield* store).list({ prefix: "queue/mails/ready/" })).entries.length, 1)
      const sent = yield* Queue.unbounded<string>()
      let attempts = 0
      const send = (to: string) => ++attempts === 1 ? Effect.fail("busy") : Effect.asVoid(Queue.offer(sent, to))
      yield* Effect.forkChild(on(1, Effect.provide(worker(send), Queues)))
      assert.deepStrictEqual([yield* Queue.take(sent), attempts], ["ada", 2])
    }))

  it.effect("the counter loses no increment", () =>
    Effect.gen(function*() {
      assert.sameMembers(yield* everywhere(30, increment("visits", 2)), Arr.makeBy(30, (n) => 2 * n + 2))
    }))

  it.effect("ids are unique, and rise", () =>
    Effect.gen(function*() {
      const ids = yield* everywhere(30, nextId)
      assert.deepStrictEqual(new Set(ids).size, 30)
      assert.isAbove(yield* on(2, nextId), Math.max(...ids))
    }))
})

/** Waiting for a node that has no leader yet, in its process and from a client. */
import { awaitReady, DistKvClient, RemoteDistKv } from "@distkv/client"
import { DistKv, Shutdown, type Status } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Option, Redacted, Schema } from "effect"
import { TestClock } from "effect/testing"
import { logInto } from "../network/ReachableNode.ts"
import { makeGroup } from "./Replicas.ts"

const on = (kv: DistKv["Service"]) => Effect.provideService(DistKv, kv)

const connect = (url: string, token?: Redacted.Redacted) =>
  Effect.map(Layer.build(Layer.fresh(RemoteDistKv.layer({ endpoints: [url], token }))), Context.get(DistKv))

/** A service that only has a status. */
const withStatus = (status: Effect.Effect<Partial<Status>, Shutdown>) =>
  on({ status, stopped: Effect.never } as unknown as DistKv["Service"])

const ready = { open: true, member: true, leader: true, applied: true, storage: true }

describe("awaitReady", () => {
  it.live("and live values that ask for it wait for the cluster, embedded and remote", () =>
    Effect.gen(function*() {
      const group = yield* makeGroup()
      const first = yield* group.start({ expect: 2 })
      const services = [first.kv, yield* connect(first.url)]
      const waits = yield* Effect.forEach(services, (kv) =>
        Effect.forkChild(Effect.all([
          on(kv)(awaitReady()),
          Effect.flatMap(kv.live("k", Schema.String, { awaitReady: true }), ({ get }) => get),
          Effect.flatMap(kv.liveMap("", Schema.String, { awaitReady: true }), ({ get }) => get("k"))
        ], { concurrency: "unbounded" })))
      for (const kv of services) {
        const late = yield* Effect.flip(on(kv)(awaitReady({ timeout: 100 })))
        assert.deepStrictEqual([late._tag, late.message.includes("not ready in time")], ["NoLeader", true])
        const wrong = kv.live("k", Schema.String, { awaitReady: "yes" as never })
        assert.strictEqual((yield* Effect.flip(wrong))._tag, "InvalidRequest")
      }
      assert.deepStrictEqual(waits.map((wait) => wait.pollUnsafe()), [undefined, undefined])
      yield* group.start({ expect: 2 })
      for (const wait of waits) {
        assert.deepStrictEqual(yield* Fiber.join(wait), [undefined, Option.none(), Option.none()])
      }
    }).pipe(Effect.provide(logInto([]))))

  it.live("and live values fail when their node stops", () =>
    Effect.gen(function*() {
      const { kv, stop } = yield* (yield* makeGroup()).start()
      const waits = [on(kv)(awaitReady()), Effect.asVoid(kv.live("k", Schema.String, { awaitReady: true }))]
      const fibers = yield* Effect.forEach(waits, (wait) =>
        Effect.forkChild(Effect.flip(wait), { startImmediately: true }))
      yield* stop
      for (const fiber of fibers) {
        assert.strictEqual((yield* Fiber.join(fiber))._tag, "Shutdown")
      }
    }))

  it.live("and live values fail if the token is refused, but not while the node cannot know it", () =>
    Effect.gen(function*() {
      const group = yield* makeGroup()
      const first = yield* group.start({ expect: 1 })
      yield* first.ready
      const admin = Context.get(yield* Layer.build(DistKvClient.layer({ endpoints: [first.url] })), DistKvClient)
      const { token: secret } = yield* admin.tokens.create({ name: "app", role: "read", prefixes: ["app/"] })
      for (const token of [Redacted.make(`dkv_${"0".repeat(64)}`), undefined]) {
        const kv = yield* connect(first.url, token)
        for (const wait of [on(kv)(awaitReady()), Effect.asVoid(kv.live("k", Schema.String, { awaitReady: true }))]) {
          const error = yield* Effect.flip(Effect.timeout(wait, "100 seconds"))
          assert.strictEqual(error._tag === "InvalidRequest" && error.denied, "Unauthorized")
        }
      }
      const alone = yield* group.start({ peers: undefined, secret: undefined })
      const early = yield* Effect.flip(on(yield* connect(alone.url, secret))(awaitReady({ timeout: 300 })))
      assert.strictEqual(early._tag, "NoLeader")
      yield* on(yield* connect(first.url, secret))(awaitReady())
    }).pipe(Effect.provide(logInto([]))))

  it.effect("outlasts a node that cannot be reached, and logs each reason once", () =>
    Effect.gen(function*() {
      const logged: Array<string> = []
      let status: Effect.Effect<Partial<Status>, Shutdown> = Effect.fail(new Shutdown({ detail: "no connection" }))
      const wait = awaitReady().pipe(withStatus(Effect.suspend(() => status)), Effect.provide(logInto(logged)))
      const fiber = yield* Effect.forkChild(wait)
      yield* TestClock.adjust(1900)
      assert.deepStrictEqual(logged, [])
      yield* TestClock.adjust(3000)
      status = Effect.succeed({ refused: null, ready: { ...ready, leader: false } })
      yield* TestClock.adjust(3000)
      status = Effect.succeed({ refused: null, ready })
      yield* TestClock.adjust(100)
      yield* Fiber.join(fiber)
      assert.match(logged[0] ?? "", /^waiting for the store: .*no connection/)
      assert.deepStrictEqual(logged.slice(1), [
        "waiting for the store: the cluster has no leader",
        "the store is ready"
      ])
    }))

  it.effect("keeps its timeout if the node never answers", () =>
    Effect.gen(function*() {
      const fiber = yield* Effect.forkChild(Effect.flip(withStatus(Effect.never)(awaitReady({ timeout: "1 second" }))))
      yield* TestClock.adjust(1000)
      assert.include((yield* Fiber.join(fiber)).message, "not ready in time: the node has not answered")
    }))

  it.effect("fails at once for a removed node, and for wrong options", () =>
    Effect.gen(function*() {
      const removed = withStatus(Effect.succeed({ refused: "removed", ready }))
      assert.include((yield* Effect.flip(removed(awaitReady()))).message, "removed")
      for (const options of [{ timeout: "soon" }, { timeout: -1 }, { wait: 1 }]) {
        assert.strictEqual((yield* Effect.flip(removed(awaitReady(options as never))))._tag, "InvalidRequest")
      }
    }))
})

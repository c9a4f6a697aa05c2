/** Batches, pieces, credits, and clients that do not read. */
import { bulkWindowBytes, firstCredit, type FrameRequest, maxMessageBytes } from "@distkv/client/internal"
import type { Lease, WatchMessage } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { randomBytes } from "node:crypto"
import { ask, encodeCalls, encodeHello, findOutcome, until } from "./Clients.ts"
import { onFrames } from "./MemoryFrames.ts"

const KiB = 1024
const MiB = 1024 * KiB
const together = { concurrency: "unbounded" } as const
const timeout = "1 minute"
const sum = (sizes: ReadonlyArray<number>): number => sizes.reduce((a, b) => a + b, 0)
const times = <A>(count: number, make: (i: number) => A): Array<A> => Array.from({ length: count }, (_, i) => make(i))

describe("calls", () => {
  it.live("of one turn share a message, and so do their answers", () =>
    onFrames(function*({ connect }) {
      const { client, kv, node } = yield* connect()
      const answers = yield* Effect.all(times(20, () => kv.get("first", { consistency: "stale" })), together)
      assert.lengthOf(answers, 20)
      assert.deepStrictEqual([client.sent.length, node.sent.length], [2, 2])
    }))

  // fails-with: frames-share-their-bytes
  it.live("give the store and the caller values of their own", () => {
    const stored: Array<Uint8Array> = []
    return onFrames(function*({ connect }) {
      const { kv } = yield* connect()
      yield* Effect.all([kv.set("a", "one"), kv.set("b", randomBytes(100 * KiB))], together)
      const values = [(yield* kv.get("a")).value, (yield* kv.get("b")).value, (yield* kv.list()).entries[0]!.value]
      for (const value of [...stored, ...values]) {
        assert.strictEqual(value.constructor, Uint8Array)
        assert.strictEqual(value.buffer.byteLength, value.length)
      }
    }, {
      wrap: (kv) => ({
        ...kv,
        set: (key, value, options) => {
          stored.push(value as Uint8Array)
          return kv.set(key, value, options)
        }
      })
    })
  })

  it.live("overtake large calls and large answers", () =>
    onFrames(function*({ connect, untilReleased }) {
      const { client, kv, node } = yield* connect()
      const value = new Uint8Array(randomBytes(MiB))
      const order: Array<string> = []
      const noting = <A, E>(name: string, call: Effect.Effect<A, E>) =>
        Effect.tap(call, () => Effect.sync(() => order.push(name)))
      const small = noting("small", kv.get("first"))
      yield* Effect.all([...times(6, (i) => noting("set", kv.set(`k${i}`, value, { timeout }))), small], together)
      const [{ entries }] = yield* Effect.all([noting("many", kv.getMany(times(6, (i) => `k${i}`))), small], together)
      assert.deepStrictEqual(order, ["small", ...times(6, () => "set"), "small", "many"])
      assert.isTrue(entries.every((entry) => Buffer.compare(entry!.value, value) === 0))
      assert.isAtMost(Math.max(...client.sent, ...node.sent), maxMessageBytes)
      yield* untilReleased
    }))

  // fails-with: frames-fill-the-socket
  it.live("find at most a window of pieces in front of them", () =>
    onFrames(function*({ connect, kv: store, untilReleased }) {
      yield* store.set("large", new Uint8Array(MiB))
      const { client, kv, node } = yield* connect()
      // The call arrives, but no Ack.
      client.allow(1)
      const large = yield* Effect.forkChild(kv.get("large", { timeout }))
      yield* until(() => sum(node.sent) >= bulkWindowBytes)
      yield* store.get("first")
      assert.isBelow(sum(node.sent), bulkWindowBytes + maxMessageBytes)
      yield* Fiber.interrupt(large)
      client.allow(Infinity)
      yield* untilReleased
      assert.lengthOf((yield* kv.get("large")).value, MiB)
    }))

  it.live("that are too large are refused at their first piece, and the connection goes on", () =>
    onFrames(function*({ connect, untilReleased }) {
      const { client, kv } = yield* connect()
      const calls = [
        kv.set("k", new Uint8Array(16 * MiB)),
        kv.setMany(times(16, (i) => [`k${i}`, new Uint8Array(MiB)] as const)),
        kv.set("k", new Uint8Array(MiB + 1))
      ]
      for (const call of calls) {
        assert.deepInclude(yield* Effect.flip<unknown, unknown, never>(call), { tooLarge: true })
      }
      assert.isBelow(sum(client.sent), 4 * MiB)
      yield* kv.set("k", new Uint8Array(MiB))
      yield* untilReleased
    }))

  it.live("that are abandoned are cancelled", () => {
    let state = "new"
    const list = () =>
      Effect.callback<never>(() => {
        state = "running"
        return Effect.sync(() => void (state = "cancelled"))
      })
    return onFrames(function*({ connect, untilReleased }) {
      const fiber = yield* Effect.forkChild((yield* connect()).kv.list())
      yield* until(() => state === "running")
      yield* Fiber.interrupt(fiber)
      yield* until(() => state === "cancelled")
      yield* untilReleased
    }, { wrap: (kv) => ({ ...kv, list }) })
  })

  it.live("on leases are executed once under an idempotency key", () =>
    onFrames(function*({ connect, kv: store }) {
      const { link } = yield* connect()
      const { session } = yield* store.openSession()
      const twice = (sequence: number, call: FrameRequest) =>
        Effect.all(times(2, () => ask(link, call, { idempotencyKey: { session, sequence } })))
      const [lease, again] = yield* twice(1, { name: "grantLease", args: [{ ttl: "1 hour" }], options: undefined })
      assert.deepStrictEqual(again, lease)
      yield* twice(2, { name: "revokeLease", args: [(lease as Lease).id], options: undefined })
    }))

  it.live("that hit a bug have an unknown outcome, and harm no other", () =>
    onFrames(function*({ connect, logged }) {
      const { kv } = yield* connect()
      const calls = [kv.delete("k"), kv.getMany(["k"]), kv.set("k", "v")].map(findOutcome)
      assert.deepStrictEqual(yield* Effect.all(calls, together), ["OutcomeUnknown", "Shutdown", "ok"])
      assert.lengthOf(logged, 2)
    }, {
      wrap: (kv) => ({ ...kv, delete: () => Effect.die("bug"), getMany: () => Effect.succeed([1, Symbol()] as never) })
    }))
})

describe("streams", () => {
  // fails-with: frames-ignore-credit, slow-watch-keeps-its-turn
  it.live("that are not read stop at their credit, delay no other, and lose nothing", () =>
    onFrames(function*({ connect, kv: store }) {
      const { kv, link, node } = yield* connect()
      const slow = yield* Effect.all(times(8, () => link.watch({ prefix: "slow/" }, {})))
      const quick = yield* link.watch({ key: "quick" }, {})
      for (let i = 0; i < 10; i++) yield* store.set(`slow/${i}`, new Uint8Array(200 * KiB))
      yield* kv.set("quick", "v")
      const news = yield* Effect.timeout(Stream.runCollect(Stream.take(quick.messages, 2)), "20 seconds")
      assert.strictEqual(news[1]?._tag, "Changes")
      yield* until(() => sum(node.sent) > slow.length * 200 * KiB)
      for (let i = 0; i < 20; i++) yield* kv.get("first")
      assert.isBelow(sum(node.sent), slow.length * (firstCredit.watch + 201 * KiB))
      const messages = yield* Stream.runCollect(Stream.take(slow[0]!.messages, 11))
      assert.deepStrictEqual(messages.map(({ revision }) => revision), times(11, (i) => slow[0]!.revision + i))
    }))

  // fails-with: slow-present-keeps-its-turn
  it.live("that stop among their present entries let others begin", () =>
    onFrames(function*({ connect, kv: store, pools }) {
      yield* store.set("slow/k", new Uint8Array(200 * KiB))
      const { link } = yield* connect()
      yield* Effect.timeout(
        Effect.all(times(12, () => link.watch({ prefix: "slow/" }, { initial: true }))),
        "20 seconds"
      )
      yield* until(() => pools.lists.used === 12)
    }))

  it.live("of a range or a snapshot end after too long a pause", () =>
    onFrames(function*({ connect, kv: store, untilReleased }) {
      for (let i = 0; i < 6; i++) yield* store.set(`k${i}`, new Uint8Array(MiB))
      const { link } = yield* connect()
      const streams = [(yield* link.entries({})).entries, yield* link.snapshot(60_000)]
      yield* untilReleased
      for (const stream of streams) {
        assert.strictEqual(
          yield* findOutcome(Stream.runDrain<unknown, never, never>(stream as never)),
          "DeadlineExceeded"
        )
      }
    }, { limits: { pauseMs: 1, helloMs: 400 } }))

  // fails-with: reached-excepts-no-watch
  it.live("of idle watches can be resumed where the node is, and others where they are", () =>
    onFrames(function*({ connect, kv: store, server }) {
      const { link, node } = yield* connect()
      const idle = yield* Effect.all(times(100, (i) => link.watch({ key: `idle/${i}` }, {})), together)
      const behind = yield* Effect.all(times(2, () => link.watch({ key: "busy" }, {})))
      const last = yield* link.watch({ key: "idle/last" }, {})
      const ahead = yield* link.watch({ key: "idle" }, { sinceRevision: 100 })
      yield* store.set("busy", new Uint8Array(200 * KiB))
      yield* until(() => sum(node.sent) > 400 * KiB)
      yield* store.set("busy", "undelivered")
      const { revision } = yield* store.set("other", "v")
      const before = sum(node.sent)
      yield* store.get("first")
      const count = node.sent.length
      yield* until(() => node.sent.length > count)
      assert.isBelow(sum(node.sent) - before, 200)
      server.destroy()
      yield* until(() => node.other.isClosed)
      const findLast = ({ messages }: typeof ahead) =>
        Effect.map(Stream.runCollect(Stream.ignore(messages)), (all) => pick(all.at(-1)!))
      const pick = ({ _tag, revision }: WatchMessage) => [_tag, revision]
      for (const watch of [...idle, last]) assert.deepStrictEqual(yield* findLast(watch), ["Progress", revision])
      for (const watch of behind) assert.deepStrictEqual(yield* findLast(watch), ["Changes", watch.revision + 1])
      assert.deepStrictEqual(yield* findLast(ahead), ["Started", ahead.revision])
    }))
})

describe("a client that does not read", () => {
  it.live("gets no more reads than fit its share", () =>
    onFrames(function*({ connect, kv: store, pools, untilReleased }) {
      yield* store.set("large", new Uint8Array(200 * KiB))
      const { kv, node } = yield* connect()
      node.allow(0)
      const calls = yield* Effect.forkChild(Effect.all(times(100, () => findOutcome(kv.get("large"))), together))
      yield* until(() => pools.replyBytes.used > MiB && pools.lightCalls.used === 0)
      assert.isBelow(pools.replyBytes.used, 3 * MiB)
      node.allow(Infinity)
      assert.deepStrictEqual(new Set(yield* Fiber.join(calls)), new Set(["ok", "Overloaded"]))
      yield* untilReleased
    }, { maxReplyBytes: 4 * MiB }))

  // fails-with: frames-keep-unread-answers
  it.live("is cut off if it goes on, and never told that its writes had no effect", () =>
    onFrames(function*({ connect, untilReleased }) {
      const { kv, losses, node } = yield* connect()
      node.allow(0)
      const sets = times(40, () => findOutcome(kv.set("k", new Uint8Array(20 * KiB), { previous: true, timeout })))
      const calls = yield* Effect.forkChild(Effect.all(sets, together))
      yield* until(() => node.isClosed)
      yield* untilReleased
      node.allow(Infinity)
      assert.deepStrictEqual(new Set(yield* Fiber.join(calls)), new Set(["ok", "OutcomeUnknown"]))
      assert.strictEqual(losses[0]?._tag, "Unreachable")
    }, { maxReplyBytes: 256 * KiB }))

  it.live("is cut off after the write timeout, like one that leaves a large call unfinished", () =>
    onFrames(function*({ accept, untilReleased }) {
      const set = encodeCalls([{ name: "set", args: ["k", new Uint8Array(MiB)], options: undefined }])
      const [deaf, mute] = [accept(), accept()]
      deaf.node.allow(0)
      deaf.client.send(encodeHello())
      for (const message of [encodeHello(), ...set.slice(0, 2)]) mute.client.send(message)
      yield* until(() => deaf.node.isClosed && mute.node.isClosed)
      yield* untilReleased
    }, { limits: { stallMs: 40 } }))
})

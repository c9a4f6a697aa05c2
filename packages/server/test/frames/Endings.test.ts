/** The ways in which a session ends, and the node's doubt about its tokens. */
import { DistKv, DistKvLayer, type NodeId, NoLeader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Latch, Logger, Scope, Stream } from "effect"
import type { Caller } from "../../src/access/Caller.ts"
import { createToken, revokeToken } from "../../src/access/TokenAdministration.ts"
import { serveTrusted } from "../../src/frames/serveTrusted.ts"
import { ask, encodeHello, findOutcome, linkOver, until } from "./Clients.ts"
import { type Frames, makeEnds, onFrames } from "./MemoryFrames.ts"

const timeout = "1 minute"
const together = { concurrency: "unbounded" } as const

const create = ({ gate }: Frames, expiresAt: number | null = null) => {
  const admin = gate.identify({}, undefined) as Caller
  return Effect.map(
    createToken(admin, { name: "app", role: "write", prefixes: [], expiresAt }, {}),
    ({ secret }) => ({ secret, revoke: revokeToken(admin, "app", {}) })
  )
}

/** A service whose `setMany` waits for a latch. */
const makeSlow = () => {
  const latch = Latch.makeUnsafe(false)
  const wrap = (kv: DistKv["Service"]): DistKv["Service"] => ({
    ...kv,
    setMany: (entries, options) => Effect.andThen(latch.await, kv.setMany(entries, options))
  })
  return { latch, wrap }
}

describe("the end of a token", () => {
  // fails-with: revoked-session-goes-on, goodbye-before-writes-end
  it.live("ends reads, streams and the connection, but lets a write complete", () => {
    const { latch, wrap } = makeSlow()
    return onFrames(function*(frames) {
      const { revoke, secret } = yield* create(frames)
      const { kv, link, losses } = yield* frames.connect(secret)
      const { messages } = yield* link.watch({ all: true }, {})
      const calls = [kv.get("k", { minRevision: 99, timeout }), kv.setMany([["k", "v"]], { timeout })]
      const outcomes = yield* Effect.forkChild(Effect.all(calls.map(findOutcome), together))
      yield* until(() => frames.pools.lightCalls.used === 2)
      yield* revoke
      assert.strictEqual(yield* Effect.timeout(findOutcome(Stream.runDrain(messages)), "20 seconds"), "Unauthorized")
      assert.strictEqual(yield* findOutcome(kv.set("late", "v")), "Unauthorized")
      assert.isEmpty(losses)
      yield* latch.open
      assert.deepStrictEqual(yield* Fiber.join(outcomes), ["Unauthorized", "ok"])
      yield* until(() => losses.length > 0)
      assert.include(losses[0]?.message, "was revoked")
      yield* frames.untilReleased
    }, { wrap })
  })

  it.live("by its date closes an idle connection", () =>
    onFrames(function*(frames) {
      const { secret } = yield* create(frames, Date.now() + 3_600_000)
      const { losses } = yield* frames.connect(secret)
      Object.assign(frames.gate.identify({}, secret), { expiresAt: Date.now() })
      yield* until(() => losses.length > 0)
      assert.include(losses[0]?.message, "expired")
    }))
})

// fails-with: frames-trust-outdated-tokens
it.live("a node in doubt about its tokens decides only after it has caught up", () =>
  onFrames(function*(frames) {
    const { gate, kv: store, pools } = frames
    const { revoke, secret } = yield* create(frames)
    const { kv } = yield* frames.connect(secret)
    const needs: Array<unknown> = []
    const caughtUp = Latch.makeUnsafe(false)
    gate.isInDoubt = () => true
    gate.catchUp = (need) => {
      needs.push(need)
      return need === "leader" ? caughtUp.await : Effect.fail(new NoLeader({ message: "none" }))
    }
    assert.strictEqual(yield* findOutcome(kv.get("first", { consistency: "stale", minRevision: 1 })), "NoLeader")
    const set = yield* Effect.forkChild(findOutcome(kv.set("k", "v", { timeout })))
    yield* until(() => needs.length === 2)
    assert.deepStrictEqual(needs, [{ revision: 1 }, "leader"])
    assert.strictEqual(pools.lightCalls.used, 1)
    yield* revoke
    yield* caughtUp.open
    assert.strictEqual(yield* Fiber.join(set), "Unauthorized")
    assert.strictEqual(yield* findOutcome(store.get("k")), "KeyNotFound")
    yield* frames.untilReleased
  }))

it.live("a draining node says so, refuses new calls, ends watches, and finishes the rest", () => {
  const { latch, wrap } = makeSlow()
  return onFrames(function*({ connect, pools, server, untilReleased }) {
    const { kv, link, losses, roles } = yield* connect()
    const { messages } = yield* link.watch({ all: true }, {})
    const write = yield* Effect.forkChild(findOutcome(kv.setMany([["k", "v"]], { timeout })))
    yield* until(() => pools.lightCalls.used === 1)
    server.drain()
    assert.strictEqual(yield* findOutcome(Stream.runDrain(messages)), "Shutdown")
    assert.strictEqual(yield* findOutcome(kv.set("late", "v")), "Shutdown")
    assert.deepStrictEqual([roles, losses], [["leader", "leaderless"], []])
    yield* latch.open
    assert.strictEqual(yield* Fiber.join(write), "ok")
    yield* Effect.andThen(server.closed, untilReleased)
    yield* until(() => losses.length > 0)
    assert.strictEqual(losses[0]?._tag, "Shutdown")
  }, { wrap })
})

it.live("a change of the node's role is announced unasked", () => {
  let leader: string | null = null
  return onFrames(function*({ connect }) {
    const { roles } = yield* connect()
    leader = "another"
    yield* until(() => roles.length === 2)
    assert.deepStrictEqual(roles, ["leaderless", "follower"])
  }, {
    wrap: (kv) => ({ ...kv, status: Effect.map(kv.status, (status) => ({ ...status, leader: leader as NodeId })) })
  })
})

describe("a connection", () => {
  it.live("without a hello is closed in time", () =>
    onFrames(function*({ accept }) {
      const { node } = accept()
      yield* until(() => node.isClosed)
    }, { limits: { helloMs: 40 } }))

  it.live("of another version is refused as such", () =>
    onFrames(function*({ accept }) {
      const { client } = accept()
      const send = client.send.bind(client)
      client.send = () => send(encodeHello("", 2))
      const { link, losses } = yield* linkOver(client)
      yield* until(() => losses.length > 0)
      assert.isTrue(link.isVersionRefused)
    }))

  // fails-with: idle-session-has-watches
  it.live("is closed once it is unused, and a call that crosses the goodbye has no effect", () =>
    onFrames(function*({ accept, kv: store, pools }) {
      const { client, node } = accept()
      const { kv, link } = yield* linkOver(client)
      yield* Effect.scoped(Effect.gen(function*() {
        yield* link.watch({ key: "k" }, {})
        // A later connection shows that the time has passed.
        const unused = accept()
        unused.client.send(encodeHello())
        yield* until(() => unused.node.isClosed)
        assert.isFalse(node.isClosed)
        node.allow(0)
      }))
      yield* until(() => pools.watches.used === 0)
      node.allow(Infinity)
      client.allow(0)
      assert.strictEqual(yield* findOutcome(kv.set("k", "v")), "Shutdown")
      assert.isTrue(link.wasIdle)
      assert.strictEqual(yield* findOutcome(store.get("k")), "KeyNotFound")
    }, { limits: { idleMs: 200 } }))

  it.live("with a watch is closed if its client is silent", () =>
    onFrames(function*({ accept, untilReleased }) {
      const { link } = yield* linkOver(accept().client, { isSilenceFatal: false })
      const { messages } = yield* link.watch({ key: "k" }, {})
      assert.strictEqual(yield* findOutcome(Stream.runDrain(messages)), "lost")
      yield* untilReleased
    }, { limits: { silenceMs: 200 } }))
})

it.live("a trusted channel has no limits of its own, may join, and ends with its scope", () =>
  Effect.gen(function*() {
    const store = yield* DistKv
    const { client, node } = makeEnds()
    const scope = yield* Scope.fork(yield* Effect.scope)
    const join = () => Effect.succeed("joined" as never)
    yield* Scope.provide(serveTrusted({ ...store, join }, node), scope)
    const { kv, link, losses } = yield* linkOver(client, { isSilenceFatal: false })
    yield* kv.set("k", new Uint8Array(100_000), { timeout })
    assert.strictEqual(yield* ask(link, { name: "join", args: ["127.0.0.1:1"], options: undefined }), "joined")
    const failure = yield* Effect.flip(kv.set("k", "v", { ifRevision: 0 }))
    assert.strictEqual(failure._tag === "CompareFailed" && failure.current?.value.length, 100_000)
    yield* Effect.all(Array.from({ length: 2500 }, () => kv.list({ prefix: "none", timeout })), together)
    yield* Scope.close(scope, Exit.void)
    yield* until(() => losses.length > 0)
    assert.strictEqual(losses[0]?._tag, "Shutdown")
  }).pipe(Effect.provide([DistKvLayer.memory, Logger.layer([])])))

/** Damaged messages and arguments of the wrong type, on both sides. The seeds are fixed. */
import { FrameLink, type FrameRequest, requestNames } from "@distkv/client/internal"
import { isFull } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Stream } from "effect"
import type { Caller } from "../../src/access/Caller.ts"
import { createToken } from "../../src/access/TokenAdministration.ts"
import { ask, encodeCalls, encodeHello, findOutcome, linkOver, until } from "./Clients.ts"
import { type Frames, onFrames } from "./MemoryFrames.ts"
import { makeSamples } from "./Samples.ts"

const scale = isFull ? 30 : 1
const samples = makeSamples({ area: "in", lease: 1, session: "2" })
const large: FrameRequest = { name: "set", args: ["in/large", new Uint8Array(70_000)], options: { previous: true } }
const requests = [...requestNames.flatMap((name) => samples[name].slice(0, 2).map(({ request }) => request)), large]

/** Changes a few bytes, mostly near the beginning, or the length. */
const damage = (prng: Prng, message: Uint8Array): Uint8Array => {
  const bytes = message.slice()
  for (let count = prng.int(1, 3); count > 0; count--) {
    const at = prng.int(0, Math.min(bytes.length - 1, prng.pick([12, 60, Infinity])))
    bytes[at] = prng.pick([0, 255, bytes[at]! + 1, bytes[at]! - 1, prng.int(0, 20), prng.int(0, 255)])
  }
  return prng.int(0, 9) === 0 ? bytes.subarray(0, prng.int(0, bytes.length)) : bytes
}

/** It reaches only `in/`, so nothing that it sends can change the cluster. */
const createWriter = ({ gate }: Frames) =>
  Effect.map(
    createToken(gate.identify({}, undefined) as Caller, {
      name: "w",
      role: "write",
      prefixes: ["in/"],
      expiresAt: null
    }, {}),
    ({ secret }) => secret
  )

it.live("a node survives damaged messages, and gives back all that they held", () =>
  onFrames(function*(frames) {
    const token = yield* createWriter(frames)
    const prng = makePrng(1)
    for (let round = 0; round < 20 * scale; round++) {
      const all = Array.from({ length: 50 }, () => {
        const { client } = frames.accept()
        const messages = [encodeHello(token), ...[1, 2, 1].flatMap((id) => encodeCalls([prng.pick(requests)], id))]
        const broken = prng.int(0, messages.length - 1)
        messages.forEach((message, i) => client.send(i === broken ? damage(prng, message) : message))
        return client
      })
      yield* frames.kv.get("first")
      for (const client of all) client.close()
      yield* frames.server.closed
    }
    yield* frames.untilReleased
    assert.deepStrictEqual(frames.logged, [])
    assert.strictEqual((yield* frames.kv.list({ from: "in0" })).entries.length, 0)
  }))

const junk: ReadonlyArray<unknown> = [null, true, -1, 0.5, NaN, "", "x", [], [[]], [null], {}, new Uint8Array(2)]

/** All values that differ from this one in one place. */
const vary = (value: unknown): ReadonlyArray<unknown> => {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return junk
  const inner = Object.entries(value).flatMap(([name, field]) =>
    [undefined, ...vary(field)].map((other) =>
      Object.assign(Array.isArray(value) ? [...value] : { ...value }, { [name]: other })
    )
  )
  return [...junk, ...inner]
}

// fails-with: frames-skip-the-checks
it.live("arguments of any type are refused as invalid, or served within the rights", () =>
  onFrames(function*(frames) {
    const { link } = yield* frames.connect(yield* createWriter(frames))
    for (const name of requestNames) {
      const isFixed = name === "get" || name === "set" || name === "delete"
      const varied = samples[name].filter(({ reach }) => reach !== "wide").flatMap(({ request }) => [
        ...isFixed ? [] : vary(request.args).filter(Array.isArray).map((args) => ({ ...request, args })),
        ...vary(request.options ?? {}).map((options) => ({ ...request, options }))
      ])
      const calls = varied.map((request) => findOutcome(ask(link, request as FrameRequest)))
      assert.notInclude(yield* Effect.all(calls, { concurrency: 32 }), "lost", name)
    }
    assert.deepStrictEqual(frames.logged, [])
    assert.strictEqual((yield* frames.kv.list({ from: "in0" })).entries.length, 0)
  }))

// fails-with: bytes-in-any-place
it.live("the work of decoding is bounded", () =>
  onFrames(function*({ connect }) {
    const { link } = yield* connect()
    const refusals = {
      "more than 32768 values": [Array.from({ length: 33_000 }, () => 0)],
      "only values may be bytes": [new Uint8Array(100_000)],
      "invalid name": [JSON.parse('{"__proto__":{}}')],
      "nested deeper": JSON.parse("[".repeat(20) + "]".repeat(20))
    }
    for (const [reason, args] of Object.entries(refusals)) {
      const failure = yield* Effect.flip(ask(link, { name: "txn", args, options: undefined }))
      assert.include(typeof failure === "string" ? failure : failure.message, reason)
    }
  }))

const useFully = (link: FrameLink, request: FrameRequest) =>
  request.name === "watch"
    ? Effect.scoped(
      Effect.flatMap(link.watch({ all: true }, { initial: true }), ({ messages }) => Stream.runDrain(messages))
    )
    : ask(link, request)

it.live("a client survives damaged messages, and ends each call and stream", () =>
  onFrames(function*({ accept, kv, pools }) {
    yield* kv.set("in/k", "v")
    const differs: FrameRequest = { name: "set", args: ["in/k", "v"], options: { ifRevision: 0 } }
    const used = [differs, large, large, ...requests.filter(({ name }) => name !== "snapshot")]
    // One conversation with a node is recorded, and then played with damage.
    const { client, node } = accept()
    const recorded: Array<Uint8Array> = []
    const send = node.send.bind(node)
    node.send = (message, written) => send(recorded[recorded.push(message) - 1]!, written)
    const start = (link: FrameLink) =>
      Effect.forEach(used, (one) => Effect.forkChild(findOutcome(useFully(link, one)), { startImmediately: true }))
    const { link } = yield* linkOver(client)
    const fibers = yield* start(link)
    yield* Fiber.awaitAll(fibers.filter((_, i) => used[i]!.name !== "watch"))
    yield* until(() => pools.replyBytes.used === 0)
    link.close()
    const prng = makePrng(2)
    const ignore = (): void => undefined
    for (let round = 0; round < 80 * scale; round++) {
      let receive: (message: Uint8Array) => void = ignore
      const channel = {
        send: ignore,
        hold: ignore,
        close: ignore,
        listen: (take: typeof receive) => void (receive = take)
      }
      const played = new FrameLink("the node", channel, { heard: ignore, reported: ignore, lost: ignore })
      const calls = yield* start(played)
      receive(recorded[0]!)
      yield* Effect.callback<void>((resume) => void setImmediate(() => resume(Effect.void)))
      for (const message of recorded) receive(prng.int(0, 3) === 0 ? damage(prng, message) : message)
      played.close()
      assert.isTrue((yield* Fiber.awaitAll(calls)).every(Exit.isSuccess))
    }
  }))

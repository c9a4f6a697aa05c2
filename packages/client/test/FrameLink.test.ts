/** The link over a scripted channel. The server's tests run it against a node. */
import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises"
import type { Call } from "../src/calls/Call.ts"
import type { Attempt } from "../src/calls/Link.ts"
import { beginResult } from "../src/frames/AnswerFrames.ts"
import { readCall, SessionCache } from "../src/frames/CallFrames.ts"
import { FrameLink, type FrameLinkOptions } from "../src/frames/FrameLink.ts"
import { FrameReader } from "../src/frames/FrameReader.ts"
import { callWindowBytes, FrameKind } from "../src/frames/Frames.ts"
import { Sender } from "../src/frames/Sender.ts"

const ignore = (): void => undefined

const script = (options: FrameLinkOptions = { isSilenceFatal: false }) => {
  const state = { isHeld: true, events: [] as Array<string>, sent: [] as Array<Uint8Array> }
  let receive: (message: Uint8Array) => void = ignore
  let end: (detail: string) => void = ignore
  const link = new FrameLink("n1", {
    send: (message) => void state.sent.push(message),
    listen: (onMessage, onClose) => void ([receive, end] = [onMessage, onClose]),
    hold: (isHeld) => void (state.isHeld = isHeld),
    close: ignore
  }, {
    heard: ignore,
    reported: (role) => void state.events.push(role),
    lost: ({ message }) => void state.events.push(message)
  }, options)
  const node = new Sender({ send: (message) => receive(message) }, { wake: ignore })
  const reply = (write: () => void): void => {
    write()
    node.end()
    node.flush()
  }
  const report = () => reply(() => node.begin(FrameKind.Report, 0).raw(Uint8Array.of(2, 0, 0)))
  const send = (call: Call, more: Partial<Attempt> = {}): Attempt => {
    const attempt: Attempt = {
      timeoutMs: 1000,
      idempotencyKey: undefined,
      traceparent: undefined,
      isSent: false,
      abandon: null,
      succeed: (result) => void state.events.push(JSON.stringify(result)),
      fail: ({ _tag }) => void state.events.push(_tag),
      lose: () => void state.events.push(attempt.isSent ? "lost after sending" : "lost unsent"),
      ...more
    }
    link.send(call, attempt)
    return attempt
  }
  const frames = (kind: number): Array<FrameReader> =>
    state.sent.flatMap((message) => {
      const places: Array<number> = []
      for (let all = new FrameReader(message), place = 1; all.next(); place++) if (all.kind === kind) places.push(place)
      return places.map((place) => {
        const frame = new FrameReader(message)
        for (let i = 0; i < place; i++) frame.next()
        return frame
      })
    })
  return { state, link, node, reply, report, send, frames, end: () => end("closed") }
}

const set = (bytes = 1): Call => ({ name: "set", args: ["k", new Uint8Array(bytes)], options: undefined })

describe("a link of frames", () => {
  it("sends arguments, options and the attempt's head as they are", async () => {
    const { frames, report, send } = script()
    report()
    const key = "\ufeffé/😀"
    const idempotencyKey = { session: `${2 ** 53 - 1}`, sequence: 2 ** 40 }
    const options = { ttl: Duration.seconds(2), previous: true, timeout: 7, lease: undefined }
    send({ name: "set", args: [key, "ü"], options }, { idempotencyKey, traceparent: "00-x" })
    const txn = { then: [{ set: { key: "value", value: Uint8Array.of(1), ttl: 3_000_000n } }], else: [] }
    send({ name: "txn", args: [txn], options: undefined })
    await nextTurn()
    const [first, second] = frames(FrameKind.Call).map((frame) => readCall(frame, new SessionCache(), 100))
    assert.deepInclude<object>(first!, {
      args: [key, Uint8Array.of(0xc3, 0xbc)],
      options: { ttl: 2000, previous: true, timeout: 1000, idempotencyKey },
      traceparent: "00-x"
    })
    assert.deepStrictEqual(second?.args, [{ then: [{ set: { ...txn.then[0]!.set, ttl: 3 } }], else: [] }])
  })

  // fails-with: keep-alive-awaits-the-flush
  it("sends a keep-alive before the next turn, for which other calls wait", async () => {
    const { frames, report, send } = script()
    report()
    await nextTurn()
    const counts: Array<number> = []
    for (const call of [set(), { name: "keepAlive", args: [[]], options: undefined } satisfies Call]) {
      send(call)
      await Promise.resolve()
      counts.push(frames(FrameKind.Call).length)
    }
    assert.deepStrictEqual(counts, [0, 2])
  })

  it("holds its channel only while a call or a probe is open", async () => {
    const { link, node, reply, report, send, state } = script()
    const held = [state.isHeld]
    const steps = [
      () => link.probe(),
      report,
      () => send(set()),
      () => reply(() => beginResult(node, 1, "set", { revision: 5, created: true })),
      () => send(set()).abandon?.()
    ]
    for (const step of steps) {
      step()
      await nextTurn()
      held.push(state.isHeld)
    }
    assert.deepStrictEqual(held, [false, true, false, true, false, false])
    assert.deepStrictEqual(state.events, ["leader", '{"revision":5,"created":true}'])
  })

  // fails-with: abandoned-call-is-sent
  it("keeps calls unsent before the greeting and beyond the window, and for ever once they are abandoned", async () => {
    const { end, frames, report, send, state } = script()
    const early = send(set())
    await nextTurn()
    assert.isFalse(early.isSent)
    early.abandon?.()
    const attempts = Array.from({ length: 60 }, () => send(set(30_000)))
    report()
    await nextTurn()
    const count = Math.ceil(callWindowBytes / 30_000)
    assert.deepStrictEqual(frames(FrameKind.Call).map(({ id }) => id), attempts.slice(0, count).map((_, i) => i + 2))
    end()
    const losses = attempts.map((_, i) => i < count ? "lost after sending" : "lost unsent")
    assert.deepStrictEqual(state.events, ["leader", "closed", ...losses])
  })

  it("knows that a node has not read a call whose last piece has not left", async () => {
    const { end, report, send, state } = script()
    report()
    const attempts = [send(set(100_000)), send(set(1_000_000))]
    await nextTurn()
    assert.deepStrictEqual(attempts.map(({ isSent }) => isSent), [true, true])
    end()
    assert.deepStrictEqual(state.events.slice(2), ["lost after sending", "lost unsent"])
  })

  it("pings a silent node and gives it up, but takes no pause of its own for silence", async () => {
    const { frames, report, send, state } = script({ tickMs: 2 })
    report()
    send(set())
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
    await sleep(1)
    assert.deepStrictEqual(state.events, ["leader"])
    while (state.events.length === 1) await sleep(2)
    assert.deepStrictEqual(state.events.slice(1), [
      "the connection to n1 was lost: the node is silent",
      "lost after sending"
    ])
    assert.lengthOf(frames(FrameKind.Ping), 1)
  })
})

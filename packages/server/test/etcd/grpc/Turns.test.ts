/** The calls of one connection share it. Node's client keeps the connection's window at 64 KiB. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import type { ClientHttp2Session } from "node:http2"
import { frame } from "../../../src/etcd/wire/Framing.ts"
import { onEtcd } from "../Etcd.ts"
import { beginRaw, openSession, type RawCall } from "./RawGrpc.ts"

const valueBytes = 1_000_000

const beginGet = (session: ClientHttp2Session, key: string): RawCall => {
  const call = beginRaw(session, "KV/Range")
  call.stream.end(frame("RangeRequest", { key }))
  return call
}

it.live("large answers advance together, so that none waits for all older ones", () =>
  onEtcd(function*({ kv, port }) {
    yield* kv.set("large", new Uint8Array(valueBytes))
    yield* kv.set("medium", new Uint8Array(40_000))
    const session = yield* openSession(port)
    session.settings({ initialWindowSize: 4 * valueBytes })
    let received = 0
    const streams = Array.from({ length: 20 }, () => beginGet(session, "large").stream)
    for (const stream of streams) stream.on("data", ({ length }: Buffer) => received += length)
    const allEnded = Promise.all(streams.map((stream) => once(stream, "end")))
    yield* Effect.promise(() => Promise.all(streams.map((stream) => once(stream, "data"))))
    for (const key of ["absent", "medium"]) assert.strictEqual((yield* beginGet(session, key).ended).status, "0")
    assert.isBelow(received, 15 * valueBytes)
    yield* Effect.promise(() => allEnded)
    assert.isAbove(received, 20 * valueBytes)
  }))

it.live("answers that are not read, or are cancelled, delay no other", () =>
  onEtcd(function*({ kv, port }) {
    yield* kv.set("large", new Uint8Array(valueBytes))
    const session = yield* openSession(port)
    const unread = Array.from({ length: 8 }, () => beginGet(session, "large").stream)
    yield* Effect.promise(() => Promise.all(unread.map((stream) => once(stream, "response"))))
    for (const stream of unread.slice(4)) stream.destroy()
    const { body, status } = yield* beginGet(session, "large").ended
    assert.deepStrictEqual([status, body.length > valueBytes], ["0", true])
  }))

import { assert, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import * as net from "node:net"
import { frame } from "../../../src/etcd/wire/Framing.ts"
import { onEtcd } from "../Etcd.ts"

const type = { data: 0, headers: 1, reset: 3, settings: 4 } as const

const makeFrame = (kind: number, flags: number, stream: number, body: Uint8Array): Buffer =>
  Buffer.concat([Buffer.of(0, 0, body.length, kind, flags, 0, 0, stream >> 8, stream), body])

const headers = Buffer.concat(
  Object.entries({
    ":method": "POST",
    ":scheme": "http",
    ":authority": "a",
    ":path": "/etcdserverpb.KV/Put",
    "content-type": "application/grpc"
  }).flatMap((
    [name, value]
  ) => [Buffer.of(0, name.length), Buffer.from(name), Buffer.of(value.length), Buffer.from(value)])
)

/** By hand, because a real client would not send a call together with its cancellation. */
const makePut = (place: number, key: string, isCancelled: boolean): ReadonlyArray<Buffer> => [
  makeFrame(type.headers, 4, 2 * place + 1, headers),
  makeFrame(type.data, 1, 2 * place + 1, frame("PutRequest", { key: Buffer.from(key) })),
  ...isCancelled ? [makeFrame(type.reset, 0, 2 * place + 1, Buffer.of(0, 0, 0, 8))] : []
]

it.live("calls that were cancelled while they waited in the socket are skipped, and the others are served", () =>
  onEtcd(function*({ kv, port }) {
    const socket = yield* Effect.acquireRelease(
      Effect.sync(() => net.connect(port, "127.0.0.1").resume()),
      (open) => Effect.sync(() => open.destroy())
    )
    socket.write(Buffer.concat([
      Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
      makeFrame(type.settings, 0, 0, Buffer.of(0, 2, 0, 0, 0, 0)),
      ...makePut(0, "first", false)
    ]))
    const awaitKey = (key: string) => Effect.retry(kv.get(key), { schedule: Schedule.spaced(10), times: 6000 })
    yield* awaitKey("first")
    const calls = Array.from(
      { length: 100 },
      (_, i) => makePut(i + 1, i % 10 === 9 ? `kept/${i}` : `cancelled/${i}`, i % 10 < 9)
    )
    socket.write(Buffer.concat(calls.flat()))
    yield* awaitKey("kept/99")
    assert.lengthOf((yield* kv.list({ prefix: "kept/" })).entries, 10)
    assert.isBelow((yield* kv.list({ prefix: "cancelled/" })).entries.length, 5)
  }))

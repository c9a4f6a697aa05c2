/**
 * Callers misuse every method: they read nothing, never finish a request, or open thousands of streams. Meanwhile
 * another token is served, and afterwards every pool is empty. `npm run test:full` makes the floods larger.
 */
import { isFull } from "@distkv/harness"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Method } from "../../../src/etcd/calls/Method.ts"
import { frame } from "../../../src/etcd/wire/Framing.ts"
import { until } from "../../network/ReachableNode.ts"
import { type Etcd, onEtcd } from "../Etcd.ts"
import { administer } from "./Admin.ts"
import { type Burst, flood, openDeafSession } from "./Floods.ts"
import { makeSamples } from "./Samples.ts"
import { findMethod, listMethods, nameMethod, openOver, type Transport, transports } from "./Transports.ts"

const MiB = 1024 * 1024
const scale = isFull ? 4 : 1
const limits = { maxBodyBytes: 8 * MiB, maxReplyBytes: 8 * MiB, writeTimeout: "1 hour" } as const
const samples = makeSamples({ area: "in", lease: 0, revision: 1 })

const makeBursts = (all: ReadonlyArray<Method>, token: string | null, manner: Burst["manner"], count: number) =>
  all.map((method): Burst => ({ method, token, manner, count, request: samples[nameMethod(method)]![0]!.request }))

const prepare = Effect.fnUntraced(function*(etcd: Etcd, transport: Transport) {
  const admin = yield* administer(etcd)
  const large = "x".repeat(500_000)
  const fill = etcd.kv.setMany([["in/k", large], ["out/k", large]])
  yield* fill
  const other = yield* admin.create("other", "write", "out/")
  const ask = (name: string, request: object) =>
    Effect.scoped(Effect.flatMap(openOver(transport, etcd)(findMethod(name), other, request), ({ next }) => next))
  const serveOther = Effect.gen(function*() {
    assert.lengthOf((yield* ask("KV.Range", { key: "out/k" }))["kvs"][0].value, large.length)
    yield* ask("KV.Put", { key: "out/written" })
    assert.isTrue((yield* ask("Watch.Watch", { create_request: { key: "out/k" } }))["created"])
    for (const { limit, used, what } of Object.values(admin.gate.pools)) assert.isAtMost(used, limit * 7 / 8, what)
  })
  return { ...admin, fill, serveOther, reader: yield* admin.create("reader", "read", "in/") }
})

describe.each(transports)("over %s", (transport) => {
  const all = listMethods(transport)

  it.live("others are served while callers misuse each method, and all is given back when those leave", () =>
    onEtcd(function*(etcd) {
      const { create, reader, serveOther, untilIdle } = yield* prepare(etcd, transport)
      const writer = yield* create("writer", "write", "in/")
      for (const token of [reader, null, writer]) {
        yield* Effect.scoped(Effect.gen(function*() {
          yield* flood(transport, etcd.port, makeBursts(all, token, "slow", 2))
          yield* flood(transport, etcd.port, makeBursts([findMethod("KV.Range")], token, "deaf", 40 * scale))
          yield* serveOther
          yield* flood(transport, etcd.port, makeBursts(all, token, "deaf", 4 * scale))
          yield* serveOther
        }))
        yield* untilIdle
      }
    }, limits))

  it.live("many streams end with their token", () =>
    onEtcd(function*(etcd) {
      const { gate, reader, revoke, serveOther, untilIdle } = yield* prepare(etcd, transport)
      const [burst] = makeBursts([findMethod("Election.Observe")], reader, "deaf", isFull ? 4000 : 300)
      yield* flood(transport, etcd.port, [{ ...burst!, request: { name: "in/none" } }])
      yield* until("the streams are open", () => gate.pools.watches.used >= 6 * burst!.count)
      yield* serveOther
      yield* revoke("reader")
      yield* untilIdle
    }, limits))

  it.live("callers that stay lose what they hold after the time limits", () =>
    onEtcd(function*(etcd) {
      const { fill, gate, reader, untilIdle } = yield* prepare(etcd, transport)
      yield* flood(transport, etcd.port, [...makeBursts(all, reader, "slow", 1), ...makeBursts(all, null, "slow", 1)])
      yield* flood(transport, etcd.port, makeBursts([findMethod("KV.Range")], reader, "deaf", 40))
      yield* fill
      const request = { create_request: { key: "in/k", start_revision: 1, prev_kv: true } }
      yield* flood(transport, etcd.port, [{
        method: findMethod("Watch.Watch"),
        token: reader,
        manner: "deaf",
        count: 1,
        request
      }])
      yield* until("bytes are unread", () => gate.pools.streamBytes.used > 0)
      yield* untilIdle
    }, { headersTimeoutMs: 1000, requestTimeoutMs: 1000, writeTimeout: 1000 }))
})

// fails-with: reset-streams-stay
it.live("a stream that is reset without an error code gives back its unread replies", () =>
  onEtcd(function*(etcd) {
    const { gate, reader, untilIdle } = yield* prepare(etcd, "gRPC")
    const session = yield* openDeafSession(etcd.port)
    const { path } = findMethod("Watch.Watch")
    const stream = session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      token: reader
    })
    stream.on("error", () => undefined).write(
      frame("WatchRequest", { create_request: { key: "in/k", start_revision: 1 } })
    )
    yield* until("bytes are unread", () => gate.pools.streamBytes.used > 0)
    stream.destroy()
    yield* untilIdle
  }, { writeTimeout: "1 hour" }))

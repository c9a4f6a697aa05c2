import { DistKv, DistKvLayer } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Layer } from "effect"
import { once } from "node:events"
import { escapeMessage, findToken, parseTimeout } from "../../../src/etcd/grpc/Metadata.ts"
import { frame } from "../../../src/etcd/wire/Framing.ts"
import { fetchText, untilMetric } from "../../http/Harness.ts"
import { connect, onEtcd } from "../Etcd.ts"
import { beginRaw, callRaw, openSession } from "./RawGrpc.ts"

const put = frame("PutRequest", { key: "k", value: "v" })
const getAll = frame("RangeRequest", { key: "\0", range_end: "\0" })

/** A node whose `set` does something else first. */
const beforeSets = (before: (timeout: unknown) => Effect.Effect<void>) =>
  Layer.effect(
    DistKv,
    Effect.map(DistKv, (kv) =>
      DistKv.of({
        ...kv,
        set: (key, value, options) => Effect.andThen(before(options?.timeout), kv.set(key, value, options))
      }))
  ).pipe(Layer.provide(DistKvLayer.memory))

const fillMiB = (kv: DistKv["Service"], count: number) =>
  Effect.forEach(Array.from({ length: count }, (_, i) => `big/${i}`), (key) => kv.set(key, new Uint8Array(2 ** 20)))

describe("gRPC's metadata", () => {
  it("escapes only % and bytes outside printable ASCII in a message", () => {
    assert.strictEqual(escapeMessage('etcdserver: a "b" 5% é\n'), 'etcdserver: a "b" 5%25 %C3%A9%0A')
  })

  it("reads each unit of a timeout", () => {
    const texts = ["1H", "2M", "3S", "4m", "5000u", "6000000n", "1", "1x", "123456789S", undefined]
    const none = [Infinity, Infinity, Infinity, Infinity]
    assert.deepStrictEqual(texts.map(parseTimeout), [3_600_000, 120_000, 3000, 4, 5, 6, ...none])
  })

  it("takes the latest token, and no credential that is meant for a proxy", () => {
    assert.strictEqual(findToken("dkv_old, dkv_new", "Bearer dkv_other"), "dkv_new")
    assert.strictEqual(findToken("", "dkv_a"), "dkv_a")
    assert.strictEqual(findToken(undefined, "Bearer dkv_a"), "dkv_a")
    assert.isUndefined(findToken(undefined, "Basic YTpi"))
  })
})

describe("a call of gRPC", () => {
  it.live("that is malformed gets a status, and its connection goes on", () =>
    onEtcd(function*({ port }) {
      const session = yield* openSession(port)
      const ask = (method: string, bytes: ReadonlyArray<number> | Uint8Array) =>
        Effect.map(callRaw(session, method, Uint8Array.from(bytes)), ({ message, status }) => `${status} ${message}`)
      assert.strictEqual(yield* ask("KV/Nothing", put), "12 distkv: unknown method /etcdserverpb.KV/Nothing")
      assert.match(yield* ask("KV/Put", []), /^13 .*without a whole message/)
      assert.match(yield* ask("KV/Put", put.subarray(0, -1)), /^13 .*without a whole message/)
      assert.match(yield* ask("KV/Put", [0, 0, 0, 0, 1, 10]), /^13 grpc: error unmarshalling request/)
      assert.match(yield* ask("KV/Put", [1, 0, 0, 0, 0]), /^12 .*compress/)
      assert.match(yield* ask("KV/Put", [0, 1, 0, 0, 0]), /^8 grpc: received message larger than max/)
      assert.strictEqual((yield* callRaw(session, "KV/Put", put, { "content-type": "text/plain" })).httpStatus, 415)
      assert.strictEqual(yield* ask("KV/Put", put), "0 undefined")
    }))

  it.live("ends at its client's deadline, and passes that on to the node", () => {
    const timeouts: Array<unknown> = []
    return onEtcd(function*({ port }) {
      const { status } = yield* callRaw(yield* openSession(port), "KV/Put", put, { "grpc-timeout": "100m" })
      assert.strictEqual(status, "4")
      assert.lengthOf(timeouts, 1)
      assert.isAtMost(timeouts[0] as number, 150)
    }, { node: beforeSets((timeout) => Effect.andThen(Effect.sync(() => timeouts.push(timeout)), Effect.never)) })
  })

  it.live("ends if its request does not arrive", () =>
    onEtcd(function*({ port }) {
      const { ended, stream } = beginRaw(yield* openSession(port), "KV/Put")
      stream.write(put.subarray(0, -1))
      assert.deepInclude(yield* ended, { status: "4", message: "distkv: the request did not arrive in time" })
    }, { headersTimeoutMs: 600, requestTimeoutMs: 600 }))

  it.live("hides a defect from its client, and is counted like a request of HTTP", () =>
    onEtcd(function*({ call, url }) {
      const ended = yield* Effect.flip(call("KV.Put", { key: "k" }))
      assert.deepStrictEqual(ended, { code: 13, details: "distkv: unexpected error; the node's log has the cause" })
      yield* call("KV.Range", { key: "k" })
      const page = yield* fetchText(`${url}/metrics`)
      assert.match(page, /op="etcd.KV.Range",outcome="ok"} 1\n/)
      assert.match(page, /op="etcd.KV.Put",outcome="Internal\w*"} 1\n/)
    }, { node: beforeSets(() => Effect.die("a secret")) }))

  it.live("is not held up by a large response that its connection has not read", () =>
    onEtcd(function*({ kv, port }) {
      yield* fillMiB(kv, 24)
      const session = yield* openSession(port)
      const large = beginRaw(session, "KV/Range")
      large.stream.end(getAll)
      yield* Effect.promise(() => once(large.stream, "response"))
      assert.strictEqual((yield* callRaw(session, "KV/Put", put)).status, "0")
      const { body, status } = yield* large.ended
      assert.deepStrictEqual([status, body.readUInt32BE(1)], ["0", body.length - 5])
      assert.isAbove(body.length, 24 * 2 ** 20)
    }))

  it.live("is cut off if its client reads nothing, and then holds nothing", () =>
    onEtcd(function*({ kv, port }) {
      yield* fillMiB(kv, 6)
      const { ended, stream } = beginRaw(yield* openSession(port), "KV/Range")
      stream.end(getAll)
      yield* Effect.callback<void>((resume) => void stream.on("close", () => resume(Effect.void)))
      assert.isUndefined((yield* ended).status)
      yield* untilMetric(port, "distkv_http_reply_bytes", 0)
    }, { writeTimeout: 300 }))

  it.live("is answered while the server closes, which sends GOAWAY and ends the streams", () =>
    Effect.gen(function*() {
      const [arrived, released] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
      const node = beforeSets(() => Effect.andThen(Deferred.succeed(arrived, undefined), Deferred.await(released)))
      yield* onEtcd(function*({ open, port, server }) {
        const watch = yield* open("Watch.Watch")
        yield* watch.send({ create_request: { key: "other" } })
        yield* watch.next
        const session = yield* openSession(port)
        const answer = yield* Effect.forkChild(callRaw(session, "KV/Put", put))
        yield* Deferred.await(arrived)
        const goaway = once(session, "goaway")
        const closed = yield* Effect.forkChild(server.drain)
        assert.strictEqual((yield* Effect.promise(() => goaway))[0], 0)
        assert.deepStrictEqual(yield* Effect.flip(watch.next), { code: 14, details: "etcdserver: server stopped" })
        yield* Deferred.succeed(released, undefined)
        assert.strictEqual((yield* Fiber.join(answer)).status, "0")
        yield* Fiber.join(closed)
      }, { node, drainTimeout: "10 minutes" })
    }))
})

describe("the connections of Kubernetes", () => {
  it.live("may be many, send more pings than calls, and cancel many calls", () =>
    onEtcd(function*({ port }) {
      const sessions = yield* Effect.replicateEffect(openSession(port), 128)
      const ping = (session: typeof sessions[number]) =>
        Effect.callback<void, Error>((resume) =>
          void session.ping((error) => resume(error ? Effect.fail(error) : Effect.void))
        )
      const [first] = sessions
      yield* Effect.forEach(sessions, (session) => callRaw(session, "KV/Put", put), { concurrency: "unbounded" })
      yield* Effect.replicateEffect(ping(first!), 200)
      for (let round = 0; round < 15; round++) {
        const calls = Array.from({ length: 100 }, () => beginRaw(first!, "Watch/Watch"))
        yield* ping(first!)
        for (const { stream } of calls) stream.close(8)
      }
      assert.strictEqual((yield* callRaw(first!, "KV/Put", put)).status, "0")
      assert.strictEqual((yield* (yield* connect(port)).call("KV.Range", { key: "k" })).kvs[0].version, 129)
    }))
})

/** The options and edges of etcd's Watch service, on one node. */
import { DistKvClient } from "@distkv/client"
import { DistKv, DistKvLayer } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Redacted, Schedule } from "effect"
import { operator } from "../../access/Guarded.ts"
import { connect, type Etcd, type Message, onEtcd } from "../Etcd.ts"
import { openWatching, show } from "./Watching.ts"

const MiB = 1024 * 1024
const all = { key: "\0", range_end: "\0" }

/** Makes a first write, and returns its revision. */
const begin = ({ kv }: Etcd) => Effect.map(kv.set("first", ""), ({ revision }): number => revision)

const untilWatches = ({ kv }: Etcd, count: number) =>
  Effect.repeat(kv.metrics, { until: ({ store }) => store?.watches === count, schedule: Schedule.spaced(5) })

const wrapped = Layer.effect(DistKv, DistKv.useSync((kv) => ({ ...kv }))).pipe(Layer.provide(DistKvLayer.memory))

for (const [name, node] of [["a node", DistKvLayer.memory], ["a wrapped service", wrapped]] as const) {
  describe(`a watch of ${name}`, () => {
    it.live("gets whole revisions with its filters and previous entries, until it is cancelled", () =>
      onEtcd(function*(etcd) {
        const { kv } = etcd
        const r = yield* begin(etcd)
        const w = yield* openWatching(etcd)
        const range = { key: "w", range_end: "x" }
        assert.strictEqual(yield* w.create({ key: "w1" }), `#0 r${r} created`)
        assert.strictEqual(yield* w.create({ ...range, filters: [0], watch_id: 2 }), `#2 r${r} created`)
        assert.strictEqual(yield* w.create({ ...range, prev_kv: true }), `#1 r${r} created`)
        assert.strictEqual(yield* w.create({ ...range, filters: [1, 7] }), `#3 r${r} created`)
        yield* kv.setMany([["w1", "1"], ["w2", "2"], ["x", "3"]])
        const [a, b] = [r + 1, r + 2]
        yield* w.expect(`#0 r${a} w1=1@${a}`, `#1 r${a} w1=1@${a} w2=2@${a}`, `#3 r${a} w1=1@${a} w2=2@${a}`)
        yield* w.send({ cancel_request: { watch_id: 4711 } })
        yield* w.send({ cancel_request: { watch_id: 0 } })
        yield* w.expect(`#0 r${a} canceled`)
        yield* kv.deleteRange({ all: true })
        yield* w.expect(`#1 r${b} -w1@${b}<w1=1@${a} -w2@${b}<w2=2@${a}`, `#2 r${b} -w1@${b} -w2@${b}`)
        yield* kv.set("other", "")
        yield* w.expectProgress(b + 1)
        yield* untilWatches(etcd, 3)
        w.raw.cancel()
        yield* untilWatches(etcd, 0)
      }, { node }))

    it.live("gets the past in one response, and nothing that is compacted", () =>
      onEtcd(function*(etcd) {
        const r = yield* begin(etcd)
        for (const value of ["1", "2", "3"]) yield* etcd.kv.set("a", value)
        yield* etcd.kv.set("b", "")
        const w = yield* openWatching(etcd)
        const [one, two, three] = [1, 2, 3].map((value) => `a=${value}@${r + value}`)
        assert.strictEqual(yield* w.create({ key: "a", start_revision: 1, prev_kv: true }), `#0 r${r + 4} created`)
        yield* w.expect(`#0 r${r + 4} ${one} ${two}<${one} ${three}<${two}`)
        // This is etcd's compaction at `r + 2`.
        yield* etcd.kv.compact(r + 1)
        assert.strictEqual(yield* w.create({ key: "a", start_revision: r + 1 }), `#1 r${r + 4} created`)
        yield* w.expect(`#1 r0 canceled compacted ${r + 2}`)
        yield* w.create({ key: "a", start_revision: r + 2, prev_kv: true })
        yield* w.expect(`#2 r${r + 4} ${two} ${three}<${two}`)
        yield* w.expectProgress(r + 4)
        yield* w.send({ cancel_request: { watch_id: 1 } })
        yield* w.expect(`#1 r${r + 4} canceled`)
      }, { node }))
  })
}

describe("a watch", () => {
  it.live("is refused in etcd's words, and the stream goes on", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      const w = yield* openWatching(etcd)
      yield* w.create({ key: "a", watch_id: 7 })
      const refused: ReadonlyArray<readonly [Message, string]> = [
        [{ key: "b", watch_id: 7 }, "mvcc: duplicate watch ID provided on the WatchStream"],
        [{ key: "a", range_end: "a" }, "mvcc: watcher range is empty"],
        [{ key: "z", range_end: "a" }, "mvcc: watcher range is empty"],
        [{ key: "a", start_revision: -1 }, "etcdserver: mvcc: required revision has been compacted"]
      ]
      for (const [request, reason] of refused) {
        assert.strictEqual(yield* w.create(request), `#-1 r${r} created canceled ${reason}`)
      }
      yield* w.send({})
      assert.strictEqual(yield* w.create({ range_end: "\0" }), `#0 r${r} created`)
      // No key can be among these.
      yield* w.create({ key: Buffer.from([0x61, 0xff]) })
      yield* w.create({ key: Buffer.from([0xfe]), range_end: Buffer.from([0xff]) })
      yield* etcd.kv.set("b", "1")
      yield* w.expect(`#0 r${r + 1} b=1@${r + 1}`)
      yield* w.expectProgress(r + 1)
    }))

  it.live("of the future gets neither events nor progress before its revision", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      const w = yield* openWatching(etcd)
      yield* w.create({ key: "a", start_revision: r + 2, progress_notify: true })
      yield* etcd.kv.set("a", "1")
      yield* w.send({ progress_request: {} })
      yield* Effect.sleep(50)
      assert.strictEqual(yield* w.create({ key: "b", start_revision: "9223372036854775805" }), `#1 r${r + 1} created`)
      yield* etcd.kv.set("a", "2")
      yield* w.expect(`#0 r${r + 2} a=2@${r + 2}`, `#0 r${r + 2}`)
    }, { etcd: { progressMs: 10 } }))

  it.live("goes on after the client has sent its last request", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      const w = yield* openWatching(etcd)
      yield* w.send({ create_request: { key: "a" } })
      w.raw.end()
      yield* w.expect(`#0 r${r} created`)
      yield* etcd.kv.set("a", "1")
      yield* w.expect(`#0 r${r + 1} a=1@${r + 1}`)
    }))

  it.live("ends its stream if the client has cancelled it and sends no more", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      const w = yield* openWatching(etcd, { timeoutMs: 30_000 })
      yield* w.send({ create_request: { key: "a" } })
      yield* w.send({ cancel_request: { watch_id: 0 } })
      w.raw.end()
      yield* w.expect(`#0 r${r} created`, `#0 r${r} canceled`)
      assert.strictEqual((yield* Effect.flip(w.next)).code, 0)
    }))

  it.live("keeps the first previous entry after a compaction of everything, as after a restore", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      yield* etcd.kv.compact(r)
      const w = yield* openWatching(etcd)
      yield* w.create({ key: "first", start_revision: r + 1, prev_kv: true })
      yield* etcd.kv.set("first", "2")
      yield* w.expect(`#0 r${r + 1} first=2@${r + 1}<first=@${r}`)
    }))

  it.live("survives writes and their compaction at once", () =>
    onEtcd(function*(etcd) {
      const { kv } = etcd
      const r = yield* begin(etcd)
      const w = yield* openWatching(etcd)
      yield* w.create({ key: "first", prev_kv: true })
      yield* Effect.all([kv.set("first", "1"), kv.delete("first"), kv.compact(r + 2)], { concurrency: "unbounded" })
      yield* w.expect(`#0 r${r + 2} first=1@${r + 1}<first=@${r} -first@${r + 2}<first=1@${r + 1}`)
    }))

  it.live("gets progress after the past, with each watch of its stream", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      yield* Effect.forEach(Array.from({ length: 2500 }), () => etcd.kv.set("a", "1"), { concurrency: 500 })
      const w = yield* openWatching(etcd)
      for (const key of ["a", "b", "a"]) yield* w.send({ create_request: { key, start_revision: 1 } })
      yield* w.send({ progress_request: {} })
      const counts = [0, 0, 0]
      let response = yield* w.next
      for (; response.watch_id !== -1; response = yield* w.next) {
        assert.strictEqual(response.header.revision, r + 2500)
        assert.isBelow(response.events.length, 2000)
        counts[response.watch_id] += response.events.length
      }
      assert.deepStrictEqual([counts, show(response)], [[2500, 0, 2500], `#-1 r${r + 2500}`])
    }))
})

describe("large responses", () => {
  const keys = Array.from({ length: 20 }, (_, i) => `k${i + 10}`)
  const fill = ({ kv }: Etcd, count: number) =>
    Effect.forEach(keys.slice(0, count), (key, i) => kv.set(key, new Uint8Array(MiB).fill(i)))

  it.live("are in fragments only on request", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      yield* fill(etcd, 3)
      const w = yield* openWatching(etcd)
      const events = [0, 1, 2].map((i) => `${keys[i]}=(${MiB})@${r + 1 + i}`)
      yield* w.create({ ...all, start_revision: r + 1 })
      yield* w.expect(`#0 r${r + 3} ${events.join(" ")}`)
      yield* w.create({ ...all, start_revision: r + 1, fragment: true })
      yield* w.expect(...events.map((event, i) => `#1 r${r + 3} ${i < 2 ? "fragment " : ""}${event}`))
    }))

  it.live("join revisions only up to 4 MiB", () =>
    onEtcd(function*(etcd) {
      const r = yield* begin(etcd)
      yield* fill(etcd, 8)
      const w = yield* openWatching(etcd)
      yield* w.create({ ...all, start_revision: r + 1 })
      for (const some of [keys.slice(0, 3), keys.slice(3, 6), keys.slice(6, 8)]) {
        assert.deepStrictEqual((yield* w.next).events.map(({ kv }: Message) => `${kv.key}`), some)
      }
    }))

  it.live("have all previous values, and nothing comes between their pieces", () =>
    onEtcd(function*(etcd) {
      yield* fill(etcd, 20)
      const w = yield* openWatching(etcd)
      for (const fragment of [false, true]) yield* w.create({ ...all, prev_kv: true, fragment })
      yield* w.create({ key: "later" })
      const { revision } = yield* etcd.kv.deleteRange({ all: true })
      yield* etcd.kv.set("later", "1")
      yield* w.send({ progress_request: {} })
      const responses: Array<Message> = []
      while (responses.at(-1)?.watch_id !== -1) responses.push(yield* w.next)
      for (const id of [0, 1]) {
        const events = responses.filter(({ watch_id }) => watch_id === id).flatMap((response) => response.events)
        const found = events.map(({ prev_kv }) => prev_kv && [prev_kv.value.length, prev_kv.value.at(-1)])
        assert.deepStrictEqual(found, [...keys.map((_, i) => [MiB, i]), null])
      }
      const pieces = responses.filter(({ events }) => events[0]?.kv.mod_revision === revision)
      assert.lengthOf(pieces, 1 + 20)
      const first = responses.findIndex(({ fragment }) => fragment)
      assert.deepStrictEqual(
        responses.slice(first, first + 20).map(({ fragment, watch_id }) => [watch_id, fragment]),
        keys.map((_, i) => [1, i < 19])
      )
    }))

  it.live("wait in the history for a client that does not read", () =>
    onEtcd(function*(etcd) {
      const w = yield* openWatching(yield* connect(etcd.port))
      for (let i = 0; i < 4; i++) yield* w.create({ key: "a" })
      w.raw.pause()
      // Together they are several times the limit, which would end the stream.
      const count = 100
      for (let i = 0; i < count; i++) yield* etcd.kv.set("a", new Uint8Array(MiB / 16).fill(i))
      w.raw.resume()
      const seen = [0, 0, 0, 0]
      while (seen.some((one) => one < count)) {
        const { events, watch_id } = yield* w.next
        for (const { kv } of events) assert.strictEqual(kv.value[0], seen[watch_id]!++)
      }
    }, { maxReplyBytes: 4 * MiB }))
})

describe("the watches of a token", () => {
  it.live("stay within its prefixes, and end with it", () =>
    onEtcd(function*(etcd) {
      const { tokens } = yield* DistKvClient.make({ endpoints: [etcd.url], token: operator })
      const { token } = yield* tokens.create({ name: "reader", role: "read", prefixes: ["a/"] })
      const r = yield* begin(etcd)
      const w = yield* openWatching(etcd, { metadata: { token: Redacted.value(token) } })
      for (const outside of [{ key: "b" }, all, { key: "a/", range_end: "b" }, { key: Buffer.from([0xff]) }]) {
        const reason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"
        assert.strictEqual(yield* w.create(outside), `#-1 r${r} created canceled ${reason}`)
      }
      assert.strictEqual(yield* w.create({ key: "a/", range_end: "a0" }), `#0 r${r} created`)
      yield* w.expectProgress(r)
      yield* tokens.revoke("reader")
      yield* etcd.kv.set("a/1", "")
      assert.deepStrictEqual(yield* Effect.flip(w.next), { code: 16, details: "etcdserver: invalid auth token" })
      yield* untilWatches(etcd, 0)
    }))
})

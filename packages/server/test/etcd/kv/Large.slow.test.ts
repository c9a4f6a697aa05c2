import { DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { once } from "node:events"
import { connect } from "node:http2"
import { decode } from "../../../src/etcd/wire/Decode.ts"
import { frame, prefixBytes } from "../../../src/etcd/wire/Framing.ts"
import { temporaryDirectory } from "../../process/TestNode.ts"
import { type Etcd, type Message, onEtcd } from "../Etcd.ts"
import { ask, compare, del, errors, expectAnswers, get, put, send, txn } from "./Requests.ts"

const MiB = 1024 * 1024
const maxValueBytes = 1.5 * MiB

const node = DistKvLayer({
  start: "bootstrap",
  electionTimeout: 150,
  heartbeat: 30,
  limits: { valueBytes: maxValueBytes }
})
  .pipe(Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer]))

const nodeOnDisk = DistKvLayer({ start: "bootstrap" }).pipe(Layer.provide([
  MemoryTransport.layerAlone,
  Layer.unwrap(Effect.map(temporaryDirectory, (directory) => LmdbStorage.layer({ directory })))
]))

const nameKey = (place: number): string => `k${String(place).padStart(5, "0")}`
const nameKeys = (from: number, to: number): ReadonlyArray<string> =>
  Array.from({ length: to - from }, (_, place) => nameKey(from + place))
const all = { range_end: "l" }

/** Each value repeats its key. */
const fill = ({ kv }: Etcd, count: number, valueBytes: number) =>
  Effect.gen(function*() {
    const step = Math.min(100, Math.floor(MiB / valueBytes))
    for (let from = 0; from < count; from += step) {
      const keys = nameKeys(from, Math.min(count, from + step))
      yield* kv.setMany(keys.map((key) => [key, Buffer.alloc(valueBytes, key)]))
    }
  })

const expectEntries = (entries: ReadonlyArray<Message>, keys: ReadonlyArray<string>, valueBytes: number): void => {
  assert.strictEqual(entries.map(({ key }) => String(key)).join(), keys.join())
  assert.isTrue(entries.every(({ key, value }) => value.equals(Buffer.alloc(valueBytes, key))))
}

describe("large requests and responses of etcd's KV", () => {
  it.live("a value has up to 1.5 MiB, alone and in a txn", () =>
    onEtcd(function*(etcd) {
      const [largest, half] = [Buffer.alloc(maxValueBytes), Buffer.alloc(maxValueBytes / 2 + 1)]
      yield* expectAnswers(etcd, [
        [put("a", largest), "r2"],
        [txn([compare("a", "mod_revision", "=", 2)], [put("a", largest)], [get("a")]), "r3 then {r3}"],
        [put("a", Buffer.alloc(maxValueBytes + 1)), errors.tooLarge],
        [txn([], [put("a", half)], [put("b", half)]), errors.tooLarge],
        [txn([compare("a", "value", "=", half)], [put("b", half)]), errors.tooLarge]
      ])
    }, { node, maxValueBytes }))

  it.live("a range of many entries is whole, in any order and at any revision", () =>
    onEtcd(function*(etcd) {
      const count = 10_100
      yield* fill(etcd, count, 6)
      const keys = nameKeys(0, count)
      const rows: ReadonlyArray<readonly [Message, ReadonlyArray<string>, boolean, number?]> = [
        [{}, keys, false],
        [{ limit: 10_050, sort_order: 2 }, keys.toReversed().slice(0, 10_050), true],
        [{ min_mod_revision: 101, limit: 150 }, nameKeys(9900, 10_050), true],
        [{ sort_target: 4, sort_order: 2, limit: 3 }, keys.toReversed().slice(0, 3), true],
        [{ revision: 3 }, nameKeys(0, 200), false, 200],
        [{ limit: 1 }, nameKeys(0, 1), true]
      ]
      for (const [place, [options, expected, more, counted = count]] of rows.entries()) {
        const inTxn = yield* send(etcd, txn([], [put(`x${place}`), get("k", { ...all, ...options })]))
        for (
          const response of [yield* send(etcd, get("k", { ...all, ...options })), inTxn.responses[1].response_range]
        ) {
          expectEntries(response.kvs, expected, 6)
          assert.deepStrictEqual([response.more, response.count], [more, counted])
        }
      }
      for (const prev_kv of [false, true]) {
        assert.match(yield* ask(etcd, del("k", { ...all, prev_kv })), /^3 distkv: a range delete takes at most 10000/)
      }
      assert.match(yield* ask(etcd, txn([], [del("k", all)])), /^3 distkv: a txn .* at most 10000 entries/)
      const deleted = yield* send(etcd, del("k", { range_end: nameKey(10_000), prev_kv: true }))
      expectEntries(deleted.prev_kvs, nameKeys(0, 10_000), 6)
    }, { node }), 120_000)

  // fails-with: filtered-list-loses-values, kept-list-loses-values
  it.live("a range on disk has all its values, although its first pass reads only some", () =>
    onEtcd(function*(etcd) {
      const [count, bytes] = [120, MiB / 16]
      yield* fill(etcd, count, bytes)
      const { modRevision } = yield* etcd.kv.get(nameKey(112))
      const expectRange = (options: Message, keys: ReadonlyArray<string>) =>
        Effect.map(send(etcd, get("k", { ...all, ...options })), ({ kvs }) => expectEntries(kvs, keys, bytes))
      yield* expectRange({}, nameKeys(0, count))
      yield* expectRange({ range_end: nameKey(79) }, nameKeys(0, 79))
      yield* expectRange({ limit: 20_000 }, nameKeys(0, count))
      yield* expectRange({ min_mod_revision: modRevision }, nameKeys(112, count))
      yield* expectRange({ sort_target: 4, sort_order: 2, limit: 2 }, nameKeys(118, count).toReversed())
      const { header } = yield* send(etcd, put(nameKey(110), "short"))
      // A list of the present makes a checkpoint, so that the next one must read the history.
      assert.lengthOf((yield* send(etcd, get("k", all))).kvs, count)
      yield* expectRange({ revision: header.revision - 1 }, nameKeys(0, count))
    }, { node: nodeOnDisk }), 120_000)

  it.live("a response may be larger than the memory for replies", () =>
    onEtcd(function*(etcd) {
      const [count, bytes] = [48, MiB / 8]
      yield* fill(etcd, count, bytes)
      const keys = nameKeys(0, count)
      expectEntries((yield* send(etcd, get("k", all))).kvs, keys, bytes)
      expectEntries((yield* send(etcd, get("k", { ...all, limit: 40 }))).kvs, nameKeys(0, 40), bytes)
      const filtered = yield* send(etcd, get("k", { ...all, min_mod_revision: 3, limit: 36 }))
      expectEntries(filtered.kvs, nameKeys(8, 44), bytes)
      const { responses } = yield* send(etcd, txn([], [del("k", { ...all, prev_kv: true }), get("k", all)]))
      expectEntries(responses[0].response_delete_range.prev_kvs, keys, bytes)
      assert.isEmpty(responses[1].response_range.kvs)
    }, { node, maxReplyBytes: 5 * MiB }), 120_000)

  it.live("a client that pauses gets its whole range, despite writes and a compaction", () =>
    onEtcd(function*(etcd) {
      yield* fill(etcd, 12, MiB)
      const session = yield* Effect.acquireRelease(Effect.sync(() => connect(etcd.url)), (open) =>
        Effect.sync(() => open.destroy()))
      const stream = session.request({
        ":method": "POST",
        ":path": "/etcdserverpb.KV/Range",
        "content-type": "application/grpc"
      })
      stream.end(frame("RangeRequest", { key: "k", ...all }))
      yield* Effect.promise(() =>
        once(stream, "response")
      )
      yield* expectAnswers(etcd, [[del("k", all), "r14 deleted 12"], [put("x"), "r15"], [
        { compact: { revision: 15 } },
        "r15"
      ]])
      const bytes = Buffer.concat(yield* Effect.promise(() => stream.toArray()))
      const response: Message = decode("RangeResponse", bytes.subarray(prefixBytes))
      assert.strictEqual(response.header.revision, 13)
      expectEntries(response.kvs, nameKeys(0, 12), MiB)
    }, { node }), 120_000)

  it.live("a sort holds at most 64 MiB, and a limit makes it fit", () =>
    onEtcd(function*(etcd) {
      yield* fill(etcd, 65, MiB)
      const sorted = { ...all, sort_target: 3, sort_order: 2 }
      assert.match(
        yield* ask(etcd, get("k", sorted)),
        /^3 distkv: a response that is not sorted by key may hold 64 MiB/
      )
      expectEntries((yield* send(etcd, get("k", { ...sorted, limit: 2 }))).kvs, [nameKey(64), nameKey(63)], MiB)
      assert.match(
        yield* ask(etcd, txn([], [put("x"), get("k", sorted)])),
        /^2 distkv: the txn was executed at revision 67/
      )
    }, { node }), 120_000)
})

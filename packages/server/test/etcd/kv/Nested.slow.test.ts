/** The laws of txns that compare in nested txns or over ranges. */
import { listSeeds } from "@distkv/harness"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Message, onEtcd, wrappedNode } from "../Etcd.ts"
import { leases, RandomRequests } from "./RandomRequests.ts"
import { ask, compare, get, put, send, txn } from "./Requests.ts"

describe("a txn with nested compares, or compares over a range", () => {
  it.live("takes one log entry, however many others write its keys", () =>
    onEtcd(function*(etcd) {
      const { header: { revision } } = yield* send(etcd, put("r/0"))
      const forms: ReadonlyArray<(write: Message) => Message> = [
        (write) => txn([], [txn([compare("r/0", "value", "=", "frozen")], [], [write])]),
        (write) => txn([compare("r/", "version", ">", 0, "r0")], [write]),
        (write) => txn([compare("r/0", "value", "=", "frozen")], [], [get("r/0", { revision }), write])
      ]
      for (const form of forms) {
        const before = yield* etcd.kv.status
        const txns = Array.from({ length: 48 }, (_, i) => send(etcd, form(put("r/0", `${i}`))))
        yield* Effect.all(txns, { concurrency: "unbounded" })
        const after = yield* etcd.kv.status
        assert.deepStrictEqual([after.revision - before.revision, after.commit - before.commit], [48, 48])
      }
    }))

  it.live("names its limit, which holds only if it writes", () =>
    onEtcd(function*(etcd) {
      for (let n = 0; n < 100; n++) yield* etcd.kv.setMany(Array.from({ length: 100 }, (_, i) => [`a${n}/${i}`, ""]))
      const allExist = compare("a", "version", ">", 0, "b")
      assert.match(yield* ask(etcd, txn([allExist], [put("a")])), / then /)
      assert.match(yield* ask(etcd, txn([allExist], [put("a")])), /^12 distkv: .* may look at 10000 keys/)
      assert.match(yield* ask(etcd, txn([allExist], [get("x")], [put("a")])), / then /)
    }), 120_000)

  it.live.each(listSeeds(1))(
    "has the same answers in the state machine as in the server, seed %i",
    (seed) =>
      onEtcd(function*(inStore) {
        yield* onEtcd(function*(inServer) {
          for (const { kv } of [inStore, inServer]) for (const id of leases) yield* kv.leases.grant({ id, ttl: "1h" })
          const requests = new RandomRequests(seed)
          for (let i = 0; i < 1000; i++) {
            const request = requests.next()
            // A server learns only late of a compaction behind a wrapper.
            if ("compact" in request) continue
            const expected = yield* ask(inServer, request)
            assert.strictEqual(yield* ask(inStore, request), expected, `request ${i}: ${JSON.stringify(request)}\n`)
            requests.observe(expected)
          }
        }, { node: wrappedNode })
      }),
    300_000
  )
})

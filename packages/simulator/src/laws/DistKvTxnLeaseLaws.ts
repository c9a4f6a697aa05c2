/** The laws of the `DistKv` service about transactions that attach keys to leases, or set them for a time. */
import { type Entry, Guard, maxLeaseKeys, Op, type Ops } from "@distkv/core"
import { Effect } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { hour, keysOf, nowMs, tagOf, whenGone } from "./DistKvLeaseLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

/** An entry with what it is attached to. */
const shown = ({ key, leaseId, ttl, value }: Entry) => [key, text(value), leaseId, ttl ?? null]

/** Sets so many keys with a lease. */
const attached = (from: number, count: number, lease: number): Ops =>
  Array.from({ length: count }, (_, i) => Op.set(`k${from + i}`, "", { lease }))

export const distKvTxnLeaseLaws: ReadonlyArray<DistKvLaw> = [
  law("a txn grants a lease together with its keys, or does neither", (kv) =>
    Effect.gen(function*() {
      const grant = { id: 77, ttl: hour }
      const txn = { if: [Guard.absent("gate")], then: attached(0, 2, 77), grant }
      const state = Effect.all([keysOf(kv), tagOf(kv.leases.get(77))])
      yield* kv.set("gate", "")
      yield* expectEqual("a failed guard", (yield* kv.txn(txn)).succeeded, false)
      yield* expectEqual("a set in else", yield* tagOf(kv.txn({ ...txn, else: txn.then })), "LeaseNotFound")
      yield* kv.delete("gate")
      const refused = [
        { ...txn, then: [...txn.then, Op.set("absent", "", { keepLease: true })] },
        { ...txn, then: attached(0, 1, 78) },
        { ...txn, grant: { ...grant, ttl: 1 } },
        { ...txn, grant: { ttl: hour } as never }
      ]
      const errors = ["CompareFailed", "InvalidRequest", "InvalidRequest", "InvalidRequest"]
      yield* expectEqual("the refusals", yield* Effect.forEach(refused, (it) => tagOf(kv.txn(it))), errors)
      yield* expectEqual("after them", yield* state, [[], "LeaseNotFound"])
      const idempotencyKey = { ...yield* kv.openSession(), sequence: 1 }
      const first = yield* kv.txn(txn, { idempotencyKey })
      yield* expectEqual("a copy", yield* kv.txn(txn, { idempotencyKey }), first)
      yield* expectEqual("a taken id", yield* tagOf(kv.txn({ ...txn, then: attached(2, 1, 77) })), "InvalidRequest")
      const { keys, ttl } = yield* kv.leases.get(77)
      yield* expectEqual("the lease", [keys, ttl], [["k0", "k1"], 3_600_000])
      yield* kv.leases.revoke(77)
      yield* expectEqual("at the end", yield* state, [[], "LeaseNotFound"])
    })),
  law("a set in a txn attaches its key anew, or keeps what the key had", (kv) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const other = yield* kv.leases.grant({ ttl: hour })
      for (const key of ["detached", "kept", "moved"]) yield* kv.set(key, "1", { lease: id })
      yield* kv.set("timed", "1", { ttl: hour })
      const { responses } = yield* kv.txn({
        then: [
          Op.set("new", "1", { lease: id }),
          Op.set("detached", "2"),
          Op.set("kept", "2", { keepLease: true }),
          Op.set("moved", "", { lease: other.id, keepValue: true, previous: true }),
          Op.set("timed", "2", { keepLease: true }),
          Op.list()
        ]
      })
      const expected = [
        ["detached", "2", null, null],
        ["kept", "2", id, null],
        ["moved", "1", other.id, null],
        ["new", "1", id, null],
        ["timed", "2", null, 3_600_000]
      ]
      const [created, , , { previous }, , { entries }] = responses
      yield* expectEqual("the responses", [created, previous && shown(previous)], [
        { created: true },
        ["moved", "1", id, null]
      ])
      yield* expectEqual("a list in the txn", entries.map(shown), expected)
      yield* expectEqual("the entries", (yield* kv.list()).entries.map(shown), expected)
      yield* kv.leases.revoke(id)
      yield* expectEqual("without the first lease", yield* keysOf(kv), ["detached", "moved", "timed"])
      yield* kv.leases.revoke(other.id)
      yield* expectEqual("without the second", yield* keysOf(kv), ["detached", "timed"])
    })),
  law("a set that cannot be done fails its txn, which changes nothing", (kv, start) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const gone = yield* kv.leases.grant({ ttl: hour })
      yield* kv.leases.revoke(gone.id)
      yield* kv.set("a", "1")
      const refused: ReadonlyArray<readonly [tag: string, set: Op]> = [
        ["LeaseNotFound", Op.set("b", "1", { lease: gone.id })],
        ["CompareFailed", Op.set("b", "1", { keepLease: true })],
        ["CompareFailed", Op.set("b", "", { keepValue: true })]
      ]
      for (const [tag, set] of refused) {
        const error = yield* Effect.flip(kv.txn({ then: [Op.set("a", "2", { lease: id }), set] }))
        yield* expectEqual("in a branch that is taken", error._tag, tag)
        if (error._tag === "LeaseNotFound") yield* expectEqual("its lease", error.lease, gone.id)
        const other = yield* kv.txn({ if: [Guard.absent("a")], then: [set], else: [Op.get("a")] })
        yield* expectEqual("in the other branch", other.succeeded, false)
      }
      const invalid: ReadonlyArray<Op> = [
        Op.set("a", "2", { ttl: hour, lease: id }),
        Op.set("a", "2", { lease: id, keepLease: true }),
        Op.set("a", "2", { keepValue: true }),
        Op.set("a", "2", { ttl: 0 }),
        Op.set("a", "2", { lease: 0 })
      ]
      for (const set of invalid) {
        yield* expectEqual("a bad set", (yield* Effect.flip(kv.txn({ else: [set] })))._tag, "InvalidRequest")
      }
      const { entries, revision } = yield* kv.list()
      yield* expectEqual("the store", [entries.map(shown), revision], [[["a", "1", null, null]], start + 1])
      yield* kv.leases.revoke(id)
    })),
  law("a lease holds at most 10,000 keys, also within a txn", (kv) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const room = maxLeaseKeys % 128
      for (let from = 0; from < maxLeaseKeys - room; from += 128) yield* kv.txn({ then: attached(from, 128, id) })
      const from = maxLeaseKeys - room
      const tooMany = kv.txn({ then: attached(from, room + 1, id) })
      yield* expectEqual("one more", (yield* Effect.flip(tooMany))._tag, "InvalidRequest")
      yield* expectEqual("the lease", (yield* kv.leases.get(id)).keys.length, from)
      yield* kv.txn({ then: [Op.set("k0", "1", { lease: id }), ...attached(from, room, id)] })
      const full = kv.txn({ then: [Op.set("more", "", { lease: id })] })
      yield* expectEqual("a full lease", (yield* Effect.flip(full))._tag, "InvalidRequest")
      yield* kv.txn({ then: [Op.delete("k0"), Op.set("k1", ""), ...attached(maxLeaseKeys, 2, id)] })
      yield* expectEqual("the keys", (yield* kv.leases.revoke(id)).deleted, maxLeaseKeys)
      yield* expectEqual("the keys left", yield* keysOf(kv), ["k1"])
    })),
  law("a key that a txn sets with a time to live is deleted after it", (kv) =>
    Effect.gen(function*() {
      const since = yield* nowMs
      yield* kv.txn({ then: [Op.set("a", "1", { ttl: 300 }), Op.set("b", "1", { ttl: hour }), Op.set("c", "1")] })
      const { expiresInMs = 0, ttl } = yield* kv.get("a")
      yield* expectEqual("the entry", [ttl, expiresInMs <= 300], [300, true])
      yield* whenGone(kv, "a")
      yield* expectEqual("not early", (yield* nowMs) - since >= 300, true)
      yield* expectEqual("the keys left", yield* keysOf(kv), ["b", "c"])
    })),
  law("a repeated txn that attaches has the first answer, also if it was refused", (kv) =>
    Effect.gen(function*() {
      const { session } = yield* kv.openSession()
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const write = kv.txn(
        { then: [Op.set("a", "1", { lease: id }), Op.get("a")] },
        { idempotencyKey: { session, sequence: 1 } }
      )
      const first = yield* write
      yield* kv.set("a", "2")
      yield* expectEqual("the second time", yield* write, first)
      yield* kv.leases.revoke(id)
      const refused = Effect.flip(
        kv.txn({ then: [Op.set("b", "1", { lease: id })] }, { idempotencyKey: { session, sequence: 2 } })
      )
      yield* expectEqual("without the lease", (yield* refused)._tag, "LeaseNotFound")
      yield* kv.leases.grant({ ttl: hour, id })
      yield* expectEqual("once it is there again", (yield* refused)._tag, "LeaseNotFound")
      const { _tag, revision, ...rest } = yield* kv.outcome(session, 2)
      yield* expectEqual("its outcome", { _tag, ...rest }, { _tag: "Refused", reason: "LeaseNotFound" })
      yield* expectEqual("the revision", revision, (yield* kv.list()).revision)
      yield* kv.leases.revoke(id)
    }))
]

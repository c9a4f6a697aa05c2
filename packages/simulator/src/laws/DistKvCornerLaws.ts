/** The laws of the `DistKv` service for corners in which it answers as etcd does. */
import { type DistKv, Guard, Op } from "@distkv/core"
import { Effect, Stream } from "effect"
import { type DistKvLaw, law } from "./DistKvLaw.ts"
import { hour, keysOf, tagOf } from "./DistKvLeaseLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

/** The events of one revision as text. A put has its lease, if there is one. */
const eventsAt = (kv: DistKv["Service"], { revision }: { readonly revision: number }) =>
  kv.watch({ all: true }, { sinceRevision: revision }).pipe(
    Stream.filter((message) => message._tag === "Changes"),
    Stream.take(1),
    Stream.flatMap(({ events }) => Stream.fromIterable(events)),
    Stream.map((event) =>
      event._tag === "Put" ? `Put ${event.entry.key} ${event.entry.leaseId ?? ""}`.trim() : `${event._tag} ${event.key}`
    ),
    Stream.runCollect
  )

export const distKvCornerLaws: ReadonlyArray<DistKvLaw> = [
  law("a range that ends where it begins, or before, is empty", (kv) =>
    Effect.gen(function*() {
      const { revision } = yield* kv.setMany([["a", ""], ["b", ""], ["c", ""]])
      for (const range of [{ from: "c", to: "a" }, { from: "b", to: "b" }]) {
        for (const reverse of [false, true]) {
          const { count, entries, more } = yield* kv.list({ ...range, reverse, count: true })
          yield* expectEqual("a list", [entries, more, count], [[], false, 0])
        }
        yield* expectEqual("a delete", yield* kv.deleteRange(range), { revision, deleted: 0 })
        const txn = yield* kv.txn({ if: [Guard.empty(range)], then: [Op.deleteRange(range), Op.list({ count: true })] })
        yield* expectEqual("a txn", txn.succeeded && [txn.revision, txn.responses[1].count], [revision, 3])
      }
    })),
  law("a full page says that there is more only if there is", (kv) =>
    Effect.gen(function*() {
      yield* kv.setMany([["a", ""], ["b", ""], ["c", ""]])
      yield* expectEqual("the whole range", (yield* kv.list({ to: "c", limit: 2 })).more, false)
      yield* expectEqual("a part", (yield* kv.list({ limit: 2 })).more, true)
    })),
  law("a set that keeps the value is a change", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      yield* kv.set("a", "", { keepValue: true })
      const { modRevision, value, version } = yield* kv.get("a")
      yield* expectEqual("the entry", [value.length, modRevision, version], [1, start + 2, 2])
    })),
  law("the events of a txn are in the order of its operations, each key once", (kv) =>
    Effect.gen(function*() {
      const sets = yield* kv.txn({ then: ["z", "x", "y"].map((key) => Op.set(key, "")) })
      yield* expectEqual("sets", yield* eventsAt(kv, sets), ["Put z", "Put x", "Put y"])
      const mixed = yield* kv.txn({ then: [Op.delete("y"), Op.deleteRange({ from: "x", to: "~" }), Op.set("a", "")] })
      yield* expectEqual("the responses", mixed.responses, [{ deleted: true }, { deleted: 2 }, { created: true }])
      yield* expectEqual("deletes", yield* eventsAt(kv, mixed), ["Delete y", "Delete x", "Delete z", "Put a"])
    })),
  law("a guard needs one key, and txns do not nest", (kv) =>
    Effect.gen(function*() {
      const ofRange = { from: "a", to: "b", target: "version", op: ">", operand: 0 } as never
      for (const guard of [Guard.absent(""), ofRange]) {
        yield* expectEqual("a guard", yield* tagOf(kv.txn({ if: [guard] })), "InvalidRequest")
      }
      yield* expectEqual("a txn", yield* tagOf(kv.txn({ then: [{ txn: {} } as never] })), "InvalidRequest")
    })),
  law("a lease shows in guards, events and the past, and ends in key order", (kv) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const first = yield* kv.set("b", "", { lease: id })
      for (const key of ["c", "a"]) yield* kv.set(key, "", { lease: id })
      yield* expectEqual("a guard", (yield* kv.txn({ if: [Guard.lease("b", "=", id)] })).succeeded, true)
      const end = yield* kv.leases.revoke(id)
      yield* expectEqual("its end", yield* eventsAt(kv, end), ["Delete a", "Delete b", "Delete c"])
      yield* expectEqual("an event", yield* eventsAt(kv, first), [`Put b ${id}`])
      yield* expectEqual("the past", (yield* kv.get("b", { atRevision: first.revision })).leaseId, id)
    })),
  law("a lease whose key has moved to another one ends without a revision", (kv) =>
    Effect.gen(function*() {
      const old = yield* kv.leases.grant({ ttl: hour })
      const { id } = yield* kv.leases.grant({ ttl: hour })
      yield* kv.set("a", "", { lease: old.id })
      const { revision } = yield* kv.set("a", "", { lease: id })
      yield* expectEqual("its end", yield* kv.leases.revoke(old.id), { revision, deleted: 0 })
      yield* expectEqual("the keys", yield* keysOf(kv), ["a"])
      yield* kv.leases.revoke(id)
    }))
]

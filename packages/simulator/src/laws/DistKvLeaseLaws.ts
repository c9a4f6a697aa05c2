/** The laws of the `DistKv` service for leases and times to live. */
import type { DistKv, LeaseListOptions } from "@distkv/core"
import { Duration, Effect, Stream } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]

export const tagOf = <A, E extends { readonly _tag: string }, R>(call: Effect.Effect<A, E, R>) =>
  Effect.map(Effect.result(call), (result) => result._tag === "Success" ? "done" : result.failure._tag)

/** Waits until the key is gone. */
export const whenGone = (kv: Store, key: string): Effect.Effect<void, unknown> =>
  Effect.flatMap(
    tagOf(kv.get(key)),
    (tag) =>
      tag === "KeyNotFound" ? Effect.void : Effect.andThen(Effect.sleep(20), Effect.suspend(() => whenGone(kv, key)))
  )

export const keysOf = (kv: Store) => Effect.map(kv.list(), ({ entries }) => entries.map(({ key }) => key))

export const nowMs = Effect.clockWith((clock) => Effect.sync(() => Number(clock.monotonicTimeNanosUnsafe()) / 1e6))

export const hour = Duration.hours(1)

const leaseLaws: ReadonlyArray<DistKvLaw> = [
  law("leases are listed in pages, in the order of their ids", (kv) =>
    Effect.gen(function*() {
      // The highest ids, so that leases of other laws are not among them.
      const after = Number.MAX_SAFE_INTEGER - 4
      const ids = [3, 1, 4, 2].map((step) => after + step)
      for (const id of ids) yield* kv.leases.grant({ ttl: hour, id })
      const page = (options: LeaseListOptions) =>
        Effect.map(kv.leases.list(options), (leases) => leases.map(({ id }) => id - after))
      yield* expectEqual("the first page", yield* page({ after, limit: 3 }), [1, 2, 3])
      yield* expectEqual("the next page", yield* page({ after: after + 3, limit: 3 }), [4])
      yield* expectEqual("after the last", yield* page({ after: after + 4 }), [])
      yield* expectEqual("from the start", (yield* page({ limit: 2 })).length, 2)
      for (const options of [{ limit: 0 }, { limit: 10_001 }, { after: -1 }, { after: 0.5 }]) {
        yield* expectEqual(JSON.stringify(options), yield* tagOf(page(options)), "InvalidRequest")
      }
      for (const id of ids) yield* kv.leases.revoke(id)
    })),
  law(
    "a lease is granted once, shows its keys, and takes them with it at one revision",
    (kv, start) =>
      Effect.gen(function*() {
        const { id, ttl } = yield* kv.leases.grant({ ttl: hour, id: 1000 })
        yield* expectEqual("the lease", [id, ttl], [1000, 3_600_000])
        yield* expectEqual("the id again", yield* tagOf(kv.leases.grant({ ttl: hour, id: 1000 })), "LeaseExists")
        for (const key of ["m", "n2", "n1"]) yield* kv.set(key, "1", { lease: id })
        yield* kv.set("other", "1")
        yield* expectEqual("the entry's lease", (yield* kv.get("m")).leaseId, id)
        const shown = yield* kv.leases.get(id)
        yield* expectEqual("its keys", [shown.id, shown.ttl, ...shown.keys], [id, ttl, "m", "n1", "n2"])
        yield* expectEqual("its time", shown.remainingMs > ttl - 60_000 && shown.remainingMs <= ttl, true)
        yield* expectEqual("the list", (yield* kv.leases.list()).filter((lease) => lease.id === id), [{ id, ttl }])
        yield* expectEqual("kept alive", yield* kv.leases.keepAlive(id), { ttl })
        yield* expectEqual("revoked", yield* kv.leases.revoke(id), { revision: start + 5, deleted: 3 })
        yield* expectEqual("the keys left", yield* keysOf(kv), ["other"])
        for (
          const call of [
            kv.leases.keepAlive(id),
            kv.leases.revoke(id),
            kv.leases.get(id),
            kv.set("m", "", { lease: id })
          ]
        ) {
          yield* expectEqual(
            "afterwards",
            yield* tagOf(call as Effect.Effect<unknown, { _tag: string }>),
            "LeaseNotFound"
          )
        }
        yield* expectEqual("the revision", (yield* kv.list()).revision, start + 5)
      })
  ),
  law("leases without keys use no revision", (kv, start) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const other = yield* kv.leases.grant({ ttl: hour })
      yield* expectEqual("another id", other.id === id, false)
      yield* kv.leases.keepAlive(id)
      yield* kv.leases.revoke(id)
      yield* kv.leases.revoke(other.id)
      yield* expectEqual("the revision", (yield* kv.list()).revision, start)
    })),
  law("a set attaches its key anew, or keeps what the key had", (kv) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      const other = yield* kv.leases.grant({ ttl: hour })
      yield* kv.set("detached", "1", { lease: id })
      yield* kv.set("detached", "2")
      yield* kv.set("kept", "1", { lease: id })
      yield* kv.set("kept", "2", { keepLease: true })
      yield* kv.set("moved", "1", { lease: id })
      yield* kv.set("moved", "", { lease: other.id, keepValue: true })
      yield* kv.set("modified", "1", { lease: id })
      yield* kv.modify("modified", () => [null, { value: "2", keepLease: true }])
      yield* kv.set("timed", "1", { ttl: hour })
      const undecided = ["modified", "timed"].map((key) => tagOf(kv.modify(key, () => [null, { value: "3" }])))
      yield* expectEqual("a change that is silent on the end", yield* Effect.all(undecided), [
        "InvalidRequest",
        "InvalidRequest"
      ])
      yield* kv.modify("timed", () => [null, { value: "2", keepLease: false }])
      yield* expectEqual("a change that removes the ttl", (yield* kv.get("timed")).ttl, undefined)
      yield* kv.delete("timed")
      const found = yield* kv.getMany(["detached", "kept", "moved", "modified"])
      yield* expectEqual(
        "the entries",
        found.entries.map((entry) => entry && [text(entry.value), entry.version, entry.leaseId]),
        [["2", 2, null], ["2", 2, id], ["1", 2, other.id], ["2", 2, id]]
      )
      yield* kv.leases.revoke(id)
      yield* expectEqual("the keys left", yield* keysOf(kv), ["detached", "moved"])
      yield* kv.leases.revoke(other.id)
      for (const options of [{ keepLease: true }, { keepValue: true }]) {
        yield* expectEqual("an absent key", yield* tagOf(kv.set("absent", "", options)), "CompareFailed")
      }
    })),
  law(
    "a lease that is not kept alive ends, and one that is held does not",
    (kv) =>
      Effect.scoped(Effect.gen(function*() {
        const held = yield* kv.lease({ ttl: "1 milli" })
        const since = yield* nowMs
        const { id, ttl } = yield* kv.leases.grant({ ttl: "1 milli" })
        yield* expectEqual("a time that is long enough", ttl > 1 && ttl < 5000 && held.ttl === ttl, true)
        yield* kv.set("held", "1", { lease: held.id })
        yield* kv.set("left", "1", { lease: id })
        yield* whenGone(kv, "left")
        yield* expectEqual("not early", (yield* nowMs) - since >= ttl, true)
        yield* expectEqual("the lease", yield* tagOf(kv.leases.keepAlive(id)), "LeaseNotFound")
        yield* Effect.sleep(ttl / 2)
        yield* expectEqual("the keys left", yield* keysOf(kv), ["held"])
        yield* kv.leases.revoke(held.id)
        yield* held.lost
      }))
  ),
  law("watchers can tell keys whose time is over from deleted ones", (kv, start) =>
    Effect.gen(function*() {
      const { id } = yield* kv.leases.grant({ ttl: hour })
      yield* kv.set("revoked", "1", { lease: id })
      yield* kv.leases.revoke(id)
      yield* kv.set("timed", "1", { ttl: 100 })
      const changes = kv.watch({ all: true }, { sinceRevision: start + 1 }).pipe(
        Stream.flatMap((message) => Stream.fromIterable(message._tag === "Changes" ? message.events : [])),
        Stream.take(4)
      )
      const events = yield* Stream.runCollect(changes)
      yield* expectEqual("the events", events.map(({ _tag }) => _tag), ["Put", "Delete", "Put", "Expire"])
    })),
  law("a held lease is revoked when its scope closes", (kv) =>
    Effect.gen(function*() {
      yield* Effect.scoped(Effect.flatMap(kv.lease({ ttl: hour }), ({ id }) => kv.set("a", "1", { lease: id })))
      yield* expectEqual("the keys", yield* keysOf(kv), [])
    }))
]

const timeLaws: ReadonlyArray<DistKvLaw> = [
  law("a key with a time to live is deleted after it, and a set begins it anew", (kv) =>
    Effect.gen(function*() {
      const since = yield* nowMs
      yield* kv.set("a", "1", { ttl: 700 })
      yield* kv.set("renewed", "1", { ttl: 700 })
      yield* kv.set("freed", "1", { ttl: 700 })
      yield* kv.set("kept", "1", { ttl: 700 })
      const { expiresInMs = 0, leaseId, ttl } = yield* kv.get("a")
      yield* expectEqual("the entry", [ttl, leaseId, expiresInMs > 0 && expiresInMs <= 700], [700, null, true])
      yield* kv.set("renewed", "2", { ttl: hour })
      yield* kv.set("freed", "2")
      yield* kv.set("kept", "2", { keepLease: true })
      const listed = yield* kv.list()
      yield* expectEqual("in a list", listed.entries.map((entry) => entry.ttl ?? null), [700, null, 700, 3_600_000])
      yield* whenGone(kv, "a")
      yield* expectEqual("not early", (yield* nowMs) - since >= 700, true)
      yield* whenGone(kv, "kept")
      yield* expectEqual("the keys left", yield* keysOf(kv), ["freed", "renewed"])
    })),
  law(
    "an entry has its time to live wherever it appears, and the time left while it is the present one",
    (kv) =>
      Effect.gen(function*() {
        const [first, second] = [3_600_000, 2 ** 33]
        const { revision: atRevision } = yield* kv.set("a", "1", { ttl: first })
        const present = yield* kv.get("a", { atRevision })
        yield* expectEqual("still present", [present.ttl, typeof present.expiresInMs], [first, "number"])
        const { previous } = yield* kv.set("a", "2", { ttl: second, previous: true })
        const refusal = yield* Effect.flip(kv.set("a", "3", { ifRevision: 0 })).pipe(Effect.orDie)
        const current = refusal._tag === "CompareFailed" ? refusal.current : null
        const { result } = yield* kv.modify("a", (entry) => [entry?.ttl, "delete"])
        yield* expectEqual("in answers to writes", [previous?.ttl, current?.ttl, result], [first, second, second])
        const past = yield* kv.get("a", { atRevision })
        yield* expectEqual("in the past", [past.ttl, typeof past.expiresInMs], [first, "undefined"])
        const watched = kv.watch({ key: "a" }, { sinceRevision: atRevision, previous: true })
        const events = (yield* Stream.runCollect(Stream.take(watched, 4)))
          .flatMap((message) => message._tag === "Changes" ? message.events : [])
          .map((event) => [event._tag === "Put" ? event.entry.ttl : null, event.previous?.ttl ?? null])
        yield* expectEqual("in events", events, [[first, null], [second, first], [null, second]])
      })
  ),
  law(
    "options that contradict each other are refused, and so are times and leases out of range",
    (kv, start) =>
      Effect.gen(function*() {
        const years = Duration.days(3651)
        const bad: ReadonlyArray<Effect.Effect<unknown, { readonly _tag: string }>> = [
          kv.set("a", "1", { ttl: hour, lease: 5 }),
          kv.set("a", "1", { ttl: hour, keepLease: true }),
          kv.set("a", "1", { lease: 5, keepLease: true }),
          kv.set("a", "1", { keepValue: true }),
          kv.set("a", "1", { ttl: 0 }),
          kv.set("a", "1", { ttl: years }),
          kv.set("a", "1", { lease: 0 }),
          kv.set("a", "1", { lease: 1.5 }),
          kv.leases.grant({ ttl: years }),
          kv.leases.grant({ ttl: hour, id: -1 }),
          kv.leases.keepAlive(0),
          kv.leases.revoke(Number.NaN),
          kv.leases.get(2 ** 53)
        ]
        for (const call of bad) yield* expectEqual("a bad call", yield* tagOf(call), "InvalidRequest")
        yield* expectEqual("the revision", (yield* kv.list()).revision, start)
      })
  )
]

export const distKvLeaseLaws: ReadonlyArray<DistKvLaw> = [...leaseLaws, ...timeLaws]

/** Grants and revocations with an idempotency key. */
export const distKvLeaseSessionLaws: ReadonlyArray<DistKvLaw> = [
  law("a repeated grant gets its first answer, also after the lease has ended", (kv) =>
    Effect.gen(function*() {
      const { session } = yield* kv.openSession()
      const grant = (sequence: number, id?: number) =>
        kv.leases.grant({ ttl: hour, id }, { idempotencyKey: { session, sequence } })
      const all = Effect.all([grant(1), grant(2), grant(3, 88)])
      const first = yield* all
      yield* expectEqual("the ids", new Set(first.map(({ id }) => id)).size, 3)
      yield* expectEqual("copies", yield* all, first)
      yield* expectEqual("a taken id", [yield* tagOf(grant(4, 88)), (yield* kv.outcome(session, 4))._tag], [
        "LeaseExists",
        "NotApplied"
      ])
      for (const { id } of first) yield* kv.leases.revoke(id)
      yield* expectEqual("later copies", [yield* all, yield* tagOf(grant(4, 88))], [first, "LeaseExists"])
      yield* expectEqual("another lease", yield* tagOf(grant(3, 89)), "InvalidRequest")
      yield* expectEqual("the lease", yield* tagOf(kv.leases.get(88)), "LeaseNotFound")
    })),

  law(
    "a repeated revocation gets its first answer, and spares a new lease with that id",
    (kv) =>
      Effect.gen(function*() {
        const { session } = yield* kv.openSession()
        const { id } = yield* kv.leases.grant({ ttl: hour })
        const { revision } = yield* kv.set("a", "", { lease: id })
        const revoke = (sequence: number) => kv.leases.revoke(id, { idempotencyKey: { session, sequence } })
        const first = { revision: revision + 1, deleted: 1 }
        yield* expectEqual("it and a copy", [yield* revoke(1), yield* revoke(1)], [first, first])
        yield* expectEqual("another number", yield* tagOf(revoke(2)), "LeaseNotFound")
        yield* kv.leases.grant({ ttl: hour, id })
        yield* expectEqual("a later copy", yield* revoke(1), first)
        yield* expectEqual("the new lease", yield* tagOf(kv.leases.revoke(id)), "done")
      })
  )
]

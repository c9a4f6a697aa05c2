/** The laws of the `DistKv` service about refused calls: they fail with the right error and change nothing. */
import { type DistKv, type DurationInput, Op } from "@distkv/core"
import { Effect, type Result, Schema, type Scope, Stream } from "effect"
import { type DistKvLaw, law } from "./DistKvLaw.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]
type Refused = Effect.Effect<unknown, { readonly _tag: string }>

const tagOf = <A, E extends { readonly _tag: string }>(result: Result.Result<A, E>): string =>
  result._tag === "Failure" ? result.failure._tag : "Success"

/** Checks that each call fails with `InvalidRequest` and leaves the store unchanged. */
const areInvalid = (calls: (kv: Store) => Readonly<Record<string, Refused>>): DistKvLaw["check"] => (kv) =>
  Effect.gen(function*() {
    const { revision } = yield* kv.list({ limit: 1 })
    for (const [name, call] of Object.entries(calls(kv))) {
      yield* expectEqual(name, tagOf(yield* Effect.result(call)), "InvalidRequest")
    }
    const after = yield* kv.list({ limit: 1 })
    yield* expectEqual("the revision", after.revision, revision)
    yield* expectEqual("the entries", after.entries, [])
  })

/** Calls with the node's own address, so that a missing check makes it dial no other host. */
const withOwnAddress = (kv: Store, call: (address: string) => Refused): Refused =>
  Effect.flatMap(kv.status, ({ members }) => call(members[0]?.address ?? ""))

const outsideLimits = areInvalid((kv) => ({
  "an empty key": kv.set("", "x"),
  "half a pair in a key": kv.set("\ud800", "x"),
  "a key of 1,025 bytes": kv.set("k".repeat(1025), "x"),
  "a key of 342 characters with 1,026 bytes": kv.set("\uff41".repeat(342), "x"),
  "a value over 1 MiB": kv.set("a", new Uint8Array(1024 * 1024 + 1)),
  "half a pair in a value": kv.set("a", "half a pair: \ud800"),
  "half a pair in one of several values": kv.setMany([["b", "x"], ["a", "\udc00"]]),
  "a hole among the entries": kv.setMany(Object.assign([], { length: 1 })),
  "a key twice": kv.setMany([["c", "1"], ["c", "2"]]),
  "an undefined guard": kv.set("a", "x", { ifRevision: undefined as never }),
  "an undefined guard of a delete": kv.delete("a", { ifRevision: undefined as never }),
  "undefined guards": kv.txn({ if: undefined, then: [{ set: { key: "a", value: "x" } }] }),
  "a negative guard": kv.set("a", "x", { ifRevision: -1 }),
  "a broken guard": kv.set("a", "x", { ifRevision: 1.5 }),
  "a timeout over a minute": kv.set("a", "x", { timeout: "61 seconds" }),
  "no time": kv.set("a", "x", { timeout: 0 }),
  "a delete of an absent entry": kv.delete("a", { ifRevision: 0 }),
  "a negative revision": kv.get("a", { minRevision: -1 }),
  "a limit of 0": kv.list({ limit: 0 }),
  "a limit over 10,000": kv.list({ limit: 10_001 }),
  "a prefix and a bound": kv.list({ prefix: "a", from: "b" }),
  "a negative revision of the past": kv.get("a", { atRevision: -1 }),
  "1001 keys": kv.getMany(Array.from({ length: 1001 }, (_, i) => `k${i}`)),
  "an empty key of several": kv.getMany(["a", ""]),
  "a compaction of a negative revision": kv.compact(-1),
  "entries of a prefix and a bound": Stream.runDrain(kv.entries({ prefix: "a", to: "b" })),
  "an empty key to modify": kv.modify("", () => [0, { value: "x" }]),
  "no function to modify with": kv.modify("a", null as never),
  "a change to a value over 1 MiB": kv.modify("a", () => [0, { value: new Uint8Array(1024 * 1024 + 1) }]),
  "a change to half a pair": kv.modify("a", () => [0, { value: "\ud800" }]),
  "a change without a value": kv.modify("a", () => [0, {} as { readonly value: string }]),
  "a change without a result": kv.modify("a", () => ({ value: "x" }) as never),
  "a change with an unknown property": kv.modify(
    "a",
    () => [0, { value: "x", version: 5 } as { readonly value: string }]
  ),
  "a session that is no number": kv.set("a", "x", { idempotencyKey: { session: "€", sequence: 1 } }),
  "null as an idempotency key": kv.delete("a", { idempotencyKey: null as never }),
  "the outcome in a session that is no number": kv.outcome("\ud800", 1),
  "no range": kv.deleteRange({}),
  "an empty prefix": kv.deleteRange({ prefix: "" }),
  "no end": kv.deleteRange({ from: "a", to: undefined }),
  "no beginning": kv.deleteRange({ to: "z" }),
  "an empty beginning": kv.deleteRange({ from: "", to: "z" }),
  "no end in a txn": kv.txn({ else: [{ deleteRange: { from: "a" } }] }),
  "two ranges": kv.deleteRange({ prefix: "a", all: true }),
  "a member without a key": withOwnAddress(
    kv,
    (address) => kv.members.add({ id: "n2", address, publicKey: "ssh-ed25519 AAAA" })
  )
}))

const unknownOptions = areInvalid((kv) => {
  const misspelled: object = { timeOut: "1 second" }
  return {
    get: kv.get("a", misspelled),
    getMany: kv.getMany(["a"], { limit: 1 } as object),
    set: kv.set("a", "x", { tll: "5 seconds" } as object),
    setMany: kv.setMany([["a", "x"]], { previous: true } as object),
    delete: kv.delete("a", misspelled),
    modify: kv.modify("a", () => [0, { value: "x" }], { ifRevision: 0 } as object),
    list: kv.list({ ...misspelled, prefix: "a" }),
    entries: Stream.runDrain(kv.entries({ limit: 1 } as object)),
    deleteRange: kv.deleteRange({ ...misspelled, prefix: "a" }),
    openSession: kv.openSession(misspelled),
    compact: kv.compact(1, misspelled),
    join: withOwnAddress(kv, (address) => kv.join(address, { voter: true } as object)),
    transferLeadership: kv.transferLeadership(undefined, { force: true } as object)
  }
})

/** Each call that takes a duration, with this duration. */
const useDuration = (kv: DistKv["Service"], time: DurationInput) => {
  const [timeout, ttl] = [{ timeout: time }, { ttl: time }]
  const calls: Record<string, Effect.Effect<unknown, { readonly message: string }, Scope.Scope>> = {
    set: kv.set("a", "1", timeout),
    "set with a ttl": kv.set("a", "1", ttl),
    get: kv.get("a", timeout),
    getMany: kv.getMany(["a", "b"], timeout),
    setMany: kv.setMany([["a", "1"]], timeout),
    list: kv.list(timeout),
    entries: Stream.runDrain(kv.entries(timeout)),
    watch: Stream.runHead(kv.watch({ key: "a" }, { progress: time })),
    snapshot: Stream.runDrain(kv.snapshot(timeout)),
    txn: kv.txn({ then: [Op.set("a", "1", ttl)] }),
    modify: kv.modify("a", () => [0, { value: "1", ...ttl }]),
    "modify with a timeout": kv.modify("a", () => [0, null], timeout),
    delete: kv.delete("a", timeout),
    deleteRange: kv.deleteRange({ prefix: "a", ...timeout }),
    lease: kv.lease(ttl),
    keepAlive: Effect.flatMap(kv.lease({ ttl: "1h" }), ({ id }) => kv.leases.keepAlive(id, timeout)),
    lock: kv.lock("a", { ...ttl, ...timeout }),
    "lock with a wait": kv.lock("b", { wait: time }),
    campaign: kv.election("a", ttl).campaign("", { wait: time }),
    live: kv.live("a", Schema.String, { staleAfter: time })
  }
  return Object.entries(calls).map(([name, call]) => [name, Effect.scoped(call)] as const)
}

export const refusalLaws: ReadonlyArray<DistKvLaw> = [
  law(
    "a duration may be spelled as on the command line, and an unreadable one is refused as such",
    (kv) =>
      Effect.gen(function*() {
        for (const [, call] of useDuration(kv, "30s")) yield* call
        yield* kv.set("a", "1", { ttl: "1.5h" })
        yield* expectEqual("the ttl", (yield* kv.get("a")).ttl, 5_400_000)
        for (const [name, call] of useDuration(kv, "30 secs" as DurationInput)) {
          const { message } = yield* Effect.flip(call)
          yield* expectEqual(`${name}: ${message}`, message.includes('"30 secs" is not a duration'), true)
        }
      })
  ),

  { name: "calls outside the limits are refused and change nothing", check: outsideLimits },
  { name: "unknown options are refused instead of ignored", check: unknownOptions },
  {
    name: "a failed guard returns the current entry and uses no revision",
    check: (kv) =>
      Effect.gen(function*() {
        const { revision: start } = yield* kv.list({ limit: 1 })
        const absent = yield* Effect.flip(kv.set("a", "1", { ifRevision: start + 7 }))
        if (absent._tag !== "CompareFailed") return yield* absent
        yield* expectEqual("absent", [absent.current, absent.revision], [null, start])
        yield* kv.set("a", "1", { ifRevision: 0 })
        const taken = yield* Effect.flip(kv.set("a", "2", { ifRevision: 0 }))
        if (taken._tag !== "CompareFailed") return yield* taken
        const { modRevision, value } = taken.current ?? {}
        yield* expectEqual("taken", [modRevision, value], [start + 1, new TextEncoder().encode("1")])
        const other = yield* Effect.flip(kv.delete("a", { ifRevision: start + 9 }))
        yield* expectEqual("a guarded delete", other._tag, "CompareFailed")
        const deleted = yield* kv.delete("a", { ifRevision: start + 1 })
        yield* expectEqual("the right guard", deleted, { revision: start + 2, deleted: true })
      })
  },
  {
    name: "an absent key fails with KeyNotFound and the revision",
    check: (kv) =>
      Effect.gen(function*() {
        const { revision } = yield* kv.set("a", "1")
        const error = yield* Effect.flip(kv.get("b"))
        if (error._tag !== "KeyNotFound") return yield* error
        yield* expectEqual("the error", [error.key, error.revision, error.applied], ["b", revision, null])
      })
  }
]

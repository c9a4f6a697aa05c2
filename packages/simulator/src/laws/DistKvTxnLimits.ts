/** The laws of the `DistKv` service about the limits of transactions, and about transactions in a session. */
import { type Entry, Guard, Op, type Ops, type TxnRange } from "@distkv/core"
import { Effect } from "effect"
import { type DistKvLaw, law } from "./DistKvLaw.ts"
import { expectEqual } from "./StoreLaw.ts"

const keysOf = (entries: ReadonlyArray<Entry>): ReadonlyArray<string> => entries.map(({ key }) => key)

const few = (count: number): Ops => Array.from({ length: count }, (_, i) => Op.set(`k${i}`, ""))

const limitLaws: ReadonlyArray<DistKvLaw> = [
  law(
    "a txn has at most 1,000 guards and operations in a branch, and changes each key once",
    (kv, start) =>
      Effect.gen(function*() {
        const guards = Array.from({ length: 1001 }, () => Guard.absent("no"))
        const range = (from: string, to: string): TxnRange => ({ from, to })
        const refused: Readonly<Record<string, Ops>> = {
          "1001 operations": few(1001),
          "a key set twice": [Op.set("d", "1"), Op.set("d", "2")],
          "a key set and deleted": [Op.set("d", "1"), Op.delete("d")],
          "a key deleted and set": [Op.delete("d"), Op.set("d", "1")],
          "a key deleted in a range and set": [Op.deleteRange(range("d", "f")), Op.set("e", "1")],
          "a key deleted with a prefix and set": [Op.set("e/1", "1"), Op.deleteRange({ prefix: "e/" })],
          "a key deleted with all and set": [Op.set("e", "1"), Op.deleteRange({ all: true })],
          "an empty key": [Op.get("")],
          "an empty prefix": [Op.deleteRange({ prefix: "" })],
          "a value over 1 MiB": [Op.set("d", new Uint8Array(1024 * 1024 + 1))],
          "values over 2 MiB": ["a", "b", "c"].map((key) => Op.set(key, new Uint8Array(1024 * 1024))),
          "a guard of a single call": [Op.set("d", "1", { ifRevision: 0 } as object)],
          "no operation": [{} as Op],
          "an unknown one": [{ swap: { key: "a" } } as unknown as Op]
        }
        for (const [name, branch] of Object.entries(refused)) {
          yield* expectEqual(name, (yield* Effect.flip(kv.txn({ then: branch })))._tag, "InvalidRequest")
          const other = kv.txn({ if: [Guard.absent("no")], else: branch })
          yield* expectEqual(`${name}, in a branch not taken`, (yield* Effect.flip(other))._tag, "InvalidRequest")
        }
        yield* expectEqual("1001 guards", (yield* Effect.flip(kv.txn({ if: guards })))._tag, "InvalidRequest")
        yield* expectEqual("the store", (yield* kv.list()).revision, start)
        const most = yield* kv.txn({ if: guards.slice(1), then: few(1000), else: few(1000) })
        yield* expectEqual("1,000 of each", [most.revision, most.responses.length], [start + 1, 1000])
        const apart = yield* kv.txn({ then: [Op.deleteRange(range("k1", "k2")), Op.set("k2", "1"), Op.delete("k0")] })
        yield* expectEqual("a key beside a range", apart.responses[1], { created: false })
      })
  ),
  law("a txn looks at 10,000 entries and returns 16 MiB, or changes nothing", (kv, start) =>
    Effect.gen(function*() {
      for (let i = 0; i < 80; i++) {
        yield* kv.setMany(Array.from({ length: 128 }, (_, j) => [`k/${String(i).padStart(2, "0")}/${j}`, ""] as const))
      }
      const refused: Readonly<Record<string, Ops>> = {
        "10,240 deleted": [Op.deleteRange({ prefix: "k/" })],
        "10,240 deleted in two ranges": [Op.deleteRange({ prefix: "k/0" }), Op.deleteRange({ from: "k/1", to: "l" })],
        "10,240 counted": [Op.set("a", ""), Op.list({ limit: 1, count: true })],
        "10,240 counted without a write": [Op.list({ limit: 1, count: true })],
        "10,001 read and deleted": [Op.list({ limit: 9999 }), Op.delete("k/00/0"), Op.delete("k/00/1")]
      }
      for (const [name, then] of Object.entries(refused)) {
        yield* expectEqual(name, (yield* Effect.flip(kv.txn({ then })))._tag, "InvalidRequest")
      }
      yield* expectEqual("the store", (yield* kv.list({ limit: 1 })).revision, start + 80)
      const rest = yield* kv.txn({
        then: [
          Op.deleteRange({ prefix: "k/", limit: 9000 }),
          Op.deleteRange({ prefix: "k/0" }),
          Op.list({ prefix: "k/", limit: 999, keysOnly: true }),
          Op.delete("k/79/99")
        ]
      })
      const [first, none, list] = rest.responses
      yield* expectEqual("10,000 deleted and read", [first, none, list.entries.length, list.more], [
        { deleted: 9000, more: true },
        { deleted: 0 },
        999,
        true
      ])
      yield* kv.deleteRange({ all: true })
      yield* kv.set("large", new Uint8Array(1024 * 1024))
      const gets = (count: number) => Array.from({ length: count }, () => Op.get("large"))
      const large = yield* kv.txn({ then: [Op.set("a", ""), ...gets(15)] })
      yield* expectEqual("15 MiB", large.responses.length, 16)
      const tooLarge = yield* Effect.flip(kv.txn({ then: [Op.set("b", ""), ...gets(16)] }))
      yield* expectEqual("over 16 MiB", tooLarge._tag, "InvalidRequest")
      yield* expectEqual("the store after it", keysOf((yield* kv.list({ keysOnly: true })).entries), ["a", "large"])
    })),
  law(
    "the reads of the past in a txn that writes count against its limits, in the branch taken",
    (kv) =>
      Effect.gen(function*() {
        const { revision } = yield* kv.set("large", new Uint8Array(1024 * 1024))
        const gets = (count: number, atRevision?: number): Ops =>
          Array.from({ length: count }, () => Op.get("large", atRevision === undefined ? {} : { atRevision }))
        const refused: Readonly<Record<string, Ops>> = {
          "16 MiB of the past": gets(16, revision),
          "8 MiB each of past and present": [...gets(8, revision), ...gets(8)],
          "a future revision first": [...gets(1, revision + 100), ...gets(16, revision)]
        }
        for (const [name, reads] of Object.entries(refused)) {
          const branch = [Op.set("refused", ""), ...reads]
          yield* expectEqual(name, (yield* Effect.flip(kv.txn({ then: branch })))._tag, "InvalidRequest")
          const other = yield* kv.txn({ then: [Op.set("a", ""), ...gets(1, revision)], else: branch })
          yield* expectEqual(`${name}, in a branch not taken`, other.responses.length, 2)
        }
        yield* expectEqual("the store", keysOf((yield* kv.list({ keysOnly: true })).entries), ["a", "large"])
      })
  )
]

const sessionLaws: ReadonlyArray<DistKvLaw> = [
  law("a repeated write has the first answer while the entry in it can be read", (kv) =>
    Effect.gen(function*() {
      const { session } = yield* kv.openSession()
      const { revision } = yield* kv.setMany([["a", "1"], ["b", "1"], ["c", "1"], ["d", "1"]])
      yield* kv.compact(revision)
      const place = (sequence: number) => ({ idempotencyKey: { session, sequence } })
      const writes = Effect.all([
        kv.set("a", "2", { previous: true, ...place(1) }),
        kv.delete("b", { previous: true, ...place(2) }),
        Effect.map(Effect.flip(kv.set("c", "2", { ifRevision: 0, ...place(3) })), (error) =>
          error._tag === "CompareFailed" ? error.current?.value : error._tag),
        kv.txn({ then: [Op.set("d", "2", { previous: true }), Op.get("a", { atRevision: revision })] }, place(4))
      ])
      const first = yield* writes
      yield* kv.setMany([["a", "3"], ["b", "3"], ["c", "3"], ["d", "3"]])
      yield* expectEqual("the second time", yield* writes, first)
    })),
  law(
    "a repeated txn has the first answer as long as its history is kept, and its outcome longer",
    (kv, start) =>
      Effect.gen(function*() {
        const { session } = yield* kv.openSession()
        yield* kv.setMany([["a", "1"], ["b/1", "1"], ["b/2", "1"]])
        const write = kv.txn({
          if: [Guard.value("a", "=", "1")],
          then: [
            Op.get("c"),
            Op.set("c", "1"),
            Op.set("a", "2", { previous: true }),
            Op.deleteRange({ prefix: "b/" }),
            Op.list()
          ],
          else: [Op.set("wrong", "")]
        }, { idempotencyKey: { session, sequence: 1 } })
        const first = yield* write
        yield* expectEqual("the first time", [first.succeeded, first.revision], [true, start + 2])
        yield* kv.setMany([["a", "3"], ["c", "3"], ["b/3", "3"]])
        yield* expectEqual("the second time", yield* write, first)
        const reused = kv.txn({ then: [Op.set("x", "")] }, { idempotencyKey: { session, sequence: 1 } })
        yield* expectEqual("another txn", (yield* Effect.flip(reused))._tag, "InvalidRequest")
        yield* kv.compact(start + 3)
        yield* expectEqual("the third time", (yield* Effect.flip(write))._tag, "SessionExpired")
        const { _tag, revision, ...rest } = yield* kv.outcome(session, 1)
        yield* expectEqual("its outcome", { _tag, revision, ...rest }, {
          _tag: "Applied",
          revision: start + 2,
          deleted: 2,
          succeeded: true
        })
        yield* expectEqual("the store", keysOf((yield* kv.list()).entries), ["a", "b/3", "c"])
      })
  )
]

export const txnLimitLaws: ReadonlyArray<DistKvLaw> = [...limitLaws, ...sessionLaws]

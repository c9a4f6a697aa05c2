/** The laws of the `DistKv` service about transactions. */
import { type DistKv, type Entry, Guard, Op } from "@distkv/core"
import { Effect } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { txnLimitLaws } from "./DistKvTxnLimits.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]

/** An entry as text: value, create and mod revision counted from `start`, version. */
const shown = (entry: Entry | null | undefined, start: number): string | null | undefined =>
  entry &&
  `${entry.key}=${text(entry.value)} c${entry.createRevision - start} m${entry.modRevision - start} v${entry.version}`

const keysOf = (entries: ReadonlyArray<Entry>): ReadonlyArray<string> => entries.map(({ key }) => key)

const holds = (kv: Store, ...guards: ReadonlyArray<Guard>) =>
  Effect.map(kv.txn({ if: guards }), ({ succeeded }) => succeeded)

const guardLaws: ReadonlyArray<DistKvLaw> = [
  law(
    "guards compare an entry as it is before the txn, and an absent key has zeros",
    (kv, start) =>
      Effect.gen(function*() {
        yield* kv.set("v", "a")
        const { revision } = yield* kv.set("v", "b")
        const expected: ReadonlyArray<readonly [name: string, guard: Guard, holds: boolean]> = [
          ["version", Guard.version("v", "=", 2), true],
          ["an older version", Guard.version("v", ">", 2), false],
          ["createRevision", Guard.createRevision("v", "=", start + 1), true],
          ["modRevision", Guard.modRevision("v", "=", revision), true],
          ["another modRevision", Guard.modRevision("v", "!=", revision), false],
          ["a later modRevision", Guard.modRevision("v", "<", revision + 1), true],
          ["no lease", Guard.lease("v", "=", 0), true],
          ["the version of an absent key", Guard.version("no", "=", 0), true],
          ["its createRevision", Guard.createRevision("no", "=", 0), true],
          ["its modRevision", Guard.modRevision("no", "<", 1), true],
          ["the value", Guard.value("v", "=", "b"), true],
          ["a smaller value", Guard.value("v", ">", "aa"), true],
          ["the same value", Guard.value("v", ">", "b"), false],
          ["a longer value", Guard.value("v", "<", "ba"), true],
          ["a byte above all characters", Guard.value("v", "<", new Uint8Array([255])), true],
          ["another value of an absent key", Guard.value("no", "!=", "q"), false],
          ["an empty value of an absent key", Guard.value("no", "=", ""), false],
          ["absent", Guard.absent("no"), true],
          ["not absent", Guard.absent("v"), false],
          ["present", Guard.present("v"), true],
          ["an empty prefix", Guard.empty({ prefix: "w" }), true],
          ["a prefix with a key", Guard.empty({ prefix: "v" }), false],
          ["an empty range", Guard.empty({ from: "w" }), true],
          ["a range with a key", Guard.empty({ from: "a", to: "w" }), false],
          ["an empty store", Guard.empty({ all: true }), false]
        ]
        for (const [name, guard, isTrue] of expected) yield* expectEqual(name, yield* holds(kv, guard), isTrue)
        yield* expectEqual("all of two", yield* holds(kv, Guard.present("v"), Guard.absent("no")), true)
        yield* expectEqual("one of two", yield* holds(kv, Guard.present("v"), Guard.present("no")), false)
        yield* expectEqual("no guards and no operations", yield* kv.txn({}), {
          succeeded: true,
          revision,
          responses: []
        })
      })
  ),
  law("a txn executes one of its branches, and has the responses of that one", (kv, start) =>
    Effect.gen(function*() {
      const create = kv.txn({
        if: [Guard.absent("a")],
        then: [Op.set("a", "1"), Op.get("b")],
        else: [Op.get("a"), Op.set("b", "2", { previous: true })]
      })
      yield* expectEqual("then", yield* create, {
        succeeded: true,
        revision: start + 1,
        responses: [{ created: true }, null]
      })
      const second = yield* create
      if (second.succeeded) return yield* Effect.fail("the guard held twice")
      const [a, b] = second.responses
      yield* expectEqual("else", [second.revision, shown(a, start), b], [
        start + 2,
        "a=1 c1 m1 v1",
        { created: true, previous: null }
      ])
    }))
]

const operationLaws: ReadonlyArray<DistKvLaw> = [
  law("operations run in order, and reads see the writes before them", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany([["k1", "d"], ["k2", "c"], ["k3", "b"], ["k4", "a"]])
      const { responses, revision } = yield* kv.txn({
        then: [
          Op.get("e"),
          Op.set("e", "5"),
          Op.get("e"),
          Op.delete("k3", { previous: true }),
          Op.get("k3"),
          Op.delete("k3", { previous: true }),
          Op.list({ prefix: "k" }),
          Op.set("k2", "C", { previous: true }),
          Op.set("k11", "x"),
          Op.list({ from: "k", count: true, limit: 2 }),
          Op.list({ from: "k", reverse: true, keysOnly: true }),
          Op.deleteRange({ from: "k4", to: "~" }),
          Op.deleteRange({ from: "k3", to: "~" }),
          Op.list({ after: "k1" })
        ]
      })
      yield* expectEqual("the revision", revision, start + 2)
      const [none, set, e, deleted, gone, again, left, replaced, , page, back, range, twice, rest] = responses
      yield* expectEqual("before and after a set", [none, set, shown(e, start)], [
        null,
        { created: true },
        "e=5 c2 m2 v1"
      ])
      yield* expectEqual("a delete", [deleted.deleted, shown(deleted.previous, start), gone, again], [
        true,
        "k3=b c1 m1 v1",
        null,
        { deleted: false, previous: null }
      ])
      yield* expectEqual("a list after it", [keysOf(left.entries), left.more], [["k1", "k2", "k4"], false])
      yield* expectEqual("a replaced entry", [replaced.created, shown(replaced.previous, start)], [
        false,
        "k2=c c1 m1 v1"
      ])
      yield* expectEqual(
        "a page with a new and a replaced key",
        [page.entries.map((entry) => shown(entry, start)), page.more, page.count],
        [["k1=d c1 m1 v1", "k11=x c2 m2 v1"], true, 4]
      )
      yield* expectEqual("backwards", back.entries.map((entry) => shown(entry, start)), [
        "k4= c1 m1 v1",
        "k2= c1 m2 v2",
        "k11= c2 m2 v1",
        "k1= c1 m1 v1"
      ])
      yield* expectEqual("range deletes that overlap", [range, twice], [{ deleted: 1 }, { deleted: 0 }])
      yield* expectEqual("the end of the list", keysOf(rest.entries), ["k11", "k2"])
      yield* expectEqual("the store", (yield* kv.list()).entries.map((entry) => shown(entry, start)), [
        "e=5 c2 m2 v1",
        "k1=d c1 m1 v1",
        "k11=x c2 m2 v1",
        "k2=C c1 m2 v2"
      ])
    })),
  law("a txn uses one revision if it changes something, and else none", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany([["a", "1"], ["b", "1"]])
      const idle = yield* kv.txn({ then: [Op.delete("no"), Op.deleteRange({ prefix: "no" }), Op.get("a")] })
      yield* expectEqual("nothing deleted", [idle.revision, idle.responses.slice(0, 2)], [
        start + 1,
        [{ deleted: false }, { deleted: 0 }]
      ])
      const busy = yield* kv.txn({
        then: [Op.set("c", "1"), Op.deleteRange({ from: "a", to: "c", limit: 1 }), Op.set("d", "1")]
      })
      yield* expectEqual("three changes", busy, {
        succeeded: true,
        revision: start + 2,
        responses: [{ created: true }, { deleted: 1, more: true }, { created: true }]
      })
      const { entries, revision } = yield* kv.list()
      yield* expectEqual("the store", [keysOf(entries), revision], [["b", "c", "d"], start + 2])
    })),
  law(
    "a txn reads earlier revisions, and fails as a whole if one cannot be read",
    (kv, start) =>
      Effect.gen(function*() {
        yield* kv.set("a", "1")
        yield* kv.set("a", "2")
        yield* kv.set("b", "2")
        const old = { atRevision: start + 1 }
        for (const then of [[], [Op.set("c", "3")]]) {
          const { responses } = yield* kv.txn({ then: [Op.get("a", old), Op.list(old), Op.get("a"), ...then] })
          const [past, list, present] = responses
          yield* expectEqual("the past", shown(past, start), "a=1 c1 m1 v1")
          yield* expectEqual("its list", list.entries.map((entry) => shown(entry, start)), ["a=1 c1 m1 v1"])
          yield* expectEqual("the present", shown(present, start), "a=2 c1 m2 v2")
        }
        yield* kv.compact(start + 2)
        const reads: Readonly<Record<string, Op>> = {
          Compacted: Op.get("a", old),
          InvalidRequest: Op.list({ atRevision: start + 1000 })
        }
        for (const [tag, read] of Object.entries(reads)) {
          const refused = yield* Effect.flip(kv.txn({ then: [Op.set("z", "1"), read] }))
          yield* expectEqual("with a write", refused._tag, tag)
          yield* expectEqual("alone", (yield* Effect.flip(kv.txn({ then: [read] })))._tag, tag)
          const other = yield* kv.txn({ if: [Guard.absent("a")], then: [Op.set("z", "1"), read], else: [] })
          yield* expectEqual("in the other branch", other.succeeded, false)
        }
        yield* expectEqual("the store", keysOf((yield* kv.list()).entries), ["a", "b", "c"])
      })
  )
]

export const distKvTxnLaws: ReadonlyArray<DistKvLaw> = [
  ...guardLaws,
  ...operationLaws,
  ...txnLimitLaws
]

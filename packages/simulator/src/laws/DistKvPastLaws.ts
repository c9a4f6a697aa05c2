/** The laws of the `DistKv` service for reads of the past, of many keys and of whole ranges, and for `compact`. */
import type { DistKv, Entry } from "@distkv/core"
import { Effect, Fiber, Stream } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]

const mebibyte = 1024 * 1024

/** An entry as one line, like `a=1 [c2 m8 v3]`. */
const shown = (entry: Entry | null | undefined): string | null =>
  entry === null || entry === undefined
    ? null
    : `${entry.key}=${text(entry.value)} [c${entry.createRevision} m${entry.modRevision} v${entry.version}]`

const tagOf = (call: Effect.Effect<unknown, { readonly _tag: string }>) =>
  Effect.match(call, { onFailure: ({ _tag }) => _tag, onSuccess: () => "Success" })

/** Sets a, sets it again, deletes it, creates it again, at one revision each. */
const storyOfA = (kv: Store) =>
  Effect.gen(function*() {
    const first = yield* kv.set("a", "1")
    const second = yield* kv.set("a", "2")
    const deletion = yield* kv.delete("a")
    const third = yield* kv.set("a", "3")
    return [first.revision, second.revision, deletion.revision, third.revision] as const
  })

const pastLaws: ReadonlyArray<DistKvLaw> = [
  law("an entry can be read as it was at any revision", (kv, start) =>
    Effect.gen(function*() {
      const [first, second, deletion, third] = yield* storyOfA(kv)
      const at = (atRevision: number) =>
        kv.get("a", { atRevision }).pipe(
          Effect.map((entry) => [shown(entry), entry.revision]),
          Effect.catchTag("KeyNotFound", ({ revision }) => Effect.succeed([null, revision]))
        )
      yield* expectEqual("before it was created", yield* at(start), [null, start])
      yield* expectEqual("the first value", yield* at(first), [`a=1 [c${first} m${first} v1]`, first])
      yield* expectEqual("the second", yield* at(second), [`a=2 [c${first} m${second} v2]`, second])
      yield* expectEqual("while it was deleted", yield* at(deletion), [null, deletion])
      yield* expectEqual("created again", yield* at(third), [`a=3 [c${third} m${third} v1]`, third])
      yield* kv.set("b", "x")
      yield* expectEqual("after an unrelated change", yield* at(third), [`a=3 [c${third} m${third} v1]`, third])
      for (const consistency of ["linearizable", "lease", "stale"] as const) {
        const read = yield* kv.get("a", { atRevision: second, consistency })
        yield* expectEqual(consistency, [text(read.value), read.consistency], [
          "2",
          consistency === "stale" ? "stale" : "linearizable"
        ])
      }
    })),
  law("a range can be read as it was, in pages", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany(["a", "b", "c", "d", "e"].map((key) => [key, `${key}1`] as const))
      const { revision } = yield* kv.set("c", "c2")
      yield* kv.deleteRange({ from: "b", to: "d" })
      yield* kv.set("bb", "new")
      yield* kv.set("d", "d2")
      for (const reverse of [false, true]) {
        const seen: Array<string> = []
        for (let more = true; more;) {
          const page = yield* kv.list({ atRevision: revision, limit: 2, reverse, after: seen.at(-1)?.slice(0, 1) })
          yield* expectEqual("its revision", page.revision, revision)
          seen.push(...page.entries.map(({ key, value }) => `${key}=${text(value)}`))
          more = page.more
        }
        const all = ["a=a1", "b=b1", "c=c2", "d=d1", "e=e1"]
        yield* expectEqual(`reverse: ${reverse}`, seen, reverse ? all.toReversed() : all)
      }
      const part = yield* kv.list({ atRevision: revision, from: "b", to: "d", keysOnly: true, limit: 1, count: true })
      yield* expectEqual(
        "a part",
        [part.entries.map(({ key, value }) => [key, value.length]), part.more, part.count],
        [[["b", 0]], true, 2]
      )
      const before = yield* kv.list({ atRevision: start, count: true })
      yield* expectEqual("before all", [before.entries, before.more, before.count], [[], false, 0])
    })),
  law("a future revision is refused, but a stale read waits for it", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      const atRevision = start + 2
      yield* expectEqual("get", yield* tagOf(kv.get("a", { atRevision })), "InvalidRequest")
      yield* expectEqual("getMany", yield* tagOf(kv.getMany(["a"], { atRevision })), "InvalidRequest")
      yield* expectEqual("list", yield* tagOf(kv.list({ atRevision })), "InvalidRequest")
      yield* expectEqual("entries", yield* tagOf(Stream.runDrain(kv.entries({ atRevision }))), "InvalidRequest")
      yield* expectEqual("compact", yield* tagOf(kv.compact(atRevision)), "InvalidRequest")
      const waiting = yield* Effect.forkChild(kv.get("a", { consistency: "stale", atRevision }))
      yield* kv.set("a", "2")
      yield* kv.set("a", "3")
      yield* expectEqual("in time", text((yield* Fiber.join(waiting)).value), "2")
    })),
  law("a delete returns the deleted entry on request", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      const { deleted, previous } = yield* kv.delete("a", { previous: true })
      yield* expectEqual("the entry", [deleted, shown(previous)], [true, `a=1 [c${start + 1} m${start + 1} v1]`])
      yield* expectEqual("of an absent key", yield* kv.delete("a", { previous: true }), {
        revision: start + 2,
        deleted: false,
        previous: null
      })
      yield* kv.set("a", "2")
      yield* expectEqual("unasked", "previous" in (yield* kv.delete("a")), false)
    })),
  law("a repeated delete returns the deleted entry again", (kv) =>
    Effect.gen(function*() {
      const { session } = yield* kv.openSession()
      yield* kv.set("a", "1")
      const deletion = kv.delete("a", { previous: true, idempotencyKey: { session, sequence: 1 } })
      const first = yield* deletion
      yield* kv.set("a", "2")
      yield* expectEqual("the second time", yield* deletion, first)
      yield* expectEqual("the present", text((yield* kv.get("a")).value), "2")
    })),
  law("a page of the past has at most 4 MiB", (kv) =>
    Effect.gen(function*() {
      for (const key of ["a", "b", "c", "d", "e"]) yield* kv.set(key, new Uint8Array(mebibyte))
      const { revision: atRevision } = yield* kv.list({ limit: 1 })
      yield* kv.deleteRange({ all: true })
      const { entries, more } = yield* kv.list({ atRevision, limit: 10 })
      yield* expectEqual("the page", [entries.length, more], [3, true])
      const all = yield* Stream.runCollect(kv.entries({ atRevision, reverse: true }))
      yield* expectEqual("all", all.map(({ key, value }) => `${key} ${value.length / mebibyte}`), [
        "e 1",
        "d 1",
        "c 1",
        "b 1",
        "a 1"
      ])
    }))
]

const manyLaws: ReadonlyArray<DistKvLaw> = [
  law("several keys are read at one revision", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany([["a", "1"], ["b", "2"]])
      yield* kv.set("a", "3")
      const keys = ["b", "absent", "a", "b"]
      const now = yield* kv.getMany(keys)
      yield* expectEqual("now", [now.revision, now.consistency], [start + 2, "linearizable"])
      yield* expectEqual("the entries", now.entries.map((entry) => entry && text(entry.value)), ["2", null, "3", "2"])
      const before = yield* kv.getMany(keys, { atRevision: start + 1 })
      yield* expectEqual("before", before.entries.map((entry) => entry && text(entry.value)), ["2", null, "1", "2"])
      yield* expectEqual("its revision", before.revision, start + 1)
      const minRevision = start + 3
      const waiting = yield* Effect.forkChild(kv.getMany(keys, { consistency: "stale", minRevision }))
      yield* kv.set("absent", "4")
      const later = yield* Fiber.join(waiting)
      yield* expectEqual("later", [later.revision, later.consistency], [minRevision, "stale"])
      yield* expectEqual("its entries", later.entries.map((entry) => entry && text(entry.value)), ["2", "4", "3", "2"])
    })),
  law("an empty batch reads and changes nothing", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      yield* expectEqual("setMany", yield* kv.setMany([]), { revision: start + 1 })
      yield* kv.set("a", "2")
      const [now, before] = [yield* kv.getMany([]), yield* kv.getMany([], { atRevision: start + 1 })]
      yield* expectEqual("getMany", [now.entries, now.revision], [[], start + 2])
      yield* expectEqual("in the past", [before.entries, before.revision], [[], start + 1])
      const stale = yield* kv.getMany([], { consistency: "stale", minRevision: start + 2 })
      yield* expectEqual("stale", [stale.entries, stale.revision, stale.consistency], [[], start + 2, "stale"])
      const future = yield* Effect.flip(kv.getMany([], { atRevision: start + 1000 }))
      yield* expectEqual("in the future", future._tag, "InvalidRequest")
    })),
  law("several keys may have 16 MiB together", (kv) =>
    Effect.gen(function*() {
      yield* kv.set("a", new Uint8Array(1024 * 1024))
      const enough = yield* kv.getMany(Array.from({ length: 16 }, () => "a"))
      yield* expectEqual("16 MiB", enough.entries.length, 16)
      yield* expectEqual("more", yield* tagOf(kv.getMany(Array.from({ length: 17 }, () => "a"))), "InvalidRequest")
    })),
  law("a count includes the entries of all pages", (kv) =>
    Effect.gen(function*() {
      const keys = Array.from({ length: 100 }, (_, i) => `k/${String(i).padStart(3, "0")}`)
      yield* kv.setMany([...keys, "z"].map((key) => [key, key] as const))
      const counts = [
        yield* kv.list({ count: true, limit: 1 }),
        yield* kv.list({ count: true, limit: 7, prefix: "k/" }),
        yield* kv.list({ count: true, limit: 7, prefix: "k/", after: "k/090", reverse: true }),
        yield* kv.list({ count: true, from: "k/010", to: "k/020" }),
        yield* kv.list({ count: true, prefix: "none" })
      ]
      yield* expectEqual(
        "the pages",
        counts.map(({ count, entries, more }) => [entries.length, more, count]),
        [[1, true, 101], [7, true, 100], [7, true, 100], [10, false, 10], [0, false, 0]]
      )
      yield* expectEqual("unasked", "count" in (yield* kv.list({ limit: 1 })), false)
    }))
]

const entriesLaws: ReadonlyArray<DistKvLaw> = [
  law("all entries of a range are read at one revision, however slowly", (kv) =>
    Effect.gen(function*() {
      const keys = ["a", "b", "c", "d", "e", "f", "g", "h"]
      for (const key of keys) yield* kv.set(key, new Uint8Array(mebibyte).fill(key.charCodeAt(0)))
      for (const reverse of [false, true]) {
        const seen: Array<string> = []
        yield* Stream.runForEach(kv.entries({ reverse }), ({ key, value }) =>
          Effect.gen(function*() {
            const { length } = seen
            seen.push(`${key} ${value.length} ${String.fromCharCode(value[0] ?? 0)}`)
            if (length > 0) return
            // Neither these writes nor the cut of the history may affect the rest.
            const { revision } = yield* kv.setMany([["b", "x"], ["bb", "x"], ["g", "x"]])
            yield* kv.compact(revision)
          }))
        const all = keys.map((key) => `${key} ${mebibyte} ${key}`)
        yield* expectEqual(`reverse: ${reverse}`, seen, reverse ? all.toReversed() : all)
        yield* kv.delete("bb")
        for (const key of ["b", "g"]) yield* kv.set(key, new Uint8Array(mebibyte).fill(key.charCodeAt(0)))
      }
    })),
  law("entries have the options of a list, without a limit", (kv) =>
    Effect.gen(function*() {
      const keys = Array.from({ length: 1200 }, (_, i) => `k/${String(i).padStart(4, "0")}`)
      for (let i = 0; i < keys.length; i += 120) {
        yield* kv.setMany(keys.slice(i, i + 120).map((key) => [key, key] as const))
      }
      const { revision } = yield* kv.set("z", "z")
      const keysOf = (options: Parameters<Store["entries"]>[0]) =>
        Effect.map(Stream.runCollect(kv.entries(options)), (all) => all.map(({ key }) => key))
      yield* expectEqual("a prefix", yield* keysOf({ prefix: "k/" }), keys)
      yield* expectEqual("after a key", yield* keysOf({ prefix: "k/", after: "k/0099" }), keys.slice(100))
      yield* expectEqual("a small range", yield* keysOf({ from: "k/1198" }), ["k/1198", "k/1199", "z"])
      yield* kv.deleteRange({ prefix: "k/" })
      yield* expectEqual("the past", yield* keysOf({ atRevision: revision, prefix: "k/", keysOnly: true }), keys)
      yield* expectEqual("nothing", yield* keysOf({ prefix: "k/" }), [])
    }))
]

const compactLaws: ReadonlyArray<DistKvLaw> = [
  law("after a compaction, the store can be read from that revision on", (kv) =>
    Effect.gen(function*() {
      const [first, second, deletion, third] = yield* storyOfA(kv)
      yield* expectEqual("the result", yield* kv.compact(second), { compactRevision: second })
      yield* expectEqual("the revision stays", (yield* kv.list()).revision, third)
      yield* expectEqual("at it", text((yield* kv.get("a", { atRevision: second })).value), "2")
      yield* expectEqual("after it", yield* tagOf(kv.get("a", { atRevision: deletion })), "KeyNotFound")
      const gone = yield* Effect.flip(kv.get("a", { atRevision: first }))
      yield* expectEqual("before it", gone._tag === "Compacted" ? gone.compactRevision : gone._tag, second)
      yield* expectEqual("a list", yield* tagOf(kv.list({ atRevision: first })), "Compacted")
      yield* expectEqual("several keys", yield* tagOf(kv.getMany(["a"], { atRevision: first })), "Compacted")
      const entries = Stream.runDrain(kv.entries({ atRevision: first }))
      yield* expectEqual("entries", yield* tagOf(entries), "Compacted")
      for (const revision of [second, first, 0]) {
        yield* expectEqual(`again: ${revision}`, yield* tagOf(kv.compact(revision)), "Compacted")
      }
      yield* expectEqual("at the present", yield* kv.compact(third), { compactRevision: third })
      yield* expectEqual("the present", text((yield* kv.get("a", { atRevision: third })).value), "3")
    }))
]

export const distKvPastLaws: ReadonlyArray<DistKvLaw> = [...pastLaws, ...manyLaws, ...entriesLaws, ...compactLaws]

/** The laws of the `DistKv` service for `modify`. */
import type { DistKv, Entry, EntryChange, ReadEntry } from "@distkv/core"
import { modifyOver } from "@distkv/core/internal/simulator"
import { Effect, Exit } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { tagOf } from "./DistKvLeaseLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]

const mebibyte = 1024 * 1024

/** Counts the calls, and returns the new number. */
const increment = (entry: Entry | null): readonly [number, EntryChange] => {
  const count = entry === null ? 1 : Number(text(entry.value)) + 1
  return [count, { value: String(count) }]
}

const look = (entry: Entry | null): readonly [string | null, EntryChange] => [entry && text(entry.value), null]

const remove = (entry: Entry | null): readonly [string | null, EntryChange] => [entry && text(entry.value), "delete"]

const together = <A, E>(calls: ReadonlyArray<Effect.Effect<A, E>>) => Effect.all(calls, { concurrency: "unbounded" })

const times = <A>(count: number, call: A): ReadonlyArray<A> => Array.from({ length: count }, () => call)

const sorted = (numbers: ReadonlyArray<number>) => numbers.toSorted((a, b) => a - b)

/** `modify` in a process whose copy of the entry is this old one. */
const modifyBehind = (kv: Store, old: ReadEntry): Store["modify"] => {
  const get: Store["get"] = (key, options) =>
    options?.consistency === "stale" ? Effect.succeed(old) : kv.get(key, options)
  return modifyOver({ get, set: kv.set, delete: kv.delete }, mebibyte)
}

export const distKvModifyLaws: ReadonlyArray<DistKvLaw> = [
  law("an entry is changed depending on what it is", (kv, start) =>
    Effect.gen(function*() {
      yield* expectEqual("created", yield* kv.modify("a", increment), { result: 1, revision: start + 1 })
      yield* expectEqual("changed", yield* kv.modify("a", increment), { result: 2, revision: start + 2 })
      yield* expectEqual("left", yield* kv.modify("a", look), { result: "2", revision: start + 2 })
      const { createRevision, modRevision, version } = yield* kv.get("a")
      yield* expectEqual("the entry", [createRevision, modRevision, version], [start + 1, start + 2, 2])
      yield* expectEqual("deleted", yield* kv.modify("a", remove), { result: "2", revision: start + 3 })
      yield* expectEqual("nothing to delete", yield* kv.modify("a", remove), { result: null, revision: start + 3 })
      const metadata = (entry: Entry | null) => [entry?.createRevision, null] as const
      yield* kv.set("a", "1")
      yield* expectEqual("what it gets", (yield* kv.modify("a", metadata)).result, start + 4)
    })),
  law("concurrent increments are all counted, and share commits", (kv, start) =>
    Effect.gen(function*() {
      // The service may remember a key of an earlier law. Its failed guard could take a revision for a ticket.
      const counts = yield* together(times(100, kv.modify("counted", increment)))
      yield* expectEqual("the results", sorted(counts.map(({ result }) => result)), times(100, 0).map((_, i) => i + 1))
      const { modRevision, value, version } = yield* kv.get("counted")
      yield* expectEqual("the value", text(value), "100")
      yield* expectEqual("a revision for each commit", modRevision - start, version)
      yield* expectEqual(`few commits, not ${version}`, version <= 20, true)
    })),
  law("increments of several processes are all counted", (kv) =>
    Effect.gen(function*() {
      const processes = [1, 2, 3].map(() => modifyOver(kv, mebibyte))
      const counts = yield* together(
        processes.map((modify) => Effect.forEach(times(5, 0), () => together(times(10, modify("a", increment)))))
      )
      const results = counts.flat(2).map(({ result }) => result)
      yield* expectEqual("the results", sorted(results), times(150, 0).map((_, i) => i + 1))
      yield* expectEqual("the value", text((yield* kv.get("a")).value), "150")
    })),
  law("concurrent calls each see what the one before left", (kv, start) =>
    Effect.gen(function*() {
      const seen = yield* together<{ readonly result: unknown; readonly revision: number }, unknown>([
        kv.modify("a", look),
        kv.modify("a", increment),
        kv.modify("a", look),
        kv.modify("a", increment),
        kv.modify("a", remove),
        kv.modify("a", look),
        kv.modify("a", increment)
      ])
      yield* expectEqual("the results", seen.map(({ result }) => result), [null, 1, "1", 2, "2", null, 1])
      const { createRevision, revision, version } = yield* kv.get("a")
      yield* expectEqual("a new entry", [createRevision, version], [seen.at(-1)?.revision, 1])
      yield* expectEqual("a delete has its own revision", revision - start >= 3, true)
      yield* expectEqual(
        "deleted",
        yield* Effect.flip(kv.get("a", { atRevision: seen[4]?.revision ?? 0 })).pipe(
          Effect.map(({ _tag }) => _tag)
        ),
        "KeyNotFound"
      )
    })),
  law("a function that fails, fails alone", (kv, start) =>
    Effect.gen(function*() {
      const broken = (): readonly [number, EntryChange] => {
        throw new Error("broken")
      }
      const tooLarge = () => [0, { value: new Uint8Array(mebibyte + 1) }] as const
      const calls = [increment, broken, increment, tooLarge, increment].map((f) => Effect.exit(kv.modify("a", f)))
      const exits = yield* together(calls)
      yield* expectEqual(
        "the results",
        exits.map((exit) => Exit.isSuccess(exit) ? exit.value.result : Exit.hasDies(exit) ? "defect" : "error"),
        [1, "defect", 2, "error", 3]
      )
      const { revision, value } = yield* kv.get("a")
      yield* expectEqual("the others are counted", [text(value), revision > start], ["3", true])
    })),
  law("a change with an unknown lease fails, and no other call sees it", (kv) =>
    Effect.gen(function*() {
      for (const keepLease of [false, true]) {
        const key = `${keepLease}`
        yield* kv.set(key, "old")
        const [, leased, next] = yield* together<unknown, unknown>([
          kv.modify(key, look),
          tagOf(kv.modify(key, () => [null, { value: "leased", lease: 77 }])),
          kv.modify(key, (entry) => [look(entry)[0], { value: "new", keepLease }]).pipe(
            Effect.map(({ result }) => result)
          )
        ])
        yield* expectEqual(`keepLease: ${keepLease}`, [leased, next], ["LeaseNotFound", "old"])
      }
    })),
  law("the value of a change is copied, even if it is a Buffer", (kv) =>
    Effect.gen(function*() {
      const value = Buffer.from("1")
      const reuse = () => [value.write("9"), null] as const
      yield* together([kv.modify("a", () => [value.write("1"), { value }]), kv.modify("a", reuse)])
      yield* expectEqual("the value", text((yield* kv.get("a")).value), "1")
    })),
  law("a process whose copy is old decides on the present entry", (kv) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      const modify = modifyBehind(kv, yield* kv.get("a"))
      const { revision } = yield* kv.set("a", "7")
      yield* expectEqual("without a change", yield* modify("a", look), { result: "7", revision })
      yield* expectEqual("with one", (yield* modify("a", increment)).result, 8)
      yield* kv.delete("a")
      yield* expectEqual("without an entry", (yield* modify("a", look)).result, null)
      yield* expectEqual("creating one", (yield* modify("a", increment)).result, 1)
    })),
  law("a large entry that another process has changed is read again", (kv) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      const modify = modifyBehind(kv, yield* kv.get("a"))
      yield* kv.set("a", new Uint8Array(100_000))
      const grow = ({ value }: Entry) => [value.length, { value: new Uint8Array(value.length + 1) }] as const
      const { result } = yield* modify("a", (entry) => entry === null ? [0, null] : grow(entry))
      yield* expectEqual("its length", result, 100_000)
      yield* expectEqual("the new length", (yield* kv.get("a")).value.length, 100_001)
    }))
]

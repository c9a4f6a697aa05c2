/** The laws of the `DistKv` service for `watch`. */
import type { DistKv, WatchEvent, WatchMessage, WatchOptions, WatchRange } from "@distkv/core"
import { Effect, Queue, type Scope, Stream } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]
type Previous = WatchEvent["previous"]

/** An entry as text, like `a=1 [c2 m8 v3]`. */
const shownEntry = (entry: NonNullable<Previous>): string =>
  `${entry.key}=${entry.value === null ? "?" : text(entry.value)} ` +
  `[c${entry.createRevision} m${entry.modRevision} v${entry.version}]`

const shownEvent = (event: WatchEvent): string => {
  const change = event._tag === "Put" ? `put ${shownEntry(event.entry)}` : `${event._tag.toLowerCase()} ${event.key}`
  if (event.previous === undefined) return change
  return `${change} after ${event.previous === null ? "nothing" : shownEntry(event.previous)}`
}

/** A message as text, with its revision. */
export const shownMessage = (message: WatchMessage): string => {
  const { _tag, revision } = message
  if (_tag === "Present") return `Present ${revision}: ${message.entries.map(shownEntry).join(", ")}`
  return _tag === "Changes"
    ? `Changes ${revision}: ${message.events.map(shownEvent).join(", ")}`
    : `${_tag} ${revision}`
}

/** Watches until the scope closes. The result takes the next message as text, or the tag of the failure. */
const watching = (
  kv: Store,
  range: WatchRange,
  options?: WatchOptions
): Effect.Effect<Effect.Effect<string>, never, Scope.Scope> =>
  Effect.gen(function*() {
    const messages = yield* Queue.unbounded<string>()
    yield* Stream.runForEach(kv.watch(range, options), (message) => Queue.offer(messages, shownMessage(message))).pipe(
      Effect.catch((error) => Queue.offer(messages, error._tag)),
      Effect.forkScoped
    )
    return Queue.take(messages)
  })

/** Expects these messages, in order. */
const expectNext = (what: string, next: Effect.Effect<string>, expected: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    for (const message of expected) yield* expectEqual(what, yield* next, message)
  })

const lawOfWatch = (
  name: string,
  check: (kv: Store, start: number) => Effect.Effect<void, unknown, Scope.Scope>
): DistKvLaw => law(name, (kv, start) => Effect.scoped(check(kv, start)))

const orderLaws: ReadonlyArray<DistKvLaw> = [
  lawOfWatch(
    "a watch delivers every later change of its key, a revision at a time",
    (kv, start) =>
      Effect.gen(function*() {
        const next = yield* watching(kv, { key: "w1" })
        yield* expectNext("at first", next, [`Started ${start}`])
        yield* kv.set("w1", "1")
        yield* kv.set("w0", "not watched")
        yield* kv.setMany([["w1", "2"], ["w2", "2"]])
        yield* kv.set("w1", "2")
        yield* kv.delete("w1")
        yield* kv.delete("w1")
        yield* kv.set("w1", "3")
        const first = start + 1
        yield* expectNext("then", next, [
          `Changes ${first}: put w1=1 [c${first} m${first} v1]`,
          `Changes ${start + 3}: put w1=2 [c${first} m${start + 3} v2]`,
          `Changes ${start + 4}: put w1=2 [c${first} m${start + 4} v3]`,
          `Changes ${start + 5}: delete w1`,
          `Changes ${start + 6}: put w1=3 [c${start + 6} m${start + 6} v1]`
        ])
      })
  ),
  lawOfWatch("a watch of the past begins with the revision that it names", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany([["w1", "1"], ["w2", "1"]])
      yield* kv.set("w1", "2")
      yield* kv.deleteRange({ prefix: "w" })
      const [first, second, third] = [start + 1, start + 2, start + 3]
      const all = yield* watching(kv, { prefix: "w" }, { sinceRevision: first, previous: true })
      yield* expectNext("from the first", all, [
        `Started ${third}`,
        `Changes ${first}: put w1=1 [c${first} m${first} v1] after nothing, put w2=1 [c${first} m${first} v1] after nothing`,
        `Changes ${second}: put w1=2 [c${first} m${second} v2] after w1=1 [c${first} m${first} v1]`,
        `Changes ${third}: delete w1 after w1=2 [c${first} m${second} v2], delete w2 after w2=1 [c${first} m${first} v1]`
      ])
      const last = yield* watching(kv, { from: "w2", to: "w3" }, { sinceRevision: second })
      yield* expectNext("a part", last, [`Started ${third}`, `Changes ${third}: delete w2`])
    })),
  lawOfWatch(
    "a watch from a future revision begins at once, and delivers nothing before it",
    (kv, start) =>
      Effect.gen(function*() {
        const next = yield* watching(kv, { all: true }, { sinceRevision: start + 3 })
        yield* expectNext("at first", next, [`Started ${start}`])
        for (const value of ["1", "2", "3"]) yield* kv.set("a", value)
        yield* expectNext("then", next, [`Changes ${start + 3}: put a=3 [c${start + 1} m${start + 3} v3]`])
      })
  ),
  lawOfWatch("ranges end where they say", (kv, start) =>
    Effect.gen(function*() {
      const keys = ["a", "b", "b\0", "ba", "bz\uffff", "b\u{10ffff}x", "c", "ü"]
      const ranges: ReadonlyArray<readonly [WatchRange, ReadonlyArray<string>]> = [
        [{ key: "b" }, ["b"]],
        [{ prefix: "b" }, keys.slice(1, 6)],
        [{ from: "b\0", to: "c" }, keys.slice(2, 6)],
        [{ from: "ba" }, keys.slice(3)],
        [{ to: "ba" }, keys.slice(0, 3)],
        [{ all: true }, keys]
      ]
      const watches: Array<Effect.Effect<string>> = []
      for (const [range] of ranges) watches.push(yield* watching(kv, range))
      for (const next of watches) yield* expectNext("each", next, [`Started ${start}`])
      for (const key of keys) yield* kv.set(key, "")
      for (const [i, [range, seen]] of ranges.entries()) {
        for (const key of seen) {
          const at = start + 1 + keys.indexOf(key)
          yield* expectNext(JSON.stringify(range), watches[i]!, [`Changes ${at}: put ${key}= [c${at} m${at} v1]`])
        }
      }
    }))
]

const initialLaws: ReadonlyArray<DistKvLaw> = [
  lawOfWatch("a watch can begin with the present entries", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany([["a", "1"], ["w1", "1"], ["w2", "1"]])
      yield* kv.set("a", "2")
      const now = start + 2
      const next = yield* watching(kv, { prefix: "w" }, { initial: true })
      const one = yield* watching(kv, { key: "a" }, { initial: true })
      const none = yield* watching(kv, { key: "b" }, { initial: true })
      const [w1, w2] = ["w1", "w2"].map((key) => `${key}=1 [c${start + 1} m${start + 1} v1]`)
      yield* expectNext("a prefix", next, [`Present ${now}: ${w1}, ${w2}`, `Started ${now}`])
      yield* expectNext("a key", one, [`Present ${now}: a=2 [c${start + 1} m${now} v2]`, `Started ${now}`])
      yield* expectNext("an absent key", none, [`Present ${now}: `, `Started ${now}`])
      yield* kv.delete("w1")
      yield* expectNext("then", next, [`Changes ${now + 1}: delete w1`])
    })),
  lawOfWatch("thousands of present entries come in pages of one revision", (kv) =>
    Effect.gen(function*() {
      const keys = Array.from({ length: 2560 }, (_, i) => `k${i + 10_000}`)
      for (let i = 0; i < keys.length; i += 128) {
        yield* kv.setMany(keys.slice(i, i + 128).map((key) => [key, "v"] as const))
      }
      const { revision } = yield* kv.list({ limit: 1 })
      const found: Array<string> = []
      const revisions = new Set<number>()
      yield* kv.watch({ all: true }, { initial: true }).pipe(
        Stream.takeUntil(({ _tag }) => _tag === "Started"),
        Stream.runForEach((message) =>
          Effect.sync(() => {
            revisions.add(message.revision)
            if (message._tag === "Present") found.push(...message.entries.map(({ key }) => key))
          })
        )
      )
      yield* expectEqual("its revision", [...revisions], [revision])
      yield* expectEqual("all keys", found, keys)
    }))
]

const longLaws: ReadonlyArray<DistKvLaw> = [
  lawOfWatch("thousands of changes at one revision are one message", (kv, start) =>
    Effect.gen(function*() {
      const keys = Array.from({ length: 2560 }, (_, i) => `k${i + 10_000}`)
      for (let i = 0; i < keys.length; i += 128) {
        yield* kv.setMany(keys.slice(i, i + 128).map((key) => [key, key.slice(1)] as const))
      }
      const deletion = start + keys.length / 128 + 1
      const next = yield* watching(kv, { all: true }, { sinceRevision: deletion, previous: true })
      yield* expectNext("at first", next, [`Started ${deletion - 1}`])
      yield* kv.deleteRange({ all: true })
      yield* kv.set("a", "after")
      const deletions = keys.map((key, i) => {
        const at = start + 1 + Math.floor(i / 128)
        return `delete ${key} after ${key}=${key.slice(1)} [c${at} m${at} v1]`
      })
      yield* expectNext("then", next, [
        `Changes ${deletion}: ${deletions.join(", ")}`,
        `Changes ${deletion + 1}: put a=after [c${deletion + 1} m${deletion + 1} v1] after nothing`
      ])
    })),
  lawOfWatch("watches that catch up together each get their own changes", (kv, start) =>
    Effect.gen(function*() {
      const count = 300
      const keys = Array.from({ length: count }, (_, i) => `k${i % 10}/${i % 3}`)
      const written = yield* Effect.forEach(keys, (key) => kv.set(key, key), { concurrency: 50 })
      const ranges: ReadonlyArray<readonly [WatchRange, RegExp]> = [
        [{ key: "k1/1" }, /^k1.1/],
        [{ prefix: "k2/" }, /^k2/],
        [{ from: "k1/1", to: "k3/0" }, /^k(1.[12]|2)/],
        [{ from: "k9" }, /^k9/],
        [{ key: "k1/1" }, /^k1.1/]
      ]
      for (const [i, [range, pattern]] of ranges.entries()) {
        const since = start + 1 + 7 * (i % 3)
        const expected = written.flatMap(({ revision }, n) =>
          pattern.test(keys[n]!) && revision >= since ? revision : []
        )
        const got = yield* kv.watch(range, { sinceRevision: since, previous: true }).pipe(
          Stream.filter((message) => message._tag === "Changes"),
          Stream.take(expected.length),
          Stream.runCollect
        )
        yield* expectEqual("the revisions", got.map(({ revision }) => revision), expected.sort((a, b) => a - b))
        for (const event of got.flatMap(({ events }) => events)) {
          if (event._tag !== "Put") continue
          const values = [event.entry.value, event.previous?.value ?? event.entry.value]
          yield* expectEqual("the values", values.map(text), [event.entry.key, event.entry.key])
          // A value belongs to its consumer.
          for (const value of values) value.fill(0)
        }
      }
    })),
  lawOfWatch("replaced values beyond 16 MiB at one revision are left out", (kv) =>
    Effect.gen(function*() {
      const value = new Uint8Array(1024 * 1024)
      const keys = Array.from({ length: 18 }, (_, i) => `k${i + 10}`)
      for (const key of keys) yield* kv.set(key, value)
      const { revision } = yield* kv.deleteRange({ all: true })
      const [changes] = yield* kv.watch({ all: true }, { sinceRevision: revision, previous: true }).pipe(
        Stream.filter((message) => message._tag === "Changes"),
        Stream.take(1),
        Stream.runCollect
      )
      const lengths = changes?.events.map(({ previous }) => previous?.value?.length ?? null)
      yield* expectEqual("their lengths", lengths, keys.map((_, i) => i < 16 ? value.length : null))
    }))
]

const endLaws: ReadonlyArray<DistKvLaw> = [
  lawOfWatch(
    "a watch begins after the compacted history, and outlives a compaction",
    (kv, start) =>
      Effect.gen(function*() {
        yield* kv.set("a", "1")
        const kept = yield* watching(kv, { all: true })
        yield* expectNext("at first", kept, [`Started ${start + 1}`])
        yield* kv.compact(start + 1)
        yield* expectNext("too old", yield* watching(kv, { all: true }, { sinceRevision: start + 1 }), ["Compacted"])
        const next = yield* watching(kv, { all: true }, { sinceRevision: start + 2, previous: true })
        yield* expectNext("the oldest", next, [`Started ${start + 1}`])
        yield* kv.set("a", "2")
        const change = `Changes ${start + 2}: put a=2 [c${start + 1} m${start + 2} v2]`
        yield* expectNext("with the entry of before", next, [`${change} after a=1 [c${start + 1} m${start + 1} v1]`])
        yield* expectNext("the one that was there", kept, [change])
      })
  ),
  lawOfWatch(
    "a watch that is up to date gets a change that is compacted at once",
    (kv, start) =>
      Effect.gen(function*() {
        yield* kv.set("a", "1")
        const next = yield* watching(kv, { key: "a" }, { previous: true })
        yield* expectNext("at first", next, [`Started ${start + 1}`])
        // The compaction is refused if it overtakes the write.
        yield* Effect.all([kv.set("a", "2"), Effect.result(kv.compact(start + 2))], { concurrency: "unbounded" })
        const [before, after] = [1, 2].map((n) => `a=${n} [c${start + 1} m${start + n} v${n}]`)
        yield* expectNext("then", next, [`Changes ${start + 2}: put ${after} after ${before}`])
      })
  ),
  lawOfWatch("progress tells that all changes were delivered", (kv, start) =>
    Effect.gen(function*() {
      const next = yield* watching(kv, { key: "a" }, { progress: "50 millis" })
      yield* expectNext("without changes", next, [`Started ${start}`, `Progress ${start}`])
      yield* kv.set("b", "1")
      let message = yield* next
      while (message === `Progress ${start}`) message = yield* next
      yield* expectEqual("after another key has changed", message, `Progress ${start + 1}`)
    })),
  lawOfWatch("a watch of nothing, or with contradictory options, is refused", (kv) =>
    Effect.gen(function*() {
      const refused: ReadonlyArray<readonly [WatchRange, WatchOptions?]> = [
        [{}],
        [{ key: "a", prefix: "a" }],
        [{ prefix: "a", from: "a" }],
        [{ key: "" }],
        [{ from: "z", to: "a" }],
        [{ from: "a", to: "a" }],
        [{ to: "" }],
        [{ all: true }, { sinceRevision: 0 }],
        [{ all: true }, { sinceRevision: 1.5 }],
        [{ all: true }, { sinceRevision: 1, initial: true }],
        [{ all: true }, { progress: 0 }]
      ]
      for (const [range, options] of refused) {
        const name = JSON.stringify([range, options])
        yield* expectNext(name, yield* watching(kv, range, options), ["InvalidRequest"])
      }
    }))
]

export const distKvWatchLaws: ReadonlyArray<DistKvLaw> = [...orderLaws, ...initialLaws, ...longLaws, ...endLaws]

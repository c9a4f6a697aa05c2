/** The laws of collections on the `DistKv` service. */
import { Collection, type CollectionEntry, type CollectionMessage, type DecodeFailed, DistKv } from "@distkv/core"
import { Effect, Fiber, Option, Schema, Stream } from "effect"
import { type DistKvLaw, text } from "./DistKvLaw.ts"
import { tagOf } from "./DistKvLeaseLaws.ts"
import { after, quietLaw } from "./DistKvLiveLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

const counters = (kv: DistKv["Service"]) => Effect.provideService(Collection.make("n/", Schema.Int), DistKv, kv)

const show = (entries: Iterable<CollectionEntry<number>>): string =>
  Array.from(entries, ({ key, value }) => `${key}=${value}`).join(" ")

const describe = (message: CollectionMessage<number>): string =>
  message._tag === "Present"
    ? `${show(message.entries)}, invalid ${message.invalid.map(({ key }) => key).join()}`
    : message._tag === "Changes"
    ? message.events.map((event) => event._tag === "Put" ? show([event.entry]) : `${event._tag} ${event.key}`).join()
    : message._tag

/** The neighbours `n` and `n0` are outside the collection, and `n/b` does not decode. */
const stored = [["n", "0"], ["n/a", "1"], ["n/b", "{}"], ["n/c", "3"], ["n/cd", "4"], ["n0", "5"]] as const

export const distKvCollectionLaws: ReadonlyArray<DistKvLaw> = [
  quietLaw("a collection stores JSON below its prefix, and names a value that does not fit", function*(kv) {
    const numbers = yield* counters(kv)
    yield* expectEqual("absent", Option.isNone(yield* numbers.get("a")), true)
    const { revision } = yield* numbers.set("a", 1, { ttl: "1h", ifRevision: 0 })
    yield* expectEqual("stored", text((yield* kv.get("n/a")).value), "1")
    const { key, modRevision, ttl, value } = Option.getOrThrow(yield* numbers.getEntry("a"))
    yield* expectEqual("the entry", [key, value, modRevision, ttl], ["a", 1, revision, 3_600_000])
    yield* expectEqual("guarded", yield* tagOf(numbers.set("a", 2, { ifRevision: 0 })), "CompareFailed")
    yield* expectEqual("not encoded", yield* tagOf(numbers.set("a", 1.5)), "InvalidRequest")
    const bad = yield* kv.set("n/a", "one")
    const error = yield* Effect.flip(numbers.get("a"))
    yield* expectEqual("not decoded", error._tag === "DecodeFailed" && [error.key, error.revision, error.message], [
      "a",
      bad.revision,
      'the value of "n/a" does not decode: the value is not valid JSON'
    ])
    yield* expectEqual("the past", Option.getOrNull(yield* numbers.get("a", { atRevision: revision })), 1)
    yield* expectEqual("deleted", (yield* numbers.delete("a")).deleted, true)
  }),

  quietLaw("an update is atomic, needs a value to start from, and keeps a ttl or lease", function*(kv) {
    const numbers = yield* counters(kv)
    const add = (n: number): number => n + 1
    yield* expectEqual("absent", yield* tagOf(numbers.update("a", add)), "KeyNotFound")
    const all = Array.from({ length: 20 }, () => numbers.update("a", add, { initial: 10 }))
    const values = (yield* Effect.all(all, { concurrency: "unbounded" })).map(({ value }) => value)
    yield* expectEqual("each once", values.sort((a, b) => a - b), all.map((_, place) => 11 + place))
    const { id } = yield* kv.lease({ ttl: "1h" })
    const attached = Effect.map(kv.get("n/a"), ({ leaseId, ttl }) => [leaseId, ttl ?? null])
    for (const [options, expected] of [[{ ttl: "2h" }, [null, 7_200_000]], [{ lease: id }, [id, null]]] as const) {
      yield* numbers.update("a", add, options)
      yield* numbers.update("a", add)
      yield* expectEqual("kept", yield* attached, expected)
    }
    yield* numbers.update("a", add, { keepLease: false })
    yield* expectEqual("detached", yield* attached, [null, null])
    yield* expectEqual("not encoded", yield* tagOf(numbers.update("a", (n) => n / 2)), "InvalidRequest")
    yield* expectEqual("unchanged", Option.getOrNull(yield* numbers.get("a")), 35)
    yield* kv.set("n/a", "{}")
    yield* expectEqual("not decoded", yield* tagOf(numbers.update("a", add, { initial: 0 })), "DecodeFailed")
  }),

  quietLaw("a collection's list stays within it, and fails at a bad value or reports it", function*(kv) {
    const numbers = yield* counters(kv)
    yield* kv.setMany(stored)
    yield* expectEqual("list", yield* tagOf(numbers.list()), "DecodeFailed")
    yield* expectEqual("entries", yield* tagOf(Stream.runDrain(numbers.entries())), "DecodeFailed")
    const reported: Array<string> = []
    const onInvalid = ({ key }: DecodeFailed) => Effect.sync(() => reported.push(key))
    const first = yield* numbers.list({ limit: 2, count: true, onInvalid })
    yield* expectEqual("a page", [show(first.entries), first.next, first.count], ["a=1", "b", 4])
    const second = yield* numbers.list({ after: first.next })
    yield* expectEqual("the next", [show(second.entries), second.more], ["c=3 cd=4", false])
    const ranges = [[{ prefix: "c" }, "c=3 cd=4"], [{ from: "cd" }, "cd=4"], [{ to: "b" }, "a=1"]] as const
    for (const [range, expected] of ranges) {
      yield* expectEqual("a range", show((yield* numbers.list(range)).entries), expected)
    }
    const all = yield* Stream.runCollect(numbers.entries({ reverse: true, onInvalid }))
    yield* expectEqual("all", [show(all), reported], ["cd=4 c=3 a=1", ["b", "b"]])
  }),

  quietLaw("a collection's watch and live copies report a bad value, and go on", function*(kv) {
    const numbers = yield* counters(kv)
    const { revision } = yield* kv.setMany(stored)
    const present = yield* Stream.runHead(numbers.watch({ initial: true }))
    yield* expectEqual("present", describe(Option.getOrThrow(present)), "a=1 c=3 cd=4, invalid b")
    const changes = (key: string | undefined, count: number) =>
      numbers.watch({ key, sinceRevision: revision + 1 }).pipe(
        Stream.filter(({ _tag }) => _tag === "Changes"),
        Stream.take(count),
        Stream.map(describe),
        Stream.runCollect
      )
    const watching = yield* Effect.forkScoped(changes(undefined, 3))
    const [one, all] = [yield* numbers.live("a"), yield* numbers.liveMap()]
    const { invalid, value } = yield* after(one, kv.set("n/a", "null"))
    yield* expectEqual("one", [Option.getOrNull(value), invalid._tag], [1, "Some"])
    yield* numbers.delete("c")
    const state = yield* after(all, numbers.set("b", 2))
    yield* expectEqual("all", [[...state.values], [...state.invalid.keys()]], [[["a", 1], ["cd", 4], ["b", 2]], ["a"]])
    yield* expectEqual("a later start", Option.getOrNull(yield* (yield* numbers.liveMap()).get("a")), 1)
    yield* expectEqual("changes", yield* Fiber.join(watching), ["Invalid a", "Delete c", "b=2"])
    yield* expectEqual("of one key", yield* changes("b", 1), ["b=2"])
  }),

  quietLaw("a collection's guards and operations work in a txn", function*(kv) {
    const { absent, decode, op, present, unchanged } = yield* counters(kv)
    const create = kv.txn({ if: [absent("a")], then: [op.set("a", 1), op.set("b", 2)], else: [op.get("a")] })
    yield* expectEqual("created", (yield* create).succeeded, true)
    const second = yield* create
    const read = second.succeeded ? [] : yield* Effect.forEach([second.responses[0]!], decode)
    yield* expectEqual("read", show(read), "a=1")
    const move = kv.txn({ if: [unchanged(read[0]!), present("b")], then: [op.delete("a"), op.list()] })
    const moved = yield* move
    const left = moved.succeeded ? yield* Effect.forEach(moved.responses[1].entries, decode) : []
    yield* expectEqual("left", [show(left), (yield* move).succeeded], ["b=2", false])
    const { message } = yield* Effect.flip(kv.txn({ then: [op.delete("b"), op.set("c", 0.5)] }))
    yield* expectEqual(message, message.includes('"n/c" does not encode'), true)
    yield* expectEqual("nothing was done", yield* tagOf(kv.get("n/b")), "done")
  })
]

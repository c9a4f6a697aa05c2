/** Lookups with the Effect API, on a store in memory. */
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { compareValueLists, compareValues, type IndexValue } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { DateTime, Effect, Option, Schema, SchemaGetter, type Scope } from "effect"
import { expectTypeOf } from "vitest"
import { Collection, type Compacted, DistKv, DistKvLayer, Transaction } from "../../src/index.ts"

const withStore = (
  name: string,
  check: (kv: DistKv["Service"]) => Effect.fn.Return<void, unknown, DistKv | Scope.Scope>
) =>
  it.live(name, () => DistKv.use((kv) => Effect.gen(() => check(kv))).pipe(Effect.provide(DistKvLayer.memory)), 60_000)

const failure = (call: Effect.Effect<unknown, { readonly _tag: string; readonly message: string }, DistKv>) =>
  Effect.map(Effect.flip(call), ({ _tag, message }) => `${_tag}: ${message}`)

const keysOf = ({ entries }: { readonly entries: ReadonlyArray<{ readonly key: string }> }) =>
  entries.map(({ key }) => key)

const characters = [..."\0\x01\x02 /01aé\ud7ff\ue000\uffff😀\u{10ffff}", "\ud800", "\udfff"]
const numbers = [0, -0, 1, 0.1, 2, 10, 2 ** 53, 1e21, Number.MIN_VALUE, Number.MAX_VALUE, 1 + 2 ** -52]

for (const seed of listSeeds(isFull ? 100 : 3)) {
  withStore(`seed ${seed}: pages, bounds, order and counts are those of a sorted array`, function*() {
    const random = makePrng(seed)
    const drawText = (most: number) =>
      Array.from({ length: random.int(0, most) }, () => random.pick(characters)).join("")
    const drawValue = (): IndexValue =>
      random.pick([drawText(2), drawText(1), random.pick(numbers) * random.pick([1, -1]), random.chance(0.5)])
    const all = yield* Collection.make("r/", Schema.Unknown, { indexes: { both: { on: ["a", "b.c"] } } })
    const firsts = Array.from({ length: 12 }, drawValue)
    const records = new Map<string, ReadonlyArray<IndexValue>>()
    for (let n = 0; n < 150; n++) {
      const [key, a, c] = [drawText(3).toWellFormed(), random.pick(firsts), drawValue()]
      records.set(key, [a, c])
      yield* all.set(key, { a, b: { c } })
    }
    const sorted = [...records].sort(([a, x], [b, y]) => compareValueLists(x, y) || compareValues(a, b))
    for (let n = 0; n < 60; n++) {
      const prefix = random.pick(sorted)[1].slice(0, random.int(0, 2))
      const drawBound = () => prefix.length < 2 && random.chance(0.5) ? drawValue() : undefined
      const [from, to, reverse, limit] = [drawBound(), drawBound(), random.chance(0.5), random.pick([3, 7, 1000])]
      const expected = sorted.filter(([, values]) =>
        compareValueLists(values.slice(0, prefix.length), prefix) === 0 &&
        (from === undefined || compareValues(values[prefix.length]!, from) >= 0) &&
        (to === undefined || compareValues(values[prefix.length]!, to) < 0)
      ).map(([key]) => key)
      if (reverse) expected.reverse()
      let after: string | undefined
      for (let start = 0; start === 0 || start < expected.length; start += limit) {
        const page = yield* all.index.both.list({ prefix, from, to, reverse, limit, after, count: true } as never)
        const more = start + limit < expected.length
        assert.deepStrictEqual(
          [keysOf(page), page.count, page.more, page.next !== undefined],
          [expected.slice(start, start + limit), expected.length, more, more],
          JSON.stringify({ prefix, from, to, reverse })
        )
        after = page.next
      }
    }
  })
}

const Issue = Schema.Struct({
  slug: Schema.String,
  owner: Schema.Struct({ id: Schema.Literals(["ann", "bob"]) }),
  at: Schema.DateTimeUtc,
  votes: Schema.optional(Schema.FiniteFromString),
  tags: Schema.Array(Schema.String)
})

const makeIssues = Collection.make("issues/", Issue, {
  indexes: { bySlug: { on: ["slug"], unique: true }, byOwner: { on: ["owner.id", "at"] }, byVotes: { on: ["votes"] } }
})

const issue = (slug: string, ms = 0): typeof Issue.Type => ({
  slug,
  owner: { id: "ann" },
  at: DateTime.makeUnsafe(ms),
  tags: []
})

withStore("fields and values are typed by what is stored, and a date stands for its JSON", function*() {
  const issues = yield* makeIssues
  const { byOwner, bySlug, byVotes } = issues.index
  for (const ms of [1, 2, 3]) yield* issues.set(`i${ms}`, { ...issue(`s${ms}`, ms), votes: 8 + ms })
  const page = yield* byOwner.list({ prefix: ["ann"], from: new Date(2), to: DateTime.makeUnsafe(3) })
  assert.deepStrictEqual(keysOf(page), ["i2"])
  assert.deepStrictEqual(keysOf(yield* byVotes.list({ prefix: ["11"] })), ["i3"])
  assert.strictEqual(Option.getOrThrow(yield* bySlug.get(["s3"])).value.votes, 11)
  assert.deepStrictEqual((yield* issues.getMany(["i1", "none"])).map(Option.isSome), [true, false])
  assert.deepStrictEqual([yield* issues.getMany([]), "get" in byOwner], [[], false])
  expectTypeOf<Extract<Effect.Error<ReturnType<typeof bySlug.get<undefined>>>, Compacted>>().toBeNever()
  expectTypeOf(issues).toExtend<Collection<typeof Issue.Type>>()
  // @ts-expect-error There is no such owner.
  void byOwner.list({ prefix: ["eve"] })
  // @ts-expect-error The bound belongs to the field after the prefix.
  void byOwner.list({ from: new Date() })
  // @ts-expect-error A string is stored.
  void byVotes.list({ from: 11 })
  // @ts-expect-error The index has one field.
  void bySlug.get(["a", "b"])
  // @ts-expect-error There is no such field.
  void Collection.make("x/", Issue, { indexes: { a: { on: ["slag"] } } })
  // @ts-expect-error An array is in no index.
  void Collection.make("x/", Issue, { indexes: { a: { on: ["tags"] } } })
})

withStore("a bad definition gets an error that names the cause", function*() {
  const on = ["a"]
  const cases: ReadonlyArray<readonly [prefix: string, indexes: unknown, message: RegExp, format?: "text"]> = [
    ["", { i: { on } }, /"i" of "": its prefix must not be empty/],
    [".", { i: { on } }, /overlaps distkv's own keys below ".distkv\/"/],
    ["queue/mails/", { i: { on } }, /overlaps distkv's own keys below "queue\/"/],
    ["u/", [{ on }], /indexes must be an object/],
    ["u/", { i: on }, /it must be an object/],
    ["u/", { i: { on: "a" } }, /on must be an array of 1 to 4 fields/],
    ["u/", { i: { on: [] } }, /1 to 4 fields/],
    ["u/", { i: { on: [..."abcde"] } }, /1 to 4 fields/],
    ["u/", { i: { on: ["a", "b..c"] } }, /on\[1\] must be the path of a field/],
    ["u/", { i: { on: [() => 1] } }, /on\[0\] must be the path/],
    ["u/", { i: { on: ["a", "a"] } }, /names a field twice/],
    ["u/", { i: { on: ["a".repeat(1000)] } }, /too long/],
    ["u/", { i: { on, uniq: true } }, /unknown option "uniq"/],
    ["u/", { i: { on, unique: "yes" } }, /unique must be true or false/],
    ["u/", { i: { on: ["a", "b"], nulls: "last" } }, /nulls must be "omit" or "first"/],
    ["u/", { i: { on, nulls: "first" } }, /nulls concerns the fields after the first/],
    ["u/", { i: { on: [{ path: "a" }] } }, /on\[0\] must be a path, or one with a default/],
    ["u/", { i: { on: [{ path: "a", default: null }] } }, /one with a default that is a string/],
    ["u/", { i: { on: [{ default: 1 }] } }, /on\[0\] must be the path of a field/],
    ["u/", { i: { on: [{ path: "a", default: "x".repeat(1000) }] } }, /too long/],
    ["u/", Object.fromEntries([..."abcdefghi"].map((name) => [name, { on: [name] }])), /at most 8 indexes/],
    ["u/", { i: { on } }, /need the format "json"/, "text"]
  ]
  for (const [prefix, indexes, message, format] of cases) {
    assert.match(yield* failure(Collection.make(prefix, Schema.String, { indexes: indexes as never, format })), message)
  }
})

withStore("a rollout can change all eight indexes of a collection, and no further one covers its keys", function*() {
  const declare = (prefix: string, names: string) =>
    Effect.flatMap(
      Collection.make(prefix, Schema.Unknown, {
        overlaps: true,
        indexes: Object.fromEntries([...names].map((name) => [name, { on: [name] }]))
      }),
      ({ index }) => Effect.forEach(Object.values(index), (one) => one.ready())
    )
  yield* Effect.all([declare("u/", "abcdefgh"), declare("u/", "ijklmnop")])
  assert.match(yield* failure(declare("u/a/", "q")), /at most 16 indexes cover one key/)
})

withStore("a bad lookup gets an error that names the cause", function*() {
  const { byOwner, bySlug } = (yield* makeIssues).index
  const cases: ReadonlyArray<readonly [options: unknown, message: RegExp]> = [
    [null, /options must be an object/],
    [{ prefix: "ann" }, /prefix must be an array/],
    [{ prefix: ["a", "b", "c"] }, /prefix must be an array/],
    [{ prefix: [undefined] }, /prefix\[0\] must be a string/],
    [{ prefix: ["a", "b"], to: 1 }, /no further one/],
    [{ from: Number.NaN }, /from must be/],
    [{ to: new Date(Number.NaN) }, /to must be/],
    [{ from: "x".repeat(1024) }, /longer than an entry/],
    [{ after: "i1" }, /after must be the next of an earlier page/],
    [{ prefix: [null] }, /prefix\[0\] must be a string/],
    [{ to: new Date(8.64e15) }, /a valid Date of the years 0 to 9999/],
    [{ ordered: 0 }, /ordered must be true or false/],
    [{ limit: 1001 }, /from 1 to 1000/],
    [{ reverse: 1 }, /reverse must be true or false/],
    [{ keysOnly: true }, /unknown option "keysOnly"/],
    [{ timeout: "2m" }, /at most 60 seconds/]
  ]
  for (const [options, message] of cases) assert.match(yield* failure(byOwner.list(options as never)), message)
  assert.match(yield* failure(bySlug.get("faq" as never)), /get needs an array with one value/)
  assert.deepStrictEqual(yield* bySlug.get(["x".repeat(2000)]), Option.none())
})

withStore("a duplicate is refused by each way to write, and names no other record", function*(kv) {
  const issues = yield* makeIssues
  yield* Effect.all([issues.set("secret", issue("faq")), issues.set("b", issue("other"))])
  const writes: ReadonlyArray<Effect.Effect<unknown, { readonly message: string }, DistKv>> = [
    issues.set("b", issue("faq")),
    issues.update("b", () => issue("faq")),
    kv.setMany([["issues/b", '{"slug":"faq"}']]),
    kv.txn({ then: [issues.op.set("b", issue("faq"))] }),
    Transaction.run((tx) => tx.collection(issues).set("b", issue("faq")))
  ]
  for (const write of writes) {
    const error = yield* Effect.flip(write)
    assert.deepInclude<object>(error, { _tag: "InvalidRequest", applied: "no", duplicate: ["slug"] })
    assert.match(error.message, /^another record .* "issues\/" on \["slug"\]$/)
    assert.notInclude(error.message, "secret")
  }
  const idempotencyKey = { ...yield* kv.openSession(), sequence: 1 }
  yield* Effect.flip(issues.set("b", issue("faq"), { idempotencyKey }))
  assert.strictEqual((yield* kv.outcome(idempotencyKey.session, 1))._tag, "NotApplied")
})

withStore("of updates that share a write, only the one that makes a duplicate fails", function*() {
  const issues = yield* makeIssues
  yield* Effect.all([issues.set("a", issue("faq")), issues.set("b", issue("other"))])
  const tag = issues.update("b", (old) => ({ ...old, tags: [...old.tags, "t"] }))
  const updates = [tag, issues.update("b", (old) => ({ ...old, slug: "faq" })), tag, tag]
  const ends = yield* Effect.all(updates.map(Effect.result), { concurrency: "unbounded" })
  assert.deepStrictEqual(ends.map(({ _tag }) => _tag), ["Success", "Failure", "Success", "Success"])
  assert.deepInclude(Option.getOrThrow(yield* issues.get("b")), { slug: "other", tags: ["t", "t", "t"] })
})

withStore("a collection with indexes refuses a lease, and a raw record on one is in no index", function*(kv) {
  const [issues, { id: lease }] = [yield* makeIssues, yield* kv.leases.grant({ ttl: "1h" })]
  const writes: ReadonlyArray<Parameters<typeof failure>[0]> = [
    issues.set("a", issue("a"), { lease }),
    issues.update("a", (old) => old, { lease, initial: issue("a") }),
    kv.txn({ then: [issues.op.set("a", issue("a"), { lease })] }),
    Transaction.run((tx) => tx.collection(issues).set("a", issue("a"), { lease }))
  ]
  for (const write of writes) assert.include(yield* failure(write), "a record on a lease would be in none: use ttl")
  yield* issues.index.bySlug.ready()
  yield* kv.set("issues/a", yield* issues.encode("a", issue("a")), { lease })
  yield* issues.set("b", issue("b"), { ttl: "1h" })
  assert.deepStrictEqual(keysOf(yield* issues.index.bySlug.list()), ["b"])
})

// fails-with: tidied-field-is-refused, omitted-default-agrees
withStore("an indexed field is stored as it reads, also if the Schema does not encode it so", function*() {
  const lower = Schema.String.pipe(
    Schema.decode({ decode: SchemaGetter.toLowerCase(), encode: SchemaGetter.passthrough() })
  )
  const users = yield* Collection.make("users/", Schema.Struct({ mail: lower, pin: Schema.StringFromBase64 }), {
    indexes: { byMail: { on: ["mail"], unique: true }, byPin: { on: ["pin"], unique: true } }
  })
  yield* users.set("a", { mail: "Ann", pin: "1" })
  assert.match(yield* failure(users.set("b", { mail: "ANN", pin: "2" })), /same value/)
  assert.deepStrictEqual(keysOf(yield* users.index.byMail.list({ prefix: ["aNN"] })), ["a"])
  const twice = Schema.Finite.pipe(
    Schema.decode({ decode: SchemaGetter.transform((n) => 2 * n), encode: SchemaGetter.passthrough() })
  )
  const doubled = yield* Collection.make("doubled/", Schema.Struct({ mail: lower, twice }), {
    indexes: { i: { on: ["mail"] } }
  })
  assert.match(yield* failure(doubled.set("a", { mail: "Ann", twice: 1 })), /indexed field "mail" cannot be stored/)
  const plan = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("free"), { encodingStrategy: "omit" }))
  const plans = yield* Collection.make("plans/", Schema.Struct({ plan }), { indexes: { byPlan: { on: ["plan"] } } })
  assert.match(yield* failure(plans.set("a", { plan: "free" })), /\{ path: "plan", default: "free" \}/)
})

withStore("the types refuse the order of a bigint, and an Option in a later field", function*() {
  const Order = Schema.Struct({
    owner: Schema.String,
    cents: Schema.BigInt,
    due: Schema.OptionFromOptionalKey(Schema.String)
  })
  const orders = yield* Collection.make("orders/", Order, { indexes: { byOwner: { on: ["owner", "cents"] } } })
  yield* orders.set("a", { owner: "ann", cents: 9n, due: Option.none() })
  assert.deepStrictEqual(keysOf(yield* orders.index.byOwner.list({ prefix: ["ann"], ordered: false })), ["a"])
  assert.deepStrictEqual(keysOf(yield* orders.index.byOwner.list({ prefix: ["ann", "9"] })), ["a"])
  // @ts-expect-error The page would be in the order of the numerals.
  assert.match(yield* failure(orders.index.byOwner.list({ prefix: ["ann"] })), /pass ordered: false/)
  // @ts-expect-error The range would be one of numerals.
  assert.match(yield* failure(orders.index.byOwner.list({ prefix: ["ann"], to: "10", ordered: false })), /to bound it/)
  // @ts-expect-error The field may be missing.
  void Collection.make("x/", Order, { indexes: { a: { on: ["owner", "due"] } } })
})

withStore(
  "a lookup reads its records at the revision of its entries, and starts over after a compaction",
  function*(kv) {
    let between: Effect.Effect<unknown, unknown> = Effect.void
    const getMany: typeof kv.getMany = (keys, options) =>
      Effect.andThen(Effect.orDie(Effect.suspend(() => between)), kv.getMany(keys, options))
    const issues = yield* Effect.provideService(makeIssues, DistKv, { ...kv, getMany })
    const { revision: atRevision } = yield* issues.set("a", issue("old"))
    const rename = (slug: string) =>
      Effect.tap(issues.set("a", issue(slug)), () => Effect.sync(() => between = Effect.void))
    const findSlugs = Effect.map(issues.index.bySlug.list(), ({ entries }) => entries.map(({ value }) => value.slug))
    between = rename("new")
    assert.deepStrictEqual(yield* findSlugs, ["old"])
    assert.isTrue(Option.isSome(yield* issues.index.bySlug.get(["old"], { atRevision })))
    assert.match(yield* failure(issues.index.bySlug.list({ atRevision: 1 })), /was not ready at revision 1/)
    between = Effect.flatMap(rename("newest"), ({ revision }) => kv.compact(revision))
    assert.deepStrictEqual(yield* findSlugs, ["newest"])
    assert.match(yield* failure(issues.index.bySlug.list({ atRevision })), /^Compacted/)
  }
)

withStore("a page has 1,000 small records, and ends early with large ones, also in a transaction", function*(kv) {
  const all = yield* Collection.make("r/", Schema.Unknown, { indexes: { by: { on: ["big"] } } })
  for (let n = 0; n < 30; n++) yield* all.set(`b${n}`, { big: true, pad: "x".repeat(1_000_000) })
  yield* kv.setMany(Array.from({ length: 1000 }, (_, n) => [`r/s${n}`, '{"big":false}']))
  assert.deepInclude(
    yield* Effect.map(all.index.by.list({ limit: 1000 }), (page) => ({ ...page, n: page.entries.length })),
    {
      n: 1000,
      more: true
    }
  )
  const within = (after?: string) =>
    Transaction.run((tx) => tx.collection(all).index.by.list({ prefix: [true], after }))
  for (const list of [(after?: string) => all.index.by.list({ prefix: [true], after }), within]) {
    const seen: Array<string> = []
    for (let page = yield* list(); seen.push(...keysOf(page)) > 0 && page.more; page = yield* list(page.next)) {
      assert.isAtMost(page.entries.length, 16)
    }
    assert.deepStrictEqual([seen.length, new Set(seen).size], [30, 30])
  }
})

withStore("a transaction runs again after a phantom or a changed record, and looks up before it writes", function*() {
  const issues = yield* makeIssues
  yield* issues.set("a", issue("a"))
  const rivals: Array<Effect.Effect<unknown, unknown>> = [
    issues.set("b", issue("b")),
    issues.update("a", (old) => ({ ...old, tags: ["t"] }))
  ]
  const seen: Array<string> = []
  yield* Transaction.run(Effect.fnUntraced(function*(tx) {
    const page = yield* tx.collection(issues).index.byOwner.list({ prefix: ["ann"] })
    seen.push(page.entries.map(({ key, value }) => key + value.tags.join()).join())
    const rival = rivals.shift()
    if (rival !== undefined) yield* Transaction.outside(rival)
    yield* tx.set("summary", "")
  }))
  assert.deepStrictEqual(seen, ["a", "a,b", "at,b"])
  const late = Transaction.run((tx) =>
    Effect.andThen(tx.delete("issues/a"), tx.collection(issues).index.bySlug.get(["a"]))
  )
  assert.include(yield* failure(late), "look up first")
})

// fails-with: cursor-of-any-index
withStore("the cursor of another index is refused", function*() {
  const all = yield* Collection.make("r/", Schema.Unknown, { indexes: { a: { on: ["a"] }, b: { on: ["b"] } } })
  for (const key of "xy") yield* all.set(key, { a: key, b: key })
  const { next: after } = yield* all.index.a.list({ limit: 1 })
  assert.deepStrictEqual(keysOf(yield* all.index.a.list({ after })), ["y"])
  assert.match(yield* failure(all.index.b.list({ after })), /next of an earlier page of this index/)
})

// fails-with: page-takes-all-guards
withStore("a transaction can write after it has read a full page", function*(kv) {
  const all = yield* Collection.make("r/", Schema.Unknown, { indexes: { a: { on: ["a"] } } })
  for (const part of "xy") yield* kv.setMany(Array.from({ length: 600 }, (_, n) => [`r/${part}${n}`, '{"a":1}']))
  const page = yield* Transaction.run((tx) =>
    Effect.tap(tx.collection(all).index.a.list({ limit: 1000 }), () => tx.set("sum", ""))
  )
  assert.deepStrictEqual([page.entries.length, page.more], [997, true])
})

withStore("a transaction that began before the index was ready runs again", function*() {
  const issues = yield* makeIssues
  let runs = 0
  const found = yield* Transaction.run((tx) => {
    runs++
    return Effect.andThen(tx.get("other"), tx.collection(issues).index.bySlug.get(["a"]))
  })
  assert.deepStrictEqual([found, runs], [Option.none(), 2])
})

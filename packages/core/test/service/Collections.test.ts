/** The schemas, formats and types of collections. Their calls are among the laws of the service. */
import { assert, it } from "@effect/vitest"
import { Context, Effect, Logger, Option, Schema, SchemaGetter, type Scope, Stream } from "effect"
import { expectTypeOf } from "vitest"
import {
  Collection,
  type Compacted,
  type DecodeFailed,
  DistKv,
  DistKvLayer,
  type InvalidRequest,
  type KeyNotFound,
  Op,
  type ReadError,
  type UpdateError
} from "../../src/index.ts"

const withStore = (
  name: string,
  check: (kv: DistKv["Service"]) => Effect.fn.Return<void, unknown, DistKv | Scope.Scope>
) => it.live(name, () => DistKv.use((kv) => Effect.gen(() => check(kv))).pipe(Effect.provide(DistKvLayer.memory)))

const failure = (
  call: Effect.Effect<unknown, { readonly _tag: string; readonly message: string }, DistKv | Scope.Scope>
) => Effect.map(Effect.flip(call), ({ _tag, message }) => `${_tag}: ${message}`)

class User extends Schema.Class<User>("User")({
  born: Schema.Date,
  nick: Schema.Option(Schema.String),
  cents: Schema.BigInt,
  home: Schema.URL,
  photo: Schema.Uint8Array,
  tags: Schema.ReadonlySet(Schema.String)
}) {}

const ann = new User({
  born: new Date(0),
  nick: Option.some("a"),
  cents: 2n ** 70n,
  home: new URL("https://example.com/"),
  photo: Uint8Array.of(1, 2, 3),
  tags: new Set(["x"])
})

withStore("types that JSON lacks are stored as plain JSON, also in a txn, and come back whole", function*(kv) {
  const users = yield* Collection.make("users/", User)
  yield* kv.txn({ then: [users.op.set("ann", ann)] })
  assert.deepStrictEqual(JSON.parse(new TextDecoder().decode((yield* kv.get("users/ann")).value)), {
    born: "1970-01-01T00:00:00.000Z",
    nick: { _tag: "Some", value: "a" },
    cents: "1180591620717411303424",
    home: "https://example.com/",
    photo: "AQID",
    tags: ["x"]
  })
  assert.deepStrictEqual(yield* users.get("ann"), Option.some(ann))
  const updates = Array.from({ length: 50 }, () => users.update("ann", (u) => new User({ ...u, cents: u.cents + 1n })))
  const results = yield* Effect.all(updates, { concurrency: "unbounded" })
  assert.isBelow(new Set(results.map(({ revision }) => revision)).size, 5, "the updates share commits")
  assert.strictEqual(Option.getOrThrow(yield* users.get("ann")).cents, ann.cents + 50n)
})

withStore("text and bytes are stored as they are", function*(kv) {
  const texts = yield* Collection.make("", Schema.String, { format: "text" })
  const bytes = yield* Collection.make("", Schema.Uint8Array, { format: "bytes" })
  yield* texts.set("a", '\ufeff"')
  assert.deepStrictEqual([...Option.getOrThrow(yield* bytes.get("a"))], [0xef, 0xbb, 0xbf, 0x22])
  assert.deepStrictEqual(yield* texts.get("a"), Option.some('\ufeff"'))
  yield* bytes.set("a", Uint8Array.of(0xff))
  assert.deepStrictEqual([...(yield* kv.get("a")).value], [0xff])
  assert.match(yield* failure(texts.get("a")), /^DecodeFailed: .*not valid UTF-8/)
  assert.match(yield* failure(texts.set("a", "\ud800")), /^InvalidRequest: .*well-formed/)
})

class Factor extends Context.Service<Factor, number>()("test/Factor") {}

const slowly = (f: (n: number, factor: number) => number) =>
  SchemaGetter.transformEffect((n: number) => Effect.delay(Factor.useSync((factor) => f(n, factor)), 1))
const Scaled = Schema.Finite.pipe(
  Schema.decodeTo(Schema.Finite, { decode: slowly((n, by) => n / by), encode: slowly((n, by) => n * by) })
)

withStore("a schema may wait and use services, and its updates are still atomic", function*(kv) {
  const numbers = yield* Effect.provideService(Collection.make("n/", Scaled), Factor, 10)
  const updates = Array.from({ length: 8 }, () => numbers.update("a", (n) => n + 1, { initial: 0 }))
  const values = (yield* Effect.all(updates, { concurrency: "unbounded" })).map(({ value }) => value)
  assert.sameMembers(values, [1, 2, 3, 4, 5, 6, 7, 8])
  assert.strictEqual(new TextDecoder().decode((yield* kv.get("n/a")).value), "80")
  assert.match(yield* failure(kv.txn({ then: [numbers.op.set("b", 1)] })), /^InvalidRequest: .*asynchronous schema/)
  yield* kv.txn({ then: [Op.set(numbers.key("b"), yield* numbers.encode("b", 1))] })
  assert.deepStrictEqual(yield* numbers.get("b"), Option.some(1))
})

withStore("entries keep their order and are decoded once, whether they decode at once, wait or fail", function*(kv) {
  const decoded: Array<number> = []
  const decode = SchemaGetter.transformEffect((n: number) => {
    decoded.push(n)
    return n === 3 ? Effect.delay(Effect.succeed(n), 1) : Effect.succeed(n)
  })
  const Counted = Schema.Finite.pipe(Schema.decodeTo(Schema.Int, { decode, encode: SchemaGetter.passthrough() }))
  const numbers = yield* Collection.make("n/", Counted)
  yield* kv.setMany([1, 2, 3, 4, 4.5, 5].map((n) => [`n/${n}`, String(n)]))
  for (const [from, expected] of [["1", [1, 2, 3, 4]], ["4", [4]]] as const) {
    const seen: Array<number> = []
    const read = Stream.runForEach(numbers.entries({ from }), ({ value }) => Effect.sync(() => seen.push(value)))
    assert.match(yield* failure(read), /^DecodeFailed/)
    assert.deepStrictEqual([seen, decoded.splice(0)], [[...expected], [...expected, 4.5]])
  }
})

const Author = Context.Reference<string>("test/Author", { defaultValue: () => "nobody" })
const Signed = Schema.String.pipe(Schema.decodeTo(Schema.String, {
  decode: SchemaGetter.passthrough(),
  encode: SchemaGetter.transformEffect((text: string) => Author.useSync((author) => text + author))
}))

withStore("a schema sees the references of each caller, unless its collection was made with its own", function*(kv) {
  const texts = yield* Collection.make("", Signed)
  yield* Effect.provideService(texts.set("a", ""), Author, "a")
  const sign = (author: string) => Effect.provideService(texts.update("a", (text) => text), Author, author)
  yield* Effect.forEach(["b", "c", "d"], sign, { concurrency: "unbounded" })
  assert.deepStrictEqual(yield* texts.get("a"), Option.some("abcd"))
  const own = yield* Effect.provideService(Collection.make("", Signed), Author, "x")
  yield* kv.txn({ then: [own.op.set("a", "")] })
  yield* Effect.provideService(own.update("a", (text) => text), Author, "y")
  assert.deepStrictEqual(yield* texts.get("a"), Option.some("xx"))
})

withStore("an update with a schema that waits also works on a user's own modify", function*(kv) {
  const modify: typeof kv.modify = (key, f, options) =>
    Effect.map(
      kv.modify(key, (entry) => {
        const [result, change] = f(entry)
        return [{ result }, change]
      }, options),
      ({ result, revision }) => ({ ...result, revision })
    )
  const services = Context.add(Context.make(Factor, 10), DistKv, { ...kv, modify })
  const numbers = yield* Effect.provideContext(Collection.make("n/", Scaled), services)
  yield* numbers.update("a", (n) => n + 1, { initial: 0 })
  assert.deepStrictEqual(yield* numbers.get("a"), Option.some(1))
})

withStore("what a schema lets through and JSON cannot hold is refused", function*() {
  const values = yield* Collection.make("", Schema.Any)
  assert.match(
    yield* failure(values.set("a", { tags: new Set() })),
    /^InvalidRequest: .*tags: JSON cannot hold this Set/
  )
})

withStore("an update whose schema hangs ends at its deadline", function*() {
  const hang = SchemaGetter.transformEffect((_: number): Effect.Effect<number> => Effect.never)
  const numbers = yield* Collection.make(
    "n/",
    Schema.Finite.pipe(Schema.decodeTo(Schema.Finite, { decode: hang, encode: hang }))
  )
  yield* numbers.get("a")
  assert.match(yield* failure(numbers.update("a", (n) => n, { initial: 0, timeout: "50ms" })), /^DeadlineExceeded/)
})

withStore("a schema that throws gives a typed error, which watches and live copies log", function*(kv) {
  const Parsed = Schema.String.pipe(
    Schema.decodeTo(Schema.BigInt, { decode: SchemaGetter.transform(BigInt), encode: SchemaGetter.transform(String) })
  )
  const numbers = yield* Collection.make("n/", Parsed, { format: "text" })
  yield* kv.set("n/a", "x")
  assert.match(
    yield* failure(numbers.get("a")),
    /^DecodeFailed: the value of "n\/a" does not decode: the schema has thrown SyntaxError$/
  )
  const lines: Array<string> = []
  const logger = Logger.make(({ logLevel, message }) => lines.push(`${logLevel} ${String(message)}`))
  yield* Effect.provide(
    Effect.all([Stream.runHead(numbers.watch({ initial: true })), numbers.live("a")]),
    Logger.layer([logger])
  )
  assert.deepStrictEqual(lines.map((line) => line.startsWith('Warn the value of "n/a" does not decode')), [true, true])
})

withStore("callers without types are refused, and nothing is written", function*(kv) {
  const numbers = yield* Collection.make("n/", Schema.Int)
  const { revision } = yield* numbers.set("a", 1)
  const calls = [
    Collection.make(undefined as never, Schema.Int),
    Collection.make("n/", { "~standard": {} } as never),
    Collection.make("n/", Schema.Int, { format: "yaml" as "json" }),
    numbers.get(undefined as never),
    numbers.set(7 as never, 1),
    numbers.set("a", 1, { keepValue: true } as never),
    numbers.delete("a", { previous: true } as never),
    numbers.update("a", (async (n: number) => n) as never),
    numbers.update("a", ((n: number) => Promise.resolve(n)) as never),
    numbers.update("a", (n) => n, { ttl: "1h", keepLease: true }),
    numbers.update("a", (n) => n, null as never),
    numbers.list({ keysOnly: true } as never),
    numbers.list({ onInvalid: "skip" } as never),
    numbers.list({ prefix: "a", from: "a" }),
    Stream.runDrain(numbers.entries(null as never)),
    Stream.runDrain(numbers.watch({ key: "a", prefix: "a" })),
    numbers.live("a", { format: "text" } as never)
  ]
  for (const [place, call] of calls.entries()) assert.match(yield* failure(call), /^InvalidRequest/, `call ${place}`)
  assert.strictEqual((yield* kv.list()).revision, revision)
  yield* kv.set("other", "1")
  assert.match(yield* failure(numbers.decode(yield* kv.get("other"))), /^DecodeFailed: .*"other".*"n\/"/)
})

withStore("the types follow the schema and the options", function*() {
  const users = yield* Collection.make("users/", User)
  type ErrorIn<Call> = Effect.Error<Call>
  const [get, past] = [users.get("a"), users.get("a", { atRevision: 1 })]
  const [strict, lenient] = [users.update("a", (u) => u), users.update("a", (u) => u, { initial: ann })]
  expectTypeOf(get).toEqualTypeOf<Effect.Effect<Option.Option<User>, ReadError | DecodeFailed>>()
  expectTypeOf<ErrorIn<typeof past>>().toEqualTypeOf<ReadError | DecodeFailed | Compacted>()
  expectTypeOf<ErrorIn<typeof strict>>().toEqualTypeOf<UpdateError | KeyNotFound>()
  expectTypeOf<ErrorIn<typeof lenient>>().toEqualTypeOf<UpdateError>()
  expectTypeOf(users.set).parameter(1).toEqualTypeOf<User>()
  const scaled = Collection.make("n/", Scaled)
  expectTypeOf(scaled).toEqualTypeOf<Effect.Effect<Collection<number>, InvalidRequest, DistKv | Factor>>()
  // @ts-expect-error The format `text` needs a schema that encodes to a string.
  const wrong = yield* Collection.make("n/", Schema.Int, { format: "text" })
  assert.match(yield* failure(wrong.set("a", 1)), /^InvalidRequest: .*needs a string/)
})

withStore("refuses a prefix that would share keys, unless that is meant", function*() {
  yield* Collection.make("users/", Schema.Int)
  for (const prefix of ["user", "users/ann/", "lock/"]) {
    assert.match(yield* failure(Collection.make(prefix, Schema.Int)), /^InvalidRequest: .*overlaps: true/)
    yield* Collection.make(prefix, Schema.Int, { overlaps: true })
  }
})

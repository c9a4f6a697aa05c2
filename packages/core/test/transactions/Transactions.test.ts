/** `Transaction.run`. The Promise API's tests cover the calls of `tx`, which both APIs share. */
import {
  Collection,
  DistKv,
  DistKvLayer,
  OutcomeUnknown,
  Transaction,
  type TransactionError,
  type Txn
} from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Context, Effect, Fiber, Latch, Layer, Logger, Option, Schema } from "effect"
import { addOne, readNumber } from "./Bank.ts"

type Kv = DistKv["Service"]

const inMemory = (
  name: string,
  body: (kv: Kv) => Generator<Effect.Effect<unknown, unknown, DistKv>, void, never>
): void =>
  it.live(
    name,
    () =>
      DistKv.use((kv) => Effect.gen(() => body(kv))).pipe(
        Effect.provide(DistKvLayer.memory),
        Effect.provide(Logger.layer([]))
      )
  )

const readA = Transaction.run((tx) => readNumber(tx, "a"))

inMemory("without rivals, it makes one read and one txn; if it only reads, no txn", function*(kv) {
  const calls: Array<string> = []
  const note = <F extends (...args: never) => unknown>(name: string, call: F): F =>
    ((...args: never) => (calls.push(name), call(...args))) as F
  const counting = { ...kv, getMany: note("getMany", kv.getMany), txn: note("txn", kv.txn) }
  yield* Effect.provideService(Effect.andThen(addOne(["a", "b", "c"]), readA), DistKv, counting)
  assert.deepStrictEqual(calls, ["getMany", "txn", "getMany"])
})

inMemory("an unknown outcome does not run the function again (I224)", function*(kv) {
  let losses = 1
  const txn = ((given: Txn) =>
    Effect.tap(kv.txn(given), () =>
      losses-- > 0 ? Effect.fail(new OutcomeUnknown({ message: "lost" })) : Effect.void)) as Kv["txn"]
  const error = yield* Effect.flip(Effect.provideService(addOne(["a"]), DistKv, { ...kv, txn }))
  assert.deepStrictEqual([error._tag, yield* readA], ["OutcomeUnknown", 1])
})

inMemory("a failure or an interruption writes nothing, and ends the tx", function*() {
  const failed = yield* Effect.flip(Transaction.run((tx) => Effect.andThen(tx.set("a", "1"), Effect.fail("own"))))
  const [hasSet, leaked] = [Latch.makeUnsafe(), [] as Array<Transaction>]
  const fiber = yield* Effect.forkChild(Transaction.run((tx) => {
    leaked.push(tx)
    return Effect.all([tx.set("a", "2"), hasSet.open, Effect.never])
  }))
  yield* Effect.andThen(hasSet.await, Fiber.interrupt(fiber))
  assert.include((yield* Effect.flip(leaked[0]!.set("a", "3"))).message, "after its function had ended")
  assert.deepStrictEqual([failed, yield* readA], ["own", 0])
})

inMemory("a function that returns no Effect is refused", function*() {
  for (const f of [async () => 1, () => Promise.resolve(1), () => 1, Effect.void]) {
    assert.propertyVal(yield* Effect.flip(Transaction.run<never, never, never>(f as never)), "_tag", "InvalidRequest")
  }
})

inMemory("an update keeps what a Schema lacks, and can remove what it knows (I227)", function*(kv) {
  class Home extends Schema.Class<Home>("Home")({ city: Schema.String }) {}
  const User = Schema.Struct({
    since: Schema.Date,
    home: Home,
    nick: Schema.OptionFromOptionalKey(Schema.String),
    mailTo: Schema.optionalKey(Schema.String)
  }).pipe(Schema.encodeKeys({ mailTo: "mail_to" }))
  const users = yield* Collection.make("users/", User)
  const kept = { since: new Date(0).toISOString(), home: { city: "Oslo", zip: 1 }, plan: { seats: [2] } }
  const change = ({ mailTo: _, ...user }: typeof User.Type): typeof User.Type => ({ ...user, nick: Option.none() })
  const inTransaction = Transaction.run((tx) =>
    Effect.flatMap(
      tx.collection(users).get("ann"),
      (ann) => tx.collection(users).set("ann", change(Option.getOrThrow(ann)))
    )
  )
  for (const update of [users.update("ann", change), inTransaction]) {
    yield* kv.set("users/ann", JSON.stringify({ ...kept, nick: "A", mail_to: "a@example.com" }))
    yield* update
    assert.deepStrictEqual(JSON.parse(Buffer.from((yield* kv.get("users/ann")).value).toString()), kept)
  }
})

inMemory("objects in options keep what a Schema lacks, and a new instance is refused (I250)", function*(kv) {
  class Home extends Schema.Class<Home>("Home")({ city: Schema.String }) {}
  const Place = Schema.Struct({ city: Schema.String })
  const User = Schema.Struct({ home: Home, work: Schema.OptionFromNullOr(Place), last: Schema.Option(Place) })
  const users = yield* Collection.make("users/", User)
  const toStored = (city: string) =>
    JSON.stringify({
      home: { city: "Oslo", zip: 1 },
      work: { city, zip: 2 },
      last: { _tag: "Some", value: { city, zip: 3 } }
    })
  yield* kv.set("users/ann", toStored("Oslo"))
  const move = (place: typeof Place.Type) => ({ ...place, city: "Rome" })
  yield* users.update("ann", ({ home, last, work }) => ({
    home,
    work: Option.map(work, move),
    last: Option.map(last, move)
  }))
  assert.strictEqual(Buffer.from((yield* kv.get("users/ann")).value).toString(), toStored("Rome"))
  const rebuilt = users.update("ann", (user) => ({ ...user, home: new Home(move(user.home)) }))
  assert.match((yield* Effect.flip(rebuilt)).message, /would lose the stored field "home.zip"/)
})

class Names extends Context.Service<Names, {
  readonly take: (name: string) => Effect.Effect<boolean, TransactionError>
}>()("Names") {}

it.live("with Transaction.make, the methods of a service do not require the store", () => {
  const make = Effect.map(
    Transaction.make,
    ({ run }) =>
      Names.of({ take: (name) => run((tx) => Effect.tap(Effect.map(tx.get(name), Option.isNone), tx.set(name, ""))) })
  )
  return Names.use(({ take }) => Effect.all([take("ann"), take("ann")])).pipe(
    Effect.map((results) => assert.deepStrictEqual(results, [true, false])),
    Effect.provide(Layer.provide(Layer.effect(Names, make), DistKvLayer.memory))
  )
})

it.each([["k/199", 1000], ["k/199", 30], ["r/", 1000]])(
  "a timeout names %s, which kept changing for %i ms",
  (key, timeout) => {
    const cluster = SimCluster.make({ nodes: 1 })
    cluster.start()
    const running = Transaction.run(
      Effect.fnUntraced(function*(tx) {
        yield* Effect.all(Array.from({ length: 200 }, (_, i) => tx.get(`k/${i}`)), { concurrency: "unbounded" })
        yield* tx.list({ prefix: "r/" })
        yield* Transaction.outside(DistKv.use((kv) => kv.set(key, "")))
        yield* Effect.andThen(Effect.sleep(timeout / 10), tx.set("a", ""))
      }),
      { timeout }
    )
    const { applied, message } = cluster.call("n1", Effect.flip(running))
    assert.strictEqual(applied, "no")
    assert.match(message, new RegExp(`conflicted.*"${key}" kept changing`))
  }
)

import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import {
  Config,
  ConfigProvider,
  Context,
  Deferred,
  Effect,
  Fiber,
  Layer,
  Logger,
  Queue,
  Record,
  Schema,
  type Scope,
  Stream
} from "effect"
import { DistKvConfigProvider } from "../src/index.ts"
import { connect, type Kv, over, until, withGap } from "./Processes.ts"
import { freshPrefix, stores } from "./Stores.ts"

type Values = Readonly<Record<string, string>>
type Open = (
  values: Values,
  options?: { readonly preserveEmptyStrings: boolean }
) => Effect.Effect<ConfigProvider.ConfigProvider, never, Scope.Scope>

const laws = (open: Open): void => {
  it.live("reads values, records and arrays", () =>
    Effect.gen(function*() {
      const provider = yield* open({ db: "main", "db/port": "5432", "hosts/1": "b", "hosts/0": "a", "plans/free": "1" })
      const config = Config.all([
        Config.String("db"),
        Config.nested(Config.Port("port"), "db"),
        Config.schema(Schema.Array(Schema.String), "hosts"),
        Config.schema(Schema.Record(Schema.String, Schema.Int), "plans")
      ])
      assert.deepStrictEqual(yield* config.parse(provider), ["main", 5432, ["a", "b"], { free: 1 }])
      assert.deepStrictEqual(yield* provider.load([]), ConfigProvider.makeRecord(new Set(["db", "hosts", "plans"])))
      for (const path of [["d"], ["hosts", 2], ["constructor"]]) {
        assert.deepStrictEqual(yield* provider.load(path), undefined)
      }
    }))

  it.live("counts an empty value as missing, unless told otherwise", () =>
    Effect.gen(function*() {
      const name = Config.withDefault(Config.String("name"), "default")
      assert.deepStrictEqual(yield* name.parse(yield* open({ name: "" })), "default")
      assert.deepStrictEqual(yield* name.parse(yield* open({ name: "" }, { preserveEmptyStrings: true })), "")
    }))
}

const write = (kv: Kv, prefix: string, values: Values) =>
  kv.setMany(Object.entries(values).map(([key, value]) => [prefix + key, value]))

describe("Effect's provider for the environment", () => {
  laws((values, options) =>
    Effect.succeed(ConfigProvider.fromEnvRecord(Record.mapKeys(values, (key) => key.replaceAll("/", "_")), options))
  )
})

describe.each(stores())("the ConfigProvider on $name", (store) => {
  laws((values, options) =>
    Effect.gen(function*() {
      const [kv, other] = yield* connect(store)
      const prefix = freshPrefix()
      yield* write(other, prefix, values)
      return yield* Effect.provideService(DistKvConfigProvider.make({ ...options, prefix }), DistKv, kv)
    }).pipe(Effect.orDie)
  )

  it.live("follows changes, also over a gap in the history, and names a value that is not text", () =>
    Effect.gen(function*() {
      const [kv, other] = yield* connect(store)
      const prefix = freshPrefix()
      const gap = withGap(kv)
      const pages = Config.schema(Schema.Record(Schema.String, Schema.String), "pages")
      yield* write(other, prefix, { "pages/404": "a" })
      yield* other.set(`${prefix}bytes`, Uint8Array.of(0xff))
      yield* Effect.gen(function*() {
        assert.include((yield* Effect.flip(Config.String("bytes"))).message, "not valid UTF-8")
        yield* write(other, prefix, { "pages/500": "b" })
        assert.deepStrictEqual(yield* until(pages, (pages) => "500" in pages), { 404: "a", 500: "b" })
        yield* gap.miss(other.delete(`${prefix}pages/404`))
        assert.deepStrictEqual(yield* until(pages, (pages) => !("404" in pages)), { 500: "b" })
      }).pipe(Effect.provide(over(gap.kv, DistKvConfigProvider.layer({ prefix }))))
    }))

  it.live("streams each new value of a Config, and warns of an invalid one", () =>
    Effect.gen(function*() {
      const [kv, other] = yield* connect(store)
      const prefix = freshPrefix()
      const pool = Config.all({ min: Config.Int("min"), max: Config.Int("max") })
      const changes = Stream.provideService(DistKvConfigProvider.changes(pool, { prefix }), DistKv, kv)
      assert.deepStrictEqual((yield* Effect.flip(Stream.runHead(changes)))._tag, "ConfigError")
      yield* write(other, prefix, { min: "1", max: "2" })
      const warning = yield* Deferred.make<string>()
      const logger = Logger.make(({ message }) => Deferred.doneUnsafe(warning, Effect.succeed(String(message))))
      const values = yield* Effect.provide(Stream.toQueue(changes, { capacity: "unbounded" }), Logger.layer([logger]))
      assert.deepStrictEqual(yield* Queue.take(values), { min: 1, max: 2 })
      yield* Effect.all([write(other, prefix, { unrelated: "x" }), write(other, prefix, { max: "many" })])
      assert.include(yield* Deferred.await(warning), "max")
      yield* write(other, prefix, { min: "3", max: "4" })
      assert.deepStrictEqual(yield* Queue.take(values), { min: 3, max: 4 })
    }))

  it.live("starts a stream of an invalid Config from the newest valid value", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(store)
      const prefix = freshPrefix()
      const pool = Config.all({ min: Config.Int("min"), max: Config.Int("max") })
      const { revision } = yield* kv.setMany([[`${prefix}min`, "1"], [`${prefix}max`, "2"]])
      yield* kv.compact(revision)
      yield* write(kv, prefix, { max: "3" })
      yield* kv.delete(`${prefix}max`)
      yield* write(kv, prefix, { min: "few" })
      yield* kv.set(`${freshPrefix()}unrelated`, "")
      const first = Stream.runCollect(Stream.take(DistKvConfigProvider.changes(pool, { prefix }), 1))
      const values = yield* first.pipe(Effect.provideService(DistKv, kv), Effect.provide(Logger.layer([])))
      assert.deepStrictEqual(values, [{ min: 1, max: 3 }])
    }))
})

it.live("the Layer of the ConfigProvider waits for a cluster if it is asked to", () =>
  Effect.gen(function*() {
    const network = yield* Layer.build(MemoryTransport.network)
    const startNode = (start: "await" | "bootstrap") =>
      DistKvLayer({ start, electionTimeout: 150, heartbeat: 30 }).pipe(
        Layer.provide([MemoryTransport.layer(), MemoryLogStore.layer, MemoryStateStore.layer]),
        Layer.fresh,
        Layer.build,
        Effect.provide(network),
        Effect.map(Context.get(DistKv))
      )
    const [member, late] = [yield* startNode("bootstrap"), yield* startNode("await")]
    yield* member.set("config/port", "80", { timeout: "1 minute" })
    const read = (awaitReady: boolean) =>
      Effect.provide(Config.Port("port"), over(late, DistKvConfigProvider.layer({ awaitReady })))
    const waiting = yield* Effect.forkChild(read(true))
    assert.strictEqual((yield* Effect.flip(read(false)))._tag, "NoLeader")
    yield* late.join((yield* member.status).address)
    assert.strictEqual(yield* Fiber.join(waiting), 80)
  }).pipe(Effect.provide(Logger.layer([]))))

/** The calls of the adapters that write, for libraries with Promises and for Effect's own services. */
import { DistKv as ServiceKey } from "@distkv/core"
import { DistKvKeyValueStore, DistKvPersistedQueue, DistKvPersistence } from "@distkv/effect"
import { Array as Arr, Context, Duration, Effect, Layer, Logger, type Scope } from "effect"
import { KeyValueStore, PersistedQueue, Persistence } from "effect/persistence"
import session from "express-session"
import { promisify } from "node:util"
import { keyvStore, type RateLimitStore, rateLimitStore, sessionStore } from "../../src/adapters/index.ts"
import type { DistKv } from "../../src/index.ts"
import type { CommitCases } from "./CommitCases.ts"
import type { CommitCase, Prepare } from "./FaultyStore.ts"

type Cache = Record<
  "set" | "setMany" | "delete" | "deleteMany" | "clear",
  (...args: Array<unknown>) => Promise<unknown>
>

const fill = async (kv: DistKv, count: number, toEntry: (n: number) => readonly [string, string]): Promise<void> => {
  await Promise.all(
    Arr.chunksOf(Arr.makeBy(count, toEntry), 100).map((entries) => kv.setMany(entries, { timeout: "60s" }))
  )
}

/** A cache deletes the old value of a key whose write has failed. */
const withCache = (call: (cache: Cache) => Promise<unknown>): CommitCase => ({
  cleansUp: true,
  prepare: async (kv) => {
    const cache = keyvStore(kv) as unknown as Cache
    await cache.setMany(["a", "b"].map((key) => ({ key, value: "old" })))
    return () => call(cache)
  }
})

const withSessions =
  (count: number, call: (store: Required<session.Store>, done: (error?: unknown) => void) => void): Prepare =>
  async (kv) => {
    const store = sessionStore(kv, session)
    await fill(kv, count, (n) => [`session/${n}`, JSON.stringify({ deadline: Date.now() + 9e5, value: {} })])
    return promisify((done: (error?: unknown) => void) => call(store, done))
  }

const withLimiter = (call: (store: RateLimitStore) => Promise<unknown>): Prepare => async (kv) => {
  const store = rateLimitStore(kv, { whenUnavailable: "refuse", timeout: "60s" })
  await store.increment("a")
  return () => call(store)
}

const cookie = { cookie: new session.Cookie() } as session.SessionData

const promiseCases: CommitCases = {
  "keyvStore().set": withCache((cache) => cache.set("a", "new")),
  "keyvStore().setMany": withCache((cache) => cache.setMany(["a", "b"].map((key) => ({ key, value: "new" })))),
  "keyvStore().delete": withCache((cache) => cache.delete("a")),
  "keyvStore().deleteMany": withCache((cache) => cache.deleteMany(["a", "b"])),
  "keyvStore().clear": async (kv) => {
    await fill(kv, 1001, (n) => [`cache//${n}`, ""])
    return () => keyvStore(kv).clear()
  },
  "sessionStore().set": withSessions(1, (store, done) => store.set("0", cookie, done)),
  "sessionStore().touch": withSessions(1, (store, done) => store.touch("0", cookie, done)),
  "sessionStore().destroy": withSessions(1, (store, done) => store.destroy("0", done)),
  "sessionStore().clear": withSessions(1001, (store, done) => store.clear(done)),
  "rateLimitStore().increment": withLimiter((store) => store.increment("a")),
  "rateLimitStore().decrement": withLimiter((store) => store.decrement("a")),
  "rateLimitStore().resetKey": withLimiter((store) => store.resetKey("a")),
  "rateLimitStore().decrement, behind the end of its window": async (kv) => {
    const get: DistKv["get"] = async (key) => await kv.get(key).then(() => counter)
    const counter = await kv.set("other", "1").then(() => kv.get("other"))
    const store = rateLimitStore({ ...kv, get }, { whenUnavailable: "refuse", timeout: "60s" })
    return () => store.decrement("a")
  }
}

/** The errors of Effect's services have that of the store as their cause. */
const withService = <Id, Service>(
  layer: Layer.Layer<Id, never, ServiceKey>,
  key: Context.Key<Id, Service>,
  before: (kv: DistKv) => Promise<unknown>,
  call: (service: Service) => Effect.Effect<unknown, { readonly cause?: unknown }, Scope.Scope>
): Prepare =>
async (kv, service) => {
  await before(kv)
  return () =>
    Effect.flatMap(Layer.build(layer), (context) => call(Context.get(context, key))).pipe(
      Effect.mapError(({ cause }) => cause),
      Effect.scoped,
      Effect.provideService(ServiceKey, service),
      Effect.provide(Logger.layer([])),
      Effect.runPromise
    )
}

const withPersistence = (
  count: number,
  call: (store: Persistence.BackingPersistenceStore) => Effect.Effect<unknown, Persistence.PersistenceError>
): Prepare =>
  withService(
    DistKvPersistence.layerBacking(),
    Persistence.BackingPersistence,
    (kv) => fill(kv, count, (n) => [`persistence/a/${n}`, ""]),
    (backing) => Effect.flatMap(backing.make("a"), call)
  )

const settle = (kv: DistKv): Promise<unknown> =>
  kv.setMany(["a", "b"].flatMap((name) => [
    [`queue/${name}/element/1`, "completed/0000000000000001"],
    [`queue/${name}/settled/completed/0000000000000001/1`, ""]
  ]))

const effectCases: CommitCases = {
  "KeyValueStore.clear": withService(
    DistKvKeyValueStore.layer(),
    KeyValueStore.KeyValueStore,
    (kv) => fill(kv, 10_001, (n) => [`kv/${n}`, ""]),
    (store) => store.clear
  ),
  "Persistence.set": withPersistence(1, (store) => store.set("0", {}, undefined)),
  "Persistence.setMany": withPersistence(1, (store) => store.setMany(Arr.makeBy(129, (n) => [`${n}`, {}, undefined]))),
  "Persistence.clear": withPersistence(1, (store) => store.clear),
  "PersistedQueue.cleanup": withService(
    DistKvPersistedQueue.layerStore(),
    PersistedQueue.PersistedQueueStore,
    settle,
    (store) => store.cleanup({ timeToLive: Duration.zero, failedTimeToLive: undefined })
  )
}

export const adapterCases: CommitCases = { ...promiseCases, ...effectCases }

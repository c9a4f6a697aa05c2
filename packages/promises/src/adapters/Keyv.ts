/** A store for Keyv 5 and 6. */
import type { DistKv } from "../api/DistKv.ts"
import type { Consistency, Duration, ReadOptions } from "../api/Keys.ts"
import { checkChoice, checkOptions, invalid, readDuration, takeStore } from "./Checks.ts"
import { clearPrefix, decodeExpiring, encodeCached } from "./Expiring.ts"
import { makeWarn, type Warn } from "./Failures.ts"
import { toKeyPart } from "./Keys.ts"
import type { AdapterStore } from "./Opening.ts"
import { isOutage, OutdatedKeys } from "./OutdatedKeys.ts"
import { findSurroundings } from "./Surroundings.ts"

/** The options of `keyvStore`. */
export interface KeyvStoreOptions {
  /** Each namespace is a folder below it. Default: `cache/`. */
  readonly prefix?: string | undefined
  /** The life of entries that are set without one, since nothing is evicted. Default: they stay. */
  readonly ttl?: Duration | undefined
  /** Default: `linearizable`. With `stale`, it reads the local copy, but none older than this store's last write. */
  readonly consistency?: Consistency | undefined
}

/** What Keyv 5 and 6 both expect of a store. It also has the `Many` forms and `iterator`, whose types differ. */
export interface KeyvStore {
  namespace?: string | undefined
  readonly opts: object
  get<Value>(key: string): Promise<Value | undefined>
  /** `time` is a duration from Keyv 5, and a deadline from Keyv 6. */
  set(key: string, value: unknown, time?: number): Promise<boolean>
  has(key: string): Promise<boolean>
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
  /** There are no events: a call that fails rejects. */
  on(event: string, listener: unknown): this
}

interface NewEntry {
  readonly key: string
  readonly value: unknown
  readonly ttl?: number
  readonly expires?: number
}

/** So many values of the largest size stay within a caller's quota of waiting writes. */
const atOnce = 24

const mapInSteps = async <A, B>(given: ReadonlyArray<A>, call: (item: A) => Promise<B>): Promise<Array<B>> => {
  const items = [...given]
  const results: Array<B> = []
  for (let i = 0; i < items.length; i += atOnce) {
    results.push(...await Promise.all(items.slice(i, i + atOnce).map(call)))
  }
  return results
}

class DistKvCache implements KeyvStore {
  namespace: string | undefined
  /** Keyv 5 offers `iterator` only for the dialects that it knows. */
  readonly opts = { dialect: "etcd" }
  readonly #kv: AdapterStore
  readonly #now: () => number
  readonly #prefix: string
  readonly #ttlMs: number
  readonly #warn: Warn
  readonly #outdated: OutdatedKeys
  #freshness: ReadOptions
  #isVersion6 = false

  constructor(kv: AdapterStore, { consistency = "linearizable", prefix = "cache/", ttl }: KeyvStoreOptions) {
    this.#kv = kv
    this.#now = findSurroundings(kv).now
    this.#prefix = prefix
    this.#ttlMs = ttl === undefined ? Infinity : readDuration("ttl", ttl)
    checkChoice("consistency", consistency, ["stale", "lease", "linearizable"])
    this.#freshness = { consistency }
    this.#warn = makeWarn(kv, prefix)
    this.#outdated = new OutdatedKeys(async (place) => this.#noteWrite((await kv.delete(place)).revision), this.#warn)
  }

  /** Only Keyv 6 asks for this, before its first call. No argument tells the versions apart. */
  get capabilities(): object {
    this.#isVersion6 = true
    return { expires: true }
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    const place = this.#locate(key)
    if (this.#outdated.has(place)) return undefined
    return decodeExpiring(await this.#kv.get(place, this.#freshness), this.#now())?.value as Value | undefined
  }

  async set(key: string, text: unknown, time?: number): Promise<boolean> {
    return await this.#outdated.write(this.#locate(key), () => this.#set(key, text, time))
  }

  async has(key: string): Promise<boolean> {
    return await this.get(key) !== undefined
  }

  async delete(key: string): Promise<boolean> {
    return await this.#outdated.write(this.#locate(key), () => this.#delete(key))
  }

  getMany(keys: ReadonlyArray<string>): Promise<Array<unknown>> {
    return mapInSteps(keys, (key) => this.get(key))
  }

  setMany(entries: ReadonlyArray<NewEntry>): Promise<Array<boolean>> {
    return this.#writeMany(entries, ({ expires, key, ttl, value }) => this.#set(key, value, expires ?? ttl))
  }

  hasMany(keys: ReadonlyArray<string>): Promise<Array<boolean>> {
    return mapInSteps(keys, (key) => this.has(key))
  }

  async deleteMany(keys: ReadonlyArray<string>): Promise<Array<boolean> | boolean> {
    const results = await this.#writeMany(keys.map((key) => ({ key })), ({ key }) => this.#delete(key))
    return this.#isVersion6 ? results : results.every(Boolean)
  }

  async clear(): Promise<void> {
    try {
      this.#noteWrite(await clearPrefix(this.#kv, this.#locate("")))
    } catch (error) {
      this.#warn("a cache could not be cleared", error)
      throw error
    }
  }

  /** It reads pages, so an iterator that is abandoned holds nothing. */
  async *iterator(): AsyncGenerator<[key: string, value: unknown], void> {
    const prefix = this.#locate("")
    let after: string | undefined
    do {
      const { entries, more } = await this.#kv.list({ ...this.#freshness, prefix, after })
      for (const entry of entries) {
        const found = decodeExpiring(entry, this.#now())
        if (found !== null && !this.#outdated.has(entry.key)) yield [found.key, found.value]
      }
      after = more ? entries.at(-1)?.key : undefined
    } while (after !== undefined)
  }

  on(): this {
    return this
  }

  async #set(key: string, text: unknown, time: number | undefined): Promise<boolean> {
    if (typeof text !== "string") throw invalid("keyvStore stores text: give Keyv a serializer that returns a string")
    const lifeMs = time == null ? this.#ttlMs : this.#isVersion6 ? time - Date.now() : time
    if (lifeMs <= 0) await this.#delete(key)
    else {
      const { ttl, value } = encodeCached(key, text, lifeMs, this.#now())
      this.#noteWrite((await this.#kv.set(this.#locate(key), value, { ttl })).revision)
    }
    return true
  }

  async #delete(key: string): Promise<boolean> {
    const { previous, revision } = await this.#kv.delete(this.#locate(key), { previous: true })
    this.#noteWrite(revision)
    return decodeExpiring(previous, this.#now()) !== null
  }

  /** Rejects only at the end, so that no key keeps its old value. In an outage, the remaining writes fail untried. */
  async #writeMany<Item extends { readonly key: string }>(
    items: ReadonlyArray<Item>,
    write: (item: Item) => Promise<boolean>
  ): Promise<Array<boolean>> {
    let failure: Error | undefined
    const results = await mapInSteps(
      items,
      (item) =>
        this.#outdated.write(this.#locate(item.key), () => isOutage(failure) ? Promise.reject(failure) : write(item))
          .catch((error: Error) => {
            failure = error
            return false
          })
    )
    if (failure !== undefined) throw failure
    return results
  }

  #locate(key: string): string {
    return `${this.#prefix}${toKeyPart(this.namespace ?? "")}/${toKeyPart(key)}`
  }

  #noteWrite(revision: number): void {
    if (revision > (this.#freshness.minRevision ?? 0)) this.#freshness = { ...this.#freshness, minRevision: revision }
  }
}

/** A store for one Keyv, and so for cache-manager and Nest's cache: `new Keyv({ store: keyvStore(kv) })`. */
export const keyvStore = (kv: DistKv | PromiseLike<DistKv>, options: KeyvStoreOptions = {}): KeyvStore => {
  const store = takeStore("keyvStore", kv)
  checkOptions("keyvStore", options, ["ttl", "consistency"])
  return new DistKvCache(store, options)
}

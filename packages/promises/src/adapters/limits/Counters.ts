/**
 * The fixed windows behind all limiters. A count is the store's counter, and the hits that this process has not
 * written: those on a key that was over its limit already, those during an outage, and deferred ones.
 */
import { withCombinedOutcome } from "@distkv/core/internal/commits"
import type { DistKv } from "../../api/DistKv.ts"
import { checkOptions, invalid, takeStore, toTtl } from "../Checks.ts"
import { toKeyPart } from "../Keys.ts"
import type { AdapterStore } from "../Opening.ts"
import { findSurroundings } from "../Surroundings.ts"
import { DeferredHits, type Hits } from "./DeferredHits.ts"
import { Increments } from "./Increments.ts"
import type { LimiterOptions } from "./Options.ts"
import { Patience } from "./Patience.ts"
import { Tallies, type Tally } from "./Tallies.ts"

export interface Count {
  readonly hits: number
  /** Infinity for a counter without a window. */
  readonly leftMs: number
}

/** A refused key is read this often, which needs no commit, so that a reset by another replica is noticed. */
const recheckMs = 1000

const toWindow = (ms: number): number | undefined => ms === Infinity ? undefined : toTtl(ms)

export class Counters {
  readonly prefix: string
  readonly #kv: AdapterStore
  readonly #now: () => number
  readonly #patience: Patience
  readonly #increments: Increments
  /** Null if the limiter is exact. */
  readonly #deferred: DeferredHits | null
  readonly #tallies = new Tallies()

  constructor(call: string, given: DistKv | PromiseLike<DistKv>, options: LimiterOptions) {
    const kv = takeStore(call, given)
    checkOptions(call, options, ["timeout", "whenUnavailable", "exact"])
    const { exact = true } = options
    if (typeof exact !== "boolean") throw invalid("exact must be true or false")
    const { now, warn } = findSurroundings(kv)
    this.prefix = options.prefix ?? "limit/"
    this.#kv = kv
    this.#now = now
    this.#patience = new Patience(options, warn)
    this.#increments = new Increments(kv, this.#patience.callTimeoutMs)
    this.#deferred = exact ? null : new DeferredHits(kv, this.prefix, (tally, hits) => this.#send(hits, () => tally))
  }

  /** The key that the other methods take. */
  locate(...names: ReadonlyArray<string>): string {
    return this.prefix + names.map(toKeyPart).join("/")
  }

  /** Once the count is above `limit`, hits are counted in memory. A negative `by` takes those back first. */
  async add(key: string, by: number, windowMs: number, limit: number, isExact: boolean = false): Promise<Count> {
    if (!Number.isSafeInteger(by)) throw invalid("points must be a whole number")
    const deferred = this.#deferred
    if (deferred !== null && !isExact && by > 0 && limit < Infinity) {
      const tally = this.#find(key) ?? this.#begin(key, windowMs)
      if (deferred.defer(tally, { key, by, windowMs }, limit)) return this.#show(tally)
    }
    if (by < 0 && deferred?.isEmpty === false) await this.#patience.ask(() => deferred.settle(), () => undefined)
    const findRefused = (): Tally | undefined => {
      const found = this.#find(key)
      return found !== undefined && found.stored + found.unwritten > limit ? found : undefined
    }
    const refused = findRefused()
    if (refused !== undefined && Math.abs(this.#now() - refused.askedAt) >= recheckMs) {
      refused.askedAt = this.#now()
      await this.read(key)
    }
    const tally = by < 0 ? this.#find(key) : findRefused()
    if (tally === undefined) return await this.#write(key, by, windowMs)
    const inMemory = Math.max(by, -Math.max(0, tally.unwritten))
    tally.unwritten += inMemory
    return inMemory === by ? this.#show(tally) : await this.#write(key, by - inMemory, windowMs)
  }

  /** Takes one hit back, but never goes below 0. */
  async refund(key: string, windowMs: number): Promise<Count | null> {
    const before = await this.read(key)
    if (before === null || before.hits <= 0) return before
    const after = await this.add(key, -1, windowMs, Infinity)
    if (after.hits >= 0) return after
    try {
      // The window has ended since the read, or another refund was faster.
      return { ...await this.add(key, 1, windowMs, Infinity), hits: 0 }
    } catch (error) {
      throw withCombinedOutcome(error, ["stored"])
    }
  }

  read(key: string): Promise<Count | null> {
    const recall = (): Count | null => {
      const tally = this.#find(key)
      return tally === undefined ? null : this.#show(tally)
    }
    return this.#patience.ask(async (timeout) => {
      if (this.#flush()) await this.#deferred?.settle()
      const askedAt = this.#now()
      const known = this.#find(key)?.stored ?? 0
      const entry = await this.#kv.get(key, { timeout })
      const isLive = entry !== null && entry.expiresInMs !== 0
      const value = isLive ? Number(entry.text()) : 0
      if (!Number.isSafeInteger(value)) throw invalid(`${JSON.stringify(key)} is no counter: choose another prefix`)
      if (value < known || (!isLive && (known < 0 || this.#find(key)?.unwritten === 0))) this.#tallies.forget(key)
      return isLive ? this.#learn(key, value, entry.expiresInMs, askedAt) : recall()
    }, recall)
  }

  /** Replaces the count, and begins a new window. */
  put(key: string, hits: number, windowMs: number): Promise<Count> {
    if (!Number.isSafeInteger(hits)) return Promise.reject(invalid("points must be a whole number"))
    const ttl = toWindow(windowMs)
    return this.#patience.ask(async (timeout) => {
      if (this.#flush()) await this.#deferred?.settle()
      const askedAt = this.#now()
      await this.#kv.set(key, String(hits), { ttl, timeout })
      this.#tallies.forget(key)
      return this.#learn(key, hits, ttl, askedAt)
    }, () => this.#show(Object.assign(this.#begin(key, windowMs), { unwritten: hits })))
  }

  /** It has no local form, so it waits for the store, and fails with it. */
  async reset(key: string): Promise<boolean> {
    if (this.#flush()) await this.#deferred?.settle()
    const { deleted } = await this.#kv.delete(key)
    this.#tallies.forget(key)
    return deleted
  }

  /** Begins to write all earlier hits. True if deferred ones are not written yet. */
  #flush(): boolean {
    this.#deferred?.flush()
    this.#increments.flush()
    return this.#deferred?.isEmpty === false
  }

  /** `findCountedIn` returns the tally that has these hits among its unwritten ones, if there is one by then. */
  async #send({ by, key, windowMs }: Hits, findCountedIn: () => Tally | undefined): Promise<Count> {
    const askedAt = this.#now()
    const { endsInMs, value } = await this.#increments.add(key, by, toWindow(windowMs))
    const countedIn = findCountedIn()
    if (countedIn !== undefined) countedIn.unwritten -= by
    this.#deferred?.noteSuccess()
    return this.#learn(key, value, endsInMs, askedAt)
  }

  #write(key: string, by: number, windowMs: number): Promise<Count> {
    let countedIn: Tally | undefined
    // Deferred hits came earlier, and share the entry.
    this.#deferred?.flush()
    return this.#patience.ask(() => this.#send({ key, by, windowMs }, () => countedIn), () => {
      countedIn = this.#find(key) ?? this.#begin(key, windowMs)
      countedIn.unwritten += by
      return this.#show(countedIn)
    })
  }

  #learn(key: string, stored: number, leftMs: number | null | undefined, askedAt: number): Count {
    const tally = this.#find(key) ?? this.#begin(key, 0)
    return this.#show(Object.assign(tally, { stored, askedAt, endsAt: askedAt + (leftMs ?? Infinity) }))
  }

  #begin(key: string, windowMs: number): Tally {
    const now = this.#now()
    return this.#tallies.keep(key, { stored: 0, unwritten: 0, endsAt: now + windowMs, askedAt: now })
  }

  #find(key: string): Tally | undefined {
    return this.#tallies.find(key, this.#now())
  }

  #show({ endsAt, stored, unwritten }: Tally): Count {
    return { hits: stored + unwritten, leftMs: Math.max(0, endsAt - this.#now()) }
  }
}

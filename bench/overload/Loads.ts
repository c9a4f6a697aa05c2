/** The calls of the section `overload`, and how their effects are read back. */
import type { DistKv } from "@distkv/promises"
import { randomBytes } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"

export type Way = "client" | "embedded" | "http" | "etcd"

export interface Load {
  /** The number of waiting callers in each of the three processes that measure the capacity. */
  readonly callers: number
  /** By default, each attempt has a key of its own. */
  readonly chooseKey?: () => string
  readonly call: (kv: DistKv, key: string) => Promise<unknown>
  /** How often each key was written, according to the store. */
  readonly countWrites?: (kv: DistKv) => Promise<ReadonlyMap<string, number>>
}

export const prefixes = { written: "written/", listed: "listed/", range: "range/" } as const
export const listedKeys: ReadonlyArray<string> = Array.from({ length: 1000 }, (_, i) => prefixes.listed + i)
export const value: string = "x".repeat(500)
export const lockWaitMs = 2000
export const lockHoldMs = 5

const largeValue = randomBytes(64 * 1024)
const oneKey = `${prefixes.written}one`
const draw = (below: number): number => Math.floor(Math.random() * below)

const readVersions = async (kv: DistKv): Promise<ReadonlyMap<string, number>> => {
  const versions = new Map<string, number>()
  for await (const { key, version } of kv.entries({ prefix: prefixes.written, keysOnly: true })) {
    versions.set(key, version)
  }
  return versions
}

const counter: Pick<Load, "chooseKey" | "countWrites"> = {
  chooseKey: () => oneKey,
  countWrites: async (kv) => new Map([[oneKey, Number((await kv.get(oneKey))?.text() ?? 0)]])
}

const list = async (kv: DistKv): Promise<void> => {
  const { entries } = await kv.list({ prefix: prefixes.listed, limit: listedKeys.length })
  if (entries.length !== listedKeys.length) throw new Error(`a list has ${entries.length} entries`)
}

export const loads: Readonly<Record<string, Load>> = {
  transactions: {
    ...counter,
    callers: 1,
    call: (kv, key) =>
      kv.transaction(async (tx) => {
        const entry = await tx.get(key)
        await sleep(25)
        tx.set(key, String(Number(entry?.text() ?? 0) + 1))
      })
  },
  // The bystander empties the range. If these transactions did so, they would share keys, and queue by those.
  ranges: {
    callers: 1,
    countWrites: readVersions,
    call: (kv, key) =>
      kv.transaction(async (tx) => {
        const { entries } = await tx.list({ prefix: prefixes.range })
        tx.set(prefixes.range + key, String(entries.length))
        tx.set(key, "")
      })
  },
  lists: { callers: 3, call: list },
  lock: { callers: 2, call: (kv) => kv.withLock(oneKey, () => sleep(lockHoldMs), { wait: lockWaitMs }) },
  locks: { callers: 16, call: (kv, key) => kv.withLock(key, () => {}, { wait: lockWaitMs }) },
  semaphore: {
    callers: 4,
    call: (kv) => kv.withLock(oneKey, () => sleep(lockHoldMs), { wait: lockWaitMs, permits: 4 })
  },
  "large-sets": {
    callers: 6,
    chooseKey: () => prefixes.written + draw(500),
    countWrites: readVersions,
    call: (kv, key) => kv.set(key, largeValue)
  },
  gets: { callers: 32, call: (kv) => kv.get(listedKeys[draw(listedKeys.length)]!) },
  sets: { callers: 32, countWrites: readVersions, call: (kv, key) => kv.set(key, value) },
  updates: {
    ...counter,
    callers: 16,
    call: (kv) => kv.collection<number>(prefixes.written).update("one", (n) => n + 1, { initial: 0 })
  },
  jobs: {
    callers: 16,
    chooseKey: () => "mails",
    countWrites: async (kv) => new Map([["mails", (await kv.queue("mails").counts()).waiting]]),
    call: (kv, name) => kv.queue(name).add({ to: "ann@example.com" })
  }
}

export const bursts: ReadonlyArray<{ readonly name: string; readonly count: number; readonly call: Load["call"] }> = [
  { name: "sets", count: 10_000, call: (kv, key) => kv.set(key, value) },
  { name: "lists", count: 200, call: list },
  { name: "locks", count: 1000, call: (kv, key) => kv.withLock(key, () => {}) },
  { name: "waiters", count: 1000, call: (kv) => kv.withLock(oneKey, () => {}) }
]

/** Each is `way/load`. */
export const rowNames: ReadonlyArray<string> = Object.entries({
  client: [...Object.keys(loads), "bursts"],
  embedded: ["transactions", "lock", "locks", "lists", "bursts"],
  http: ["sets", "lists"],
  etcd: ["sets", "lists", "lock", "locks"]
}).flatMap(([way, names]) => names.map((name) => `${way}/${name}`))

/** Takes a lock that a stage of overload outlasts. The result tells whether it has been held ever since. */
export const holdLock = async (kv: DistKv): Promise<() => Promise<boolean>> => {
  const { key, signal } = await kv.lock(`held-${process.pid}`, { ttl: "10s", timeout: "60s" })
  return async () => !signal.aborted && await kv.get(key, { timeout: "60s" }) !== null
}

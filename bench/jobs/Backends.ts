/** The same calls on an embedded node, and on BullMQ and Redis. Each process loads only its own side. */
import type * as Promises from "@distkv/promises"
import type * as Adapters from "@distkv/promises/adapters"
import { createRequire } from "node:module"

/** A node with a `redisPort` is used through Redis' protocol. */
export type Place = {
  readonly redisPort?: number
  readonly node: Promises.NodeOptions
  readonly project: string | undefined
} | {
  readonly redisPort: number
  readonly project: string
}

export interface Closable {
  readonly close: () => Promise<void>
}

/** `addedAt` is what `add` was given. */
type Handler = (job: { readonly data: { readonly addedAt?: number | undefined } }) => Promise<void>

export interface Backend {
  readonly add: (addedAt?: number) => Promise<unknown>
  readonly addMany: (count: number) => Promise<unknown>
  readonly work: (concurrency: number, handler: Handler, queue?: string) => Closable
  /** Starts a schedule that is due once a year. */
  readonly schedule: () => Promise<Closable>
  /** Returns a function that counts a request. It is exact if the side has no other way. */
  readonly makeLimiter: (exact: boolean) => (key: string) => Promise<unknown>
  readonly keys: Backend["cache"]
  /** Only with an embedded node. It reads the node's own copy. */
  readonly getStale?: (key: string) => Promise<unknown>
  /** Only with an embedded node. */
  readonly countVoters?: () => Promise<number>
  readonly increment: (key: string) => Promise<unknown>
  readonly cache: {
    readonly get: (key: string) => Promise<unknown>
    readonly set: (key: string, value: string) => Promise<unknown>
  }
  /** Only with Redis' protocol. */
  readonly channel?: {
    readonly subscribe: (onMessage: () => void) => Promise<unknown>
    readonly publish: () => Promise<unknown>
  }
  /** Only with Redis' protocol. */
  readonly commands?: Pick<InstanceType<Redis>, "get" | "hget" | "hset" | "incr">
  /** Only with a node: whether it leads, and executes Redis' commands. */
  readonly isOwner?: () => Promise<boolean>
  /** Only with a node that is used through Redis' protocol: the store's own calls. */
  readonly own?: Backend
  /** The number of committed log entries; 0 for Redis. */
  readonly countEntries: () => Promise<number>
}

const name = "mails"
const data = { to: "ann@example.com", subject: "Welcome to the shop", template: "welcome", language: "en" }
const windowMs = 60_000
const timeout = "60s"
const yearly = "0 3 1 1 *"

const openNode = async (options: Promises.NodeOptions, project: string | undefined): Promise<Backend> => {
  const load = project === undefined ? null : createRequire(`${project}/`)
  const { open }: typeof Promises = load?.("distkv/promises") ?? await import("@distkv/promises")
  const { keyvStore, rateLimitStore }: typeof Adapters = load?.("distkv/adapters") ??
    await import("@distkv/promises/adapters")
  const kv = await open(options)
  const queue = kv.queue(name)
  const makeLimiter: Backend["makeLimiter"] = (exact) => {
    try {
      const store = rateLimitStore(kv, { timeout, ...exact ? {} : { exact } })
      store.init({ windowMs, limit: 100 })
      return store.increment
    } catch (error) {
      if (String(error).includes('has no option "exact"')) return makeLimiter(true)
      throw error
    }
  }
  return {
    add: (addedAt) => queue.add({ ...data, addedAt }),
    addMany: (count) => queue.addMany(Array.from({ length: count }, () => ({ data }))),
    work: (concurrency, handler, from = name) =>
      kv.queue<Parameters<Handler>[0]["data"]>(from).work(handler, { concurrency }),
    schedule: async () => kv.cron("report", yearly, () => {}),
    makeLimiter,
    keys: kv,
    getStale: (key) => kv.get(key, { consistency: "stale" }),
    countVoters: async () => (await kv.status()).members.filter(({ standing }) => standing === "voter").length,
    isOwner: () => kv.status().then(({ nodeId, redis, role }) => role === "leader" && redis?.owner === nodeId),
    increment: (key) => kv.increment(key, { window: windowMs }),
    cache: keyvStore(kv, { consistency: "stale" }),
    countEntries: async () => {
      await kv.get(name, { timeout })
      return (await kv.status()).commit
    }
  }
}

/** The parts that are used of two packages, which only this benchmark installs. */
export interface BullMq {
  readonly Queue: new(name: string, options: object) => {
    readonly add: (name: string, data: object) => Promise<unknown>
    readonly upsertJobScheduler: (name: string, options: object) => Promise<unknown>
    readonly addBulk: (jobs: ReadonlyArray<object>) => Promise<unknown>
  }
  readonly Worker: new(name: string, handler: Handler, options: object) => Closable
}
export type Redis = new(options: object) => Backend["cache"] & Pick<Backend, "increment"> & {
  readonly on: (event: string, listener: () => void) => InstanceType<Redis>
  readonly quit: () => Promise<unknown>
  readonly incr: (key: string) => Promise<unknown>
  readonly hget: (key: string, field: string) => Promise<unknown>
  readonly hset: (key: string, field: string, value: string) => Promise<unknown>
  readonly subscribe: (channel: string) => Promise<unknown>
  readonly publish: (channel: string, message: string) => Promise<unknown>
}

/** The counter with a window that rate limiters keep in Redis. */
const lua = `local value = redis.call("INCR", KEYS[1])
if value == 1 then redis.call("PEXPIRE", KEYS[1], ${windowMs}) end
return { value, redis.call("PTTL", KEYS[1]) }`

const connectRedis = (port: number, project: string): Backend => {
  const load = createRequire(`${project}/`)
  const { Queue, Worker } = load("bullmq") as BullMq
  const { Redis } = load("ioredis") as { readonly Redis: Redis }
  const scripts = { increment: { lua, numberOfKeys: 1 } }
  const connection = new Redis({ host: "127.0.0.1", port, maxRetriesPerRequest: null, scripts })
  const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } })
  return {
    add: (addedAt) => queue.add(name, { ...data, addedAt }),
    addMany: (count) => queue.addBulk(Array.from({ length: count }, () => ({ name, data }))),
    work: (concurrency, handler, from = name) => new Worker(from, handler, { connection, concurrency }),
    schedule: async () => {
      await new Queue("report", { connection }).upsertJobScheduler("report", { pattern: yearly })
      return new Worker("report", async () => {}, { connection })
    },
    makeLimiter: () => (key) => connection.increment(`limit/${key}`),
    keys: connection,
    increment: (key) => connection.increment(key),
    cache: connection,
    commands: connection,
    channel: {
      subscribe: (onMessage) => new Redis({ host: "127.0.0.1", port }).on("message", onMessage).subscribe(name),
      publish: () => connection.publish(name, JSON.stringify(data))
    },
    countEntries: async () => 0
  }
}

export const openBackend = async (place: Place): Promise<Backend> => {
  if (!("node" in place)) return connectRedis(place.redisPort, place.project)
  const { node, project, redisPort: port } = place
  if (port === undefined) return await openNode(node, project)
  const own = await openNode({ ...node, redis: { port } }, project)
  const { countEntries, countVoters, isOwner } = own
  return { ...connectRedis(port, project!), countEntries, countVoters: countVoters!, isOwner: isOwner!, own }
}

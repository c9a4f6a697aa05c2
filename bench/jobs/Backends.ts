/** The same calls on an embedded node, and on BullMQ and Redis. Each process loads only its own side. */
import type { NodeOptions } from "@distkv/promises"
import { createRequire } from "node:module"

export type Place = { readonly node: NodeOptions } | { readonly redisPort: number; readonly project: string }

export interface Closable {
  readonly close: () => Promise<void>
}

export interface Backend {
  readonly add: () => Promise<unknown>
  readonly addMany: (count: number) => Promise<unknown>
  readonly work: (concurrency: number, handler: () => Promise<void>) => Closable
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
  /** The number of committed log entries; 0 for Redis. */
  readonly countEntries: () => Promise<number>
}

const name = "mails"
const data = { to: "ann@example.com", subject: "Welcome to the shop", template: "welcome", language: "en" }
const windowMs = 60_000
const timeout = "60s"

const openNode = async (options: NodeOptions): Promise<Backend> => {
  const { open } = await import("@distkv/promises")
  const { keyvStore } = await import("@distkv/promises/adapters")
  const kv = await open(options)
  const queue = kv.queue(name)
  return {
    add: () => queue.add(data),
    addMany: (count) => queue.addMany(Array.from({ length: count }, () => ({ data }))),
    work: (concurrency, handler) => queue.work(handler, { concurrency }),
    increment: (key) => kv.increment(key, { window: windowMs }),
    cache: keyvStore(kv),
    countEntries: async () => {
      await kv.get(name, { timeout })
      return (await kv.status()).commit
    }
  }
}

/** The parts that are used of two packages, which only this benchmark installs. */
interface BullMq {
  readonly Queue: new(name: string, options: object) => {
    readonly add: (name: string, data: object) => Promise<unknown>
    readonly addBulk: (jobs: ReadonlyArray<object>) => Promise<unknown>
  }
  readonly Worker: new(name: string, handler: () => Promise<void>, options: object) => Closable
}
type Redis = new(options: object) => Backend["cache"] & Pick<Backend, "increment"> & {
  readonly on: (event: string, listener: () => void) => InstanceType<Redis>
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
    add: () => queue.add(name, data),
    addMany: (count) => queue.addBulk(Array.from({ length: count }, () => ({ name, data }))),
    work: (concurrency, handler) => new Worker(name, handler, { connection, concurrency }),
    increment: (key) => connection.increment(key),
    cache: connection,
    channel: {
      subscribe: (onMessage) => new Redis({ host: "127.0.0.1", port }).on("message", onMessage).subscribe(name),
      publish: () => connection.publish(name, JSON.stringify(data))
    },
    countEntries: async () => 0
  }
}

export const openBackend = async (place: Place): Promise<Backend> =>
  "node" in place ? await openNode(place.node) : connectRedis(place.redisPort, place.project)

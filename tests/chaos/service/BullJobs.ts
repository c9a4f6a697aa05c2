/** Adds and judges the jobs of BullMQ, which runs over Redis' protocol in the same replicas as `kv.queue`. */
import { until, Violation } from "@distkv/harness"
import { Queue } from "bullmq"
import type { Redis } from "ioredis"
import { setTimeout as sleep } from "node:timers/promises"
import { connectRedis } from "./RedisClient.ts"
import { type Replica, stallMs } from "./Replicas.ts"

const jobsPerRound = 400
const addersPerReplica = 4
/** BullMQ keeps a counter, settings, a capped stream of events and a few marks. */
const mostIdleKeys = 10

/** The code that the example gets for them. The worker notes each job in a set. */
export const bullWorker = `
const connection = new (await import("ioredis")).Redis(kv.redisUrl, { maxRetriesPerRequest: null })
connection.on("error", console.error)
// Faults come much more often here than BullMQ's defaults expect.
const bullOptions = { connection, concurrency: 16, lockDuration: 10_000, stalledInterval: 5000, maxStalledCount: 100 }
const bull = new (await import("bullmq")).Worker("bulk", ({ id }) => connection.sadd("done", id), bullOptions)
bull.on("error", console.error)
`

export class BullJobs {
  readonly counts = { "jobs of BullMQ": 0, "keys of Redis in the end": 0 }
  readonly #clients: ReadonlyArray<Redis>
  readonly #queues: ReadonlyArray<Queue>
  readonly #unfinished = new Set<string>()

  constructor(replicas: ReadonlyArray<Replica>) {
    this.#clients = replicas.map(({ redisUrl }) => connectRedis(redisUrl))
    this.#queues = this.#clients.map((connection) =>
      new Queue("bulk", { connection, skipVersionCheck: true }).on("error", () => {})
    )
  }

  /** Adds jobs through all replicas, over at least `spreadMs`. Every tenth job is delayed. */
  async addRound(spreadMs: number): Promise<void> {
    await this.countUnfinished()
    const began = performance.now()
    let next = 0
    const addThrough = async (queue: Queue): Promise<void> => {
      for (let n = next++; n < jobsPerRound; n = next++) {
        await sleep(Math.max(0, began + spreadMs * n / jobsPerRound - performance.now()))
        const options = { delay: n % 10 === 0 ? 5000 : 0, attempts: 100, removeOnComplete: true }
        // A failed call is repeated with a new id, so that it cannot hide a loss.
        const add = () => queue.add("mail", { text: "Hello. ".repeat(20) }, { ...options, jobId: crypto.randomUUID() })
        this.#unfinished.add((await until("a job of BullMQ is added", stallMs, add)).id!)
        this.counts["jobs of BullMQ"]++
      }
    }
    await Promise.all(
      this.#queues.flatMap((queue) => Array.from({ length: addersPerReplica }, () => addThrough(queue)))
    )
  }

  /** It empties the workers' set, so that Redis' data levels off. Call it only while no job is being added. */
  async countUnfinished(): Promise<number> {
    const [client] = this.#clients as [Redis]
    const done = await until("the finished jobs of BullMQ", stallMs, () => client.smembers("done"))
    for (const id of done) this.#unfinished.delete(id)
    if (done.length > 0) await until("they are forgotten", stallMs, () => client.srem("done", done))
    return this.#unfinished.size
  }

  /** Returns the number of jobs that BullMQ still holds, in any state. */
  async countStored(): Promise<number> {
    return Object.values(await this.#queues[0]!.getJobCounts()).reduce((sum, count) => sum + count)
  }

  async finish(): Promise<void> {
    const keys = await this.#clients[0]!.keys("*")
    this.counts["keys of Redis in the end"] = keys.length
    if (keys.length > mostIdleKeys) {
      throw new Violation(`${keys.length} keys of Redis are left: ${keys.slice(0, 20).join()}`)
    }
  }
}

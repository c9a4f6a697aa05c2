/** One replica of a service in the section `jobs`. It answers each step with a number. */
import { setImmediate, setTimeout } from "node:timers/promises"
import { type Closable, openBackend, type Place } from "./Backends.ts"

const opening = openBackend(JSON.parse(process.env["BENCH_PLACE"] ?? "null") as Place)
const callers = 32
const cacheKeys = Array.from({ length: 100 }, (_, i) => `page-${i}`)
let worker: Closable | undefined
let subscription: Promise<unknown> | undefined
let handled = 0

/** Returns the number of calls. Local reads never wait, so callers let the node have its turns. */
const repeat = async (total: number, call: (serial: number) => Promise<unknown>): Promise<number> => {
  let calls = 0
  await Promise.all(Array.from({ length: callers }, async () => {
    for (let own = 1; calls < total; own++) {
      await call(calls++)
      if (own % 64 === 0) await setImmediate()
    }
  }))
  return calls
}

const steps = {
  fill: async (jobs: number) => {
    for (let left = jobs; left > 0; left -= 500) await (await opening).addMany(Math.min(left, 500))
    return jobs
  },
  /** A long backlog need not be exact, and one missed deadline must not waste the minutes before it. */
  fillLong: async (jobs: number) => {
    let failures = 0
    for (let left = jobs; left > 0;) {
      await (await opening).addMany(Math.min(left, 500)).then(() => left -= 500, (error: Error) => {
        if (++failures > 20) throw error
        console.error(`jobs are added again: ${error.message}`)
      })
    }
    return failures
  },
  /** Ten jobs a second, out of step with the other replicas. */
  trickle: async (jobs: number) => {
    const began = performance.now() + Number(process.argv[2]) * 100 / 3
    for (let i = 0; i < jobs; i++) {
      await setTimeout(Math.max(0, began + 100 * i - performance.now()))
      await (await opening).add()
    }
    return jobs
  },
  work: async (concurrency: number) => {
    worker = (await opening).work(concurrency, async () => void handled++)
    return handled = 0
  },
  countHandled: async () => handled,
  stopWork: async () => {
    await worker?.close()
    return handled
  },
  countEntries: async () => (await opening).countEntries(),
  incrementOne: (total: number) => opening.then(({ increment }) => repeat(total, () => increment("hits"))),
  incrementMany: (total: number) =>
    opening.then(({ increment }) => repeat(total, (i) => increment(`hits/${i % 1000}`))),
  subscribe: async () => {
    await (subscription ??= (await opening).channel!.subscribe(() => void handled++))
    return handled = 0
  },
  publish: (total: number) => opening.then(({ channel }) => repeat(total, channel!.publish)),
  fillCache: async () => {
    const { cache } = await opening
    return (await Promise.all(cacheKeys.map((key) => cache.set(key, "x".repeat(256))))).length
  },
  readCache: async (total: number) => {
    const { cache } = await opening
    return await repeat(total, async (i) => {
      if (typeof await cache.get(cacheKeys[i % cacheKeys.length]!) !== "string") throw new Error("a cache miss")
    })
  }
} satisfies Record<string, (amount: number) => Promise<number>>

export interface Step {
  readonly ask: keyof typeof steps
  readonly amount: number
}

// A step that fails ends the process, and with it the benchmark.
process.on(
  "message",
  ({ amount, ask }: Step) => void steps[ask](amount).then((count) => process.send?.({ answer: "count", count }))
)
process.once("disconnect", () => process.exit())

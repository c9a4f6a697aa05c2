/** One replica of a service in the sections `jobs`, `ordinary` and `redis`. It answers each step with a number. */
import { encodeIntoCompressedBase64 } from "hdr-histogram-js"
import { setImmediate, setTimeout } from "node:timers/promises"
import { histogram, record } from "../load/Percentiles.ts"
import { type Backend, type Closable, openBackend, type Place } from "./Backends.ts"

const usual = openBackend(JSON.parse(process.env["BENCH_PLACE"] ?? "null") as Place)
let opening = usual
const callers = 32
const cacheKeys = Array.from({ length: 100 }, (_, i) => `page-${i}`)
const value = "x".repeat(256)
const latencies = histogram()
const workers: Array<Closable> = []
let subscription: Promise<unknown> | undefined
let handled = 0
let isCounting = false
let timer: NodeJS.Timeout | undefined
let counting: Promise<void> | undefined

/** Returns the number of calls. Local reads never wait, so callers let the node have its turns. */
const repeat = async (
  total: number,
  call: (serial: number) => Promise<unknown>,
  length: number = callers
): Promise<number> => {
  let calls = 0
  await Promise.all(Array.from({ length }, async () => {
    for (let own = 1; calls < total; own++) {
      await call(calls++)
      if (own % 64 === 0) await setImmediate()
    }
  }))
  return calls
}

/** Milliseconds on a clock that all processes share. */
const now = (): number => Number(process.hrtime.bigint()) / 1e6

/** Makes the calls at random times within `ms`, or one after the other if that is 0. */
const spread = async (calls: number, ms: number, call: () => Promise<unknown>): Promise<number> => {
  if (ms === 0) { for (let i = 0; i < calls; i++) await call() }
  else {await Promise.all([
      setTimeout(ms),
      ...Array.from({ length: calls }, () => setTimeout(Math.ceil(Math.random() * ms)).then(call))
    ])}
  return calls
}

/** A step that spreads and times calls, each for one of so many keys. `prepare` runs once for each backend. */
const spreadOverKeys = (keys: number, prepare: (backend: Backend) => (key: string) => Promise<unknown>) => {
  const prepared = new Map<Backend, ReturnType<typeof prepare>>()
  return async (calls: number, ms: number): Promise<number> => {
    const backend = await opening
    const call = prepared.get(backend) ?? prepare(backend)
    prepared.set(backend, call)
    return await spread(calls, ms, async () => {
      const began = now()
      await call(`page-${Math.floor(Math.random() * keys)}`)
      record(latencies, now() - began)
    })
  }
}

/** What a service does for one request: four reads and a write. */
const makeChain = ({ commands }: Backend) => async (key: string): Promise<void> => {
  await commands!.get(key)
  await commands!.incr(`hits-${key}`)
  await commands!.hget(`user-${key}`, "role")
  await commands!.get(key)
  await commands!.get(key)
}

const spreadChains = spreadOverKeys(cacheKeys.length, makeChain)

const steps = {
  isOwner: async () => Number(await (await opening).isOwner!()),
  /** Later steps use the store's own calls instead of Redis' protocol, until the same step is asked with 0. */
  useOwnCalls: async (isOn: number) => {
    opening = isOn === 1 ? usual.then(({ own }) => own!) : usual
    return isOn
  },
  /** Records as latencies how late a timer with this period fires, until the same step is asked with 0. */
  watchTimer: async (periodMs: number) => {
    // The timer gets one more turn, or one that has been starved all along would record nothing.
    await setTimeout(10)
    clearInterval(timer)
    let last = now()
    const tick = (): void => {
      record(latencies, now() - last - periodMs)
      last = now()
    }
    if (periodMs > 0) timer = setInterval(tick, periodMs)
    return periodMs
  },
  repeatSets: (total: number) => opening.then(({ keys }) => repeat(total, (i) => keys.set(`page-${i % 1000}`, value))),
  fillUsers: () =>
    opening.then(({ commands }) =>
      repeat(cacheKeys.length, (i) => commands!.hset(`user-${cacheKeys[i]}`, "role", "admin"))
    ),
  spreadChains,
  repeatChains: (total: number) => repeat(total, () => spreadChains(1, 0), 16),
  /** One caller increments counters, until the same step is asked with 0. */
  keepCounting: async (goesOn: number) => {
    const { commands } = await opening
    isCounting = goesOn === 1
    const count = async (): Promise<void> => {
      for (let i = 0; isCounting; i++) await commands!.incr(`count-${i % 100}`)
    }
    if (isCounting) counting = count()
    else await counting
    return goesOn
  },
  awaitVoters: async (voters: number) => {
    const { countEntries, countVoters } = await opening
    await countEntries()
    while ((await countVoters?.() ?? voters) < voters) await setTimeout(200)
    return voters
  },
  spreadSets: spreadOverKeys(1000, ({ keys }) => (key) => keys.set(key, value)),
  spreadGets: spreadOverKeys(cacheKeys.length, ({ keys }) => (key) => keys.get(key)),
  spreadStaleGets: spreadOverKeys(cacheKeys.length, ({ getStale, keys }) => getStale ?? ((key) => keys.get(key))),
  spreadHits: spreadOverKeys(1000, ({ makeLimiter }) => makeLimiter(true)),
  spreadInexactHits: spreadOverKeys(1000, ({ makeLimiter }) => makeLimiter(false)),
  spreadJobs: (jobs: number, ms: number) => opening.then(({ add }) => spread(jobs, ms, () => add(now()))),
  fillKeys: () => opening.then(({ keys }) => repeat(cacheKeys.length, (i) => keys.set(cacheKeys[i]!, value))),
  standBy: async (concurrency: number) => {
    const { schedule, work } = await opening
    return workers.push(...[1, 2, 3, 4, 5].map((i) => work(concurrency, async () => {}, `idle-${i}`)), await schedule())
  },
  takeLatencies: async () => latencies.totalCount,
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
    workers.push((await opening).work(concurrency, async ({ data: { addedAt } }) => {
      handled++
      if (addedAt !== undefined) record(latencies, now() - addedAt)
    }))
    return handled = 0
  },
  countHandled: async () => handled,
  stopWork: async () => {
    await Promise.all(workers.splice(0).map((worker) => worker.close()))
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
    return (await Promise.all(cacheKeys.map((key) => cache.set(key, value)))).length
  },
  readCache: async (total: number) => {
    const { cache } = await opening
    return await repeat(total, async (i) => {
      if (typeof await cache.get(cacheKeys[i % cacheKeys.length]!) !== "string") throw new Error("a cache miss")
    })
  }
} satisfies Record<string, (amount: number, ms: number) => Promise<number>>

export interface Step {
  readonly ask: keyof typeof steps
  readonly amount: number
  readonly ms: number
}

const answer = async ({ amount, ask, ms }: Step): Promise<void> => {
  const reply = { answer: "count", count: await steps[ask](amount, ms) }
  if (ask !== "takeLatencies") return void process.send?.(reply)
  process.send?.({ ...reply, latencies: encodeIntoCompressedBase64(latencies) })
  latencies.reset()
}

// A step that fails ends the process, and with it the benchmark.
process.on("message", (step: Step) => void answer(step))
process.once("disconnect", () => process.exit())

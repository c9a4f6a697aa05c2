/** The measurements of the section `redis`, and its targets. */
import { summarizeRounds } from "../jobs/Turns.ts"
import type { Found } from "../report/Figures.ts"

/** The labels by their names for `--rows`. */
export const redisRows = {
  "get": "a lone GET at the owner",
  "get-follower": "a lone GET at a follower",
  "set": "a lone SET at the owner",
  "set-follower": "a lone SET at a follower",
  "get-beside-set": "a follower's GET beside a writer",
  "chain": "four reads and a write, 60 a second",
  "chains-48": "the same with 16 callers on each replica",
  "sets-64": "SET, 64 clients",
  "gets-64": "GET, 64 clients",
  "sets-piped": "SET, 64 pipelines of 16",
  "gets-piped": "GET, 64 pipelines of 16",
  "idle": "an idle second",
  "job": "a BullMQ job, 30 a second",
  "backlog": "a BullMQ job in a backlog",
  "messages": "a message to each replica",
  "timers": "a timer's delay, SET with 64 clients",
  "kv.get": "a lone kv.get at the leader",
  "kv.set": "a lone kv.set at the leader",
  "kv.queue": "a job of kv.queue, 30 a second",
  "kv.timers": "a timer's delay, kv.set with 32 callers each"
} as const
export type RedisRow = keyof typeof redisRows

export const redisSides = ["three", "one", "release", "run", "release-run", "redis"] as const
export type RedisSide = (typeof redisSides)[number]

/** The side that runs the release in the same way. */
export const releasedSides: Partial<Record<RedisSide, RedisSide>> = { three: "release", run: "release-run" }

/** `micros` is the processor time of all processes for one call, chain or job. The latencies are in milliseconds. */
export interface Turn {
  readonly micros: number
  readonly perSecond: number
  readonly p50?: number
  readonly p99?: number
  readonly max?: number
}

export interface Measured {
  /** The turns of all rounds. */
  readonly turns: Partial<Record<RedisRow, Partial<Record<RedisSide, Array<Turn>>>>>
  large?: Record<"image" | "failover" | "memory", number>
}

/** The median of each round's ratio. */
export const findRatio =
  (row: RedisRow, figure: keyof Turn, side: RedisSide, rival: RedisSide) => (raw: unknown): Found | undefined => {
    const { [side]: own = [], [rival]: other = [] } = (raw as Measured).turns[row] ?? {}
    const ratios = own.map((turn, i) => (turn[figure] ?? NaN) / (other[i]?.[figure] ?? NaN))
    return summarizeRounds(ratios.filter(Number.isFinite))
  }

const findLarge = (name: "image" | "failover" | "memory") => (raw: unknown): Found | undefined => {
  const { large } = raw as Measured
  return summarizeRounds(large === undefined ? [] : [large[name]])
}

type Figure = { readonly label: string; readonly find: (raw: unknown) => Found | undefined }

const compare = (row: RedisRow, figure: "micros" | "p99" | "perSecond", rival: "redis" | "release"): Figure => {
  const what = { micros: "processor time", p99: "p99", perSecond: "rate" }[figure]
  const label = `${what}, ${redisRows[row]} / ${rival === "redis" ? "Redis" : "the release"}`
  return { label, find: findRatio(row, figure, "three", rival) }
}

export const redisFigures: ReadonlyArray<Figure & ({ readonly most: number } | { readonly least: number })> = [
  { ...compare("get", "micros", "release"), most: 0.6 },
  { ...compare("get-follower", "micros", "release"), most: 0.65 },
  { ...compare("set", "micros", "release"), most: 0.65 },
  { ...compare("idle", "micros", "release"), most: 0.7 },
  { ...compare("sets-64", "micros", "release"), most: 0.8 },
  { ...compare("chain", "micros", "release"), most: 0.8 },
  { ...compare("kv.get", "micros", "release"), most: 0.8 },
  { ...compare("kv.set", "micros", "release"), most: 0.8 },
  { ...compare("job", "micros", "release"), most: 0.9 },
  { ...compare("kv.queue", "micros", "release"), most: 0.9 },
  { ...compare("timers", "p99", "release"), most: 1 },
  { ...compare("kv.timers", "p99", "release"), most: 1 },
  { ...compare("backlog", "micros", "redis"), most: 3.5 },
  { ...compare("messages", "micros", "redis"), most: 2 },
  { ...compare("gets-64", "perSecond", "redis"), least: 0.4 },
  { label: "longest delay of a command during an image, ms", find: findLarge("image"), most: 100 },
  { label: "failover beyond the election, ms", find: findLarge("failover"), most: 1000 },
  { label: "memory of the thread of commands / INFO", find: findLarge("memory"), most: 2 }
]

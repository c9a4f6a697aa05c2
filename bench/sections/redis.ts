/** Redis' protocol inside a service and under `distkv run`, beside a release and a Redis that syncs. */
import { end, needTool } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { ioredis } from "../footprint/Installs.ts"
import { hasRedis, readRedisVersion } from "../footprint/Redis.ts"
import { bullmq } from "../jobs/Replicas.ts"
import { type Options, select } from "../Options.ts"
import {
  findRatio,
  type Measured,
  type RedisRow,
  redisRows,
  type RedisSide,
  redisSides,
  releasedSides,
  type Turn
} from "../redis/Figures.ts"
import { redisLoads, warmUps } from "../redis/Loads.ts"
import {
  callRedis,
  findNode,
  findOwner,
  type Node,
  readStatus,
  readThreadBytes,
  runBenchmark,
  startNodes
} from "../redis/Nodes.ts"
import { makeStarts, type Side } from "../redis/Sides.ts"
import { reporter, type Table } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, type Plan, type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

/** The version of which the targets are shares. */
const release = "0.6.0"

const canPlay = (row: RedisRow, { isEmbedded, ports }: Side): boolean =>
  (ports.length > 1 || !/follower|beside/.test(row)) && (isEmbedded || !row.startsWith("kv."))

const play = async (row: RedisRow, sides: ReadonlyMap<RedisSide, Side>, plan: Plan): Promise<Measured["turns"]> => {
  const players = [...sides].flatMap(([name, side]) =>
    canPlay(row, side) ? [{ name, side, turns: [] as Array<Turn> }] : []
  )
  if (plan.warmUp > 0) {
    for (const { side } of players) await (warmUps[row] ?? redisLoads[row])(side, Math.ceil(plan.warmUp / 2))
  }
  for (let round = 1; round <= plan.rounds; round++) {
    console.error(`round ${round}, ${redisRows[row]}`)
    for (const { side, turns } of round % 2 === 0 ? players : players.toReversed()) {
      turns.push(await redisLoads[row](side, plan.seconds))
    }
  }
  return { [row]: Object.fromEntries(players.map(({ name, turns }) => [name, turns])) }
}

/** Fills the key space, overwrites one key until an image has been written, and kills the owner. */
const measureLarge = async (
  nodes: ReadonlyArray<Node>,
  keys: number,
  notes: Array<string>
): Promise<NonNullable<Measured["large"]>> => {
  const { http, port } = await findOwner(nodes)
  await runBenchmark(port, `-t set -c 4 -P 200 -d 100 -r 2000000000 -n ${keys}`)
  const readImage = async (): Promise<string | null> =>
    (await fetch(`${http}/v1/kv/redis/image`, { method: "HEAD" })).headers.get("etag")
  let longestMs = 0
  for (const before = await readImage(); await readImage() === before;) {
    longestMs = Math.max(longestMs, (await runBenchmark(port, "-t set -c 1 -d 50000 -n 200")).longestMs)
  }
  const owner = await findOwner(nodes)
  const { redis } = await readStatus(owner)
  notes.push(`the large key space has ${whole(redis.keys)} keys in ${whole(redis.usedMemory / 2 ** 20)} MiB`)
  const memory = await readThreadBytes(owner) / redis.usedMemory
  await end(owner.child)
  const leader = await findNode(nodes.filter((node) => node !== owner), ({ role }) => role === "leader")
  const elected = performance.now()
  await callRedis(leader.port, "DBSIZE")
  return { image: longestMs, failover: performance.now() - elected, memory }
}

const makeTable = (raw: Measured): Table => ({
  title: redis.title,
  heads: ["load", "side", "CPU, µs", "times Redis", "times the release", "a second", "p50, ms", "p99, ms", "most, ms"],
  rows: (Object.keys(raw.turns) as Array<RedisRow>).flatMap((row) =>
    (Object.entries(raw.turns[row]!) as Array<[RedisSide, Array<Turn>]>).map(([side, turns], i) => {
      const middle = (figure: keyof Turn): number => median(turns.map((turn) => turn[figure] ?? NaN))
      const ratios = (["redis", releasedSides[side]] as const).map((rival) => {
        const ratio = rival === undefined || rival === side ? undefined : findRatio(row, "micros", side, rival)(raw)
        return ratio === undefined ? "" : `${ratio.value.toFixed(2)} (${ratio.detail})`
      })
      const latencies = (["p50", "p99", "max"] as const).map((name) => name in turns[0]! ? middle(name).toFixed(2) : "")
      return [
        i === 0 ? redisRows[row] : "",
        side,
        whole(middle("micros")),
        ...ratios,
        whole(middle("perSecond")),
        ...latencies
      ]
    })
  )
})

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const chosen = select("--rows", [...Object.keys(redisRows) as Array<RedisRow>, "large" as const], options.rows)
  const rows = chosen.filter((row) => row !== "large")
  const { against = release, packed, thread } = options
  const order: ReadonlyArray<string> = options.only ?? redisSides
  const names = select("--only", redisSides, order).toSorted((a, b) => order.indexOf(a) - order.indexOf(b))
  if (!hasRedis()) return console.error("Redis is missing, and its section is skipped: apt-get install redis-server")
  needTool("redis-benchmark", "apt-get install redis-tools")
  const plan = makePlan(options, { rounds: 4, seconds: 1 })
  const { print, save } = reporter("redis", redis.title, options)
  const notes = [
    `three, one: so many processes with ${bullmq} and ${ioredis}, each with the installed package's node`,
    `those nodes run on ${thread ? "a thread of their own" : "the main thread"}`,
    "run: three without a node, each with its own distkv run",
    `release, release-run: like three and run, with ${against.split("/").at(-1)}`,
    `redis: three without a node, and Redis ${readRedisVersion()} with appendfsync always`,
    "processor time includes those clients and a writer beside them, but not redis-benchmark, which calls the owner"
  ]
  const raw: Measured = { turns: {} }
  const conclude = () =>
    save({ notes, tables: [makeTable(raw), compareWithTargets("redis", encryption, raw)], charts: [], raw })
  const [sides, starts] = [new Map<RedisSide, Side>(), makeStarts(packed, against, thread)]
  try {
    for (const name of rows.length > 0 ? names : []) {
      const side = await starts[name](testbed.makePath(`redis-${name}`))
      sides.set(name, side)
      await side.replicas.ask("awaitVoters", side.ports.length)
      for (const step of ["fillKeys", "fillUsers"] as const) await side.replicas.ask(step)
    }
    for (const row of rows) {
      Object.assign(raw.turns, await play(row, sides, plan))
      conclude()
    }
  } finally {
    await Promise.all([...sides.values()].map(({ replicas }) => replicas.stop()))
  }
  if (chosen.includes("large")) {
    const nodes = await startNodes(testbed.makePath("redis-nodes"))
    const keys = options.keys?.[0] ?? (options.quick ? 10_000 : 1_000_000)
    try {
      raw.large = await measureLarge(nodes, keys, notes)
    } finally {
      await Promise.all(nodes.map(({ child }) => end(child)))
    }
  }
  print(conclude())
}

export const redis: Section = {
  name: "redis",
  title: "Redis' protocol",
  about: `lone commands, BullMQ and redis-benchmark beside Redis and ${release}, and a million keys`,
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

/** Queues, counters and a cache on three embedded nodes, beside BullMQ and Redis. */
import { encryption } from "@distkv/transport-ssh"
import { ioredis } from "../footprint/Installs.ts"
import { hasRedis, readRedisVersion } from "../footprint/Redis.ts"
import { loads } from "../jobs/Loads.ts"
import { bullmq, type Replicas, startEmbedded, startWithRedis } from "../jobs/Replicas.ts"
import { computeCostRatio, findInRow, jobRows, type Pair, type RowName } from "../jobs/Turns.ts"
import type { Options } from "../Options.ts"
import { reporter, type Table } from "../report/Report.ts"
import { whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, type Plan, type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

const allRows = Object.keys(jobRows) as ReadonlyArray<RowName>

const makeTable = (raw: ReadonlyArray<Pair>): Table => ({
  title: jobs.title,
  heads: [
    "load",
    "distkv, µs",
    "other, µs",
    "ratio (least to most)",
    "distkv /s",
    "other /s",
    "log entries",
    "shares, %"
  ],
  rows: allRows.flatMap((row) => {
    const ratio = findInRow(row, computeCostRatio)(raw)
    const find = (pick: (pair: Pair) => number): number => findInRow(row, pick)(raw)!.value
    return ratio === undefined ? [] : [[
      jobRows[row].label,
      whole(find(({ own }) => own.micros)),
      whole(find(({ rival }) => rival.micros)),
      `${ratio.value.toFixed(2)} (${ratio.detail})`,
      whole(find(({ own }) => own.perSecond)),
      whole(find(({ rival }) => rival.perSecond)),
      find(({ own }) => own.entries).toFixed(2),
      [0, 1, 2].map((i) => whole(find(({ own }) => 100 * own.shares[i]!))).join(", ")
    ]]
  })
})

/** Rounds up to 0 only warm the processes up. */
const play = async (row: RowName, own: Replicas, rival: Replicas, plan: Plan): Promise<ReadonlyArray<Pair>> => {
  const take = (side: Replicas) => loads[row](side, plan.seconds)
  const pairs: Array<Pair> = []
  const warmRounds = plan.warmUp === 0 ? 0 : row === "long" ? 5 : 2
  for (let round = 1 - warmRounds; round <= plan.rounds; round++) {
    const pair = round % 2 === 0
      ? { row, own: await take(own), rival: await take(rival) }
      : { row, rival: await take(rival), own: await take(own) }
    if (round < 1) continue
    console.error(`round ${round}, ${jobRows[row].label}: ${computeCostRatio(pair).toFixed(2)}`)
    pairs.push(pair)
  }
  return pairs
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const unknown = options.rows?.find((row) => !Object.hasOwn(jobRows, row))
  if (unknown !== undefined) throw new Error(`--rows: ${unknown} is not one of ${allRows.join(", ")}`)
  const rows = allRows.filter((row) => options.rows?.includes(row) ?? true)
  const besideRedis = hasRedis() ? rows.filter((row) => row !== "long") : []
  if (!hasRedis()) console.error("Redis is missing, and its rows are skipped: apt-get install redis-server")
  const plan = makePlan(options, { seconds: 1 })
  const waiting = options.keys?.[0] ?? (options.quick ? 3000 : 1_000_000)
  const { print, save } = reporter("jobs", jobs.title, options, "the sources")
  const raw: Array<Pair> = []
  const notes = [
    "distkv: three processes, each with an embedded node on disk",
    `other: three processes with ${bullmq} and ${ioredis}, and Redis ${readRedisVersion()} with appendfsync always`,
    `the long backlog has ${whole(waiting)} jobs (--keys), and its other side is distkv too`,
    `processor time of all processes and log entries are for one job or call; medians of ${plan.rounds} rounds`
  ]
  const conclude = () =>
    save({ notes, tables: [makeTable(raw), compareWithTargets("jobs", encryption, raw)], charts: [], raw })
  const compare = async (some: ReadonlyArray<RowName>, rival: Replicas, backlog: number): Promise<void> => {
    const own = await startEmbedded(testbed.makePath(`jobs-${backlog}`))
    try {
      await Promise.all([own.ask("countEntries"), rival.ask("countEntries")])
      const began = performance.now()
      await own.ask("fillLong", Math.ceil(backlog / 3))
      if (backlog > 0) notes.push(`adding the long backlog took ${whole((performance.now() - began) / 1000)} s`)
      for (const row of some) {
        raw.push(...await play(row, own, rival, plan))
        conclude()
      }
    } finally {
      await Promise.all([own.stop(), rival.stop()])
    }
  }
  if (besideRedis.length > 0) await compare(besideRedis, await startWithRedis(testbed.makePath("bullmq")), 0)
  if (rows.includes("long")) await compare(["long"], await startEmbedded(testbed.makePath("jobs-short")), waiting)
  print(conclude())
}

export const jobs: Section = {
  name: "jobs",
  title: "Jobs, counters and caches",
  about: "queues, counters and a cache beside BullMQ and Redis, and a backlog of a million jobs",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

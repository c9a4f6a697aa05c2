/** What three replicas cost at the loads of ordinary services, where little is batched. */
import { end, needTool } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { resolve } from "node:path"
import { setTimeout } from "node:timers/promises"
import { countBookedBytes, startCountingPackets } from "../clusters/Usage.ts"
import { install, ioredis, packOwn, packRelease } from "../footprint/Installs.ts"
import { hasRedis, readRedisVersion } from "../footprint/Redis.ts"
import { sum } from "../jobs/Loads.ts"
import {
  allSides,
  type Costs,
  findCostRatio,
  type OrdinaryRow,
  ordinaryRows,
  type SideName
} from "../jobs/OrdinaryFigures.ts"
import { concurrency, ordinaryLoads } from "../jobs/OrdinaryLoads.ts"
import { bullmq, type Replicas, startEmbedded, startReplicas, startWithRedis } from "../jobs/Replicas.ts"
import { type Options, select } from "../Options.ts"
import { startNodes } from "../redis/Nodes.ts"
import { reporter, type Table } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, type Plan, type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

const lastRelease = "0.4.0"

const startInstalled = async (folder: string, file: string, thread = true): Promise<Replicas> => {
  await install(folder, resolve(file))
  return await startEmbedded(folder, folder, undefined, thread)
}

const starts: Readonly<Record<SideName, (folder: string, options: Options) => Promise<Replicas>>> = {
  distkv: async (folder, { packed }) => startInstalled(folder, packed ?? (await packOwn()).distkv),
  threadless: async (folder, { packed }) => startInstalled(folder, packed ?? (await packOwn()).distkv, false),
  release: async (folder, { against = lastRelease }) =>
    startInstalled(
      folder,
      against.endsWith(".tgz") ? against : (await packRelease(`${folder}-packed`, against)).distkv
    ),
  protocol: async (project) => {
    await install(project, bullmq, ioredis)
    const nodes = await startNodes(project)
    const servers = nodes.map(({ child, pid }) => ({ pid, stop: () => end(child) }))
    return startReplicas(nodes.map(({ port }) => ({ redisPort: port, project })), servers)
  },
  redis: startWithRedis
}

const play = async (row: OrdinaryRow, sides: ReadonlyMap<SideName, Replicas>, plan: Plan): Promise<Array<Costs>> => {
  const [{ after, before, run }, { label, rate, warm }] = [ordinaryLoads[row], ordinaryRows[row]]
  for (const replicas of sides.values()) {
    if (before !== undefined) await replicas.ask(before, concurrency)
    if (plan.warmUp > 0) await run(replicas, Math.ceil(warm / 3 * plan.warmUp / 5), 0)
    await replicas.takeLatency()
  }
  // The compiler and the checkpoints are still busy with the warm-up.
  await setTimeout(plan.warmUp * (row === "idle" ? 2000 : 400))
  const players = [...sides].map(([side, replicas]) => ({
    side,
    replicas,
    booked: countBookedBytes(replicas.pids),
    turns: [] as Array<{ readonly units: number; readonly micros: number; readonly packets: number }>
  }))
  for (let round = 1; round <= plan.rounds; round++) {
    console.error(`round ${round}, ${label}`)
    for (const { replicas, turns } of round % 2 === 0 ? players : players.toReversed()) {
      const { pids, readMicros } = replicas
      const [countPackets, micros] = [startCountingPackets(pids), readMicros()]
      const units = await run(replicas, Math.ceil(rate * plan.seconds / 3), 1000 * plan.seconds)
      turns.push({ units, micros: (readMicros() - micros) / units, packets: countPackets() / units })
    }
  }
  return await Promise.all(players.map(async ({ booked, replicas, side, turns }) => {
    // The pauses between the turns count too, since a checkpoint may follow its writes by seconds.
    const units = sum(turns.map((turn) => turn.units)) * (row === "idle" ? players.length : 1)
    const diskBytes = (countBookedBytes(replicas.pids) - booked) / units
    if (after !== undefined) await replicas.ask(after)
    const [micros, packets] = [turns.map((turn) => turn.micros), turns.map((turn) => turn.packets)]
    return { row, side, micros, packets, diskBytes, latency: await replicas.takeLatency() }
  }))
}

const makeTable = (raw: ReadonlyArray<Costs>): Table => ({
  title: ordinary.title,
  heads: ["load", "side", "CPU, µs", "times Redis", "times the release", "p50, ms", "p99, ms", "packets", "disk, KB"],
  rows: raw.map(({ diskBytes, latency, micros, packets, row, side }, i) => [
    raw[i - 1]?.row === row ? "" : ordinaryRows[row].label,
    side,
    whole(median(micros)),
    ...(["redis", "release"] as const).map((rival) => {
      const ratio = side === rival || side === "redis" ? undefined : findCostRatio(row, side, rival)(raw)
      return ratio === undefined ? "" : `${ratio.value.toFixed(2)} (${ratio.detail})`
    }),
    latency?.p50.toFixed(2) ?? "",
    latency?.p99.toFixed(2) ?? "",
    median(packets).toFixed(1),
    (diskBytes / 1000).toFixed(1)
  ])
})

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const rows = select("--rows", Object.keys(ordinaryRows) as Array<OrdinaryRow>, options.rows)
  const names = select("--only", allSides, options.only)
    .filter((side) => hasRedis() || (side !== "redis" && side !== "protocol"))
  if (!hasRedis()) console.error("Redis is missing, and its sides are skipped: apt-get install redis-server")
  needTool("ss", "apt-get install iproute2")
  const plan = makePlan(options, { rounds: 3, seconds: 3 })
  const { print, save } = reporter("ordinary", ordinary.title, options)
  const notes = [
    "distkv: three processes with the installed package, each with an embedded node on a thread",
    "threadless: the same without `thread: true`",
    `release: like distkv, with ${(options.against ?? lastRelease).split("/").at(-1)}`,
    `redis: three processes with ${bullmq} and ${ioredis}, and Redis ${readRedisVersion()} with appendfsync always`,
    "protocol: the same three processes, each with its own `distkv start --redis`",
    `amounts are those of all processes for one call, job or idle second; ${plan.rounds} rounds of ${plan.seconds} s`,
    "sides without `exact: false` count exactly in that row, and Redis has no stale gets, so it makes usual ones"
  ]
  const raw: Array<Costs> = []
  const conclude = () =>
    save({ notes, tables: [makeTable(raw), compareWithTargets("ordinary", encryption, raw)], charts: [], raw })
  const sides = new Map<SideName, Replicas>()
  try {
    for (const side of names) {
      const replicas = await starts[side](testbed.makePath(`ordinary-${side}`), options)
      sides.set(side, replicas)
      await replicas.ask("awaitVoters", 3)
    }
    for (const row of rows) {
      raw.push(...await play(row, sides, plan))
      conclude()
    }
  } finally {
    await Promise.all([...sides.values()].map(({ stop }) => stop()))
  }
  print(conclude())
}

export const ordinary: Section = {
  name: "ordinary",
  title: "Ordinary loads",
  about: `idling, and 30 to 200 calls a second, embedded and by Redis' protocol, beside Redis and ${lastRelease}`,
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

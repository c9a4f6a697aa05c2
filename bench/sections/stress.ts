/** Tail latency at a fixed rate of calls, while nodes do other work, phase by phase. */
import { maximum, minimum } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { readMetrics } from "../clusters/Metrics.ts"
import { httpContender, type Servers, servers } from "../clusters/Servers.ts"
import { type Latency, writesBy } from "../Contender.ts"
import { openLoad } from "../load/OpenLoad.ts"
import type { OpenLoop, Part } from "../load/OpenLoop.ts"
import { mergeHistograms, summarizeLatency } from "../load/Percentiles.ts"
import type { Options } from "../Options.ts"
import { type Findings, reporter } from "../report/Report.ts"
import { median, millis, whole } from "../report/Summary.ts"
import { makePlan, type Plan, type Testbed, warmUp, withStableLeader, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"
import { alone, catchUp, install, minMissedBytes, type Phase, snapshots } from "./Phases.ts"

const rarely = { DISTKV_CHECKPOINT_INTERVAL: "1m", DISTKV_CHECKPOINT_BYTES: "1GiB" }

/** The result of one part of a phase in one round. */
interface Row extends Omit<Part, "latencies"> {
  readonly name: string
  readonly round: number
  /** Calls due per second. */
  readonly due: number
  readonly latency: Latency
  /** The delay of the leader's event loop in milliseconds: the 99th percentile, and the highest quantile. */
  readonly loopP99: number
  readonly longestPause: number
  /** Completed during the part, on all running nodes. */
  readonly checkpoints: number
}

/** Samples the nodes' metrics. The delays are those since the previous sample. */
const sample = async (cluster: Servers) => {
  const all = await Promise.all(cluster.addresses("all").map((address) => readMetrics(address).catch(() => undefined)))
  const delays = [...all[0] ?? []].filter(([name]) => name.startsWith("event_loop_delay_seconds"))
    .map(([name, seconds]) => [name, 1000 * seconds] as const)
  return {
    loopP99: delays.find(([name]) => name.includes(`"0.99"`))?.[1] ?? Number.NaN,
    longestPause: maximum(delays.map(([, ms]) => ms)),
    checkpoints: all.map((one) => one?.get("storage_checkpoints_total"))
  }
}

/** A load on the cluster's leader. */
const due = (cluster: Servers, perSecond: number, keys: number): OpenLoop => ({
  address: cluster.addresses("leader")[0] ?? "",
  connections: 256,
  perSecond,
  keys,
  valueBytes: 256
})

/** The peak: writes per second when more are due than can be served. */
const measurePeak = async (cluster: Servers, keys: number, ms: number): Promise<number> => {
  const load = openLoad(due(cluster, 200_000, keys))
  await sleep(ms)
  const [part] = await load.end()
  return part === undefined ? Number.NaN : part.operations / part.seconds
}

/** Runs one phase under load, and returns a row for each of its parts. */
const measurePhase = async (
  cluster: Servers,
  { during, parts, prepare }: Phase,
  plan: OpenLoop,
  ms: number
): Promise<ReadonlyArray<Omit<Row, "name" | "round">>> => {
  await prepare?.(cluster)
  let before = await sample(cluster)
  const samples: Array<Pick<Row, "loopP99" | "longestPause" | "checkpoints">> = []
  const sampleAgain = async () => {
    const now = await sample(cluster)
    const made = now.checkpoints.map((count, i) => Math.max(0, (count ?? 0) - (before.checkpoints[i] ?? count ?? 0)))
    samples.push({ ...now, checkpoints: made.reduce((sum, count) => sum + count, 0) })
    before = now
  }
  const load = openLoad(plan)
  await during(cluster, ms, async () => {
    load.next()
    await sampleAgain()
  })
  const done = await load.end()
  await sampleAgain()
  return parts.flatMap((_, i) => {
    const [part, seen] = [done[i], samples[i]]
    if (part === undefined || seen === undefined) return []
    const { latencies, ...counts } = part
    return [{ due: plan.perSecond, ...counts, latency: summarizeLatency(mergeHistograms([latencies])), ...seen }]
  })
}

const heads = [
  "activity",
  "calls due/s",
  "calls/s",
  "seconds",
  "p50 ms",
  "p99",
  "min–max",
  "p99.9",
  "longest",
  "event loop p99 ms",
  "longest pause",
  "checkpoints",
  "errors"
]

const formatRow = (rows: ReadonlyArray<Row>) => {
  const of = (pick: (row: Row) => number) => median(rows.map(pick))
  const p99 = rows.map(({ latency }) => latency.p99)
  const failed = rows.reduce((sum, { errors }) => sum + errors, 0)
  const unsent = rows.reduce((sum, { unsent }) => sum + unsent, 0)
  return [
    rows[0]?.name ?? "",
    whole(of(({ due }) => due)),
    whole(of(({ operations, seconds }) => operations / seconds)),
    of(({ seconds }) => seconds).toFixed(1),
    millis(of(({ latency }) => latency.p50)),
    millis(of(({ latency }) => latency.p99)),
    `${millis(minimum(p99))}–${millis(maximum(p99))}`,
    millis(of(({ latency }) => latency.p999)),
    millis(maximum(rows.map(({ latency }) => latency.max))),
    millis(of(({ loopP99 }) => loopP99)),
    millis(maximum(rows.map(({ longestPause }) => longestPause))),
    whole(of(({ checkpoints }) => checkpoints)),
    failed + unsent === 0 ? "" : `${failed} failed, ${unsent} unsent`
  ]
}

const makeFindings = (rows: ReadonlyArray<Row>, keys: number, stateBytes: number, { rounds }: Plan): Findings => ({
  notes: [
    `three servers with ${
      whole(keys)
    } keys of 256 bytes; 256 connections to the leader; the peak is measured again in ` +
    "each round by the same generator",
    "calls are due at a fixed rate; latency counts from when a call was due, and includes up to 1 ms of the " +
    "generator; calls that timed out or were never sent count with the time that they waited",
    `${rounds} ${rounds === 1 ? "round" : "rounds"}: medians, but maxima for the longest times; ` +
    "checkpoints are counted per part, over all running nodes",
    "the nodes that make checkpoints once a minute are a separate cluster",
    `the installed state is ${
      whole(stateBytes / 2 ** 20)
    } MiB in values of 256 KiB beside the keys; the event loop is ` +
    "the leader's, its longest pause is the highest quantile that its metrics give"
  ],
  tables: [{
    title: "Writes at a fraction of the peak",
    heads,
    rows: [...Map.groupBy(rows, ({ name }) => name).values()].map(formatRow)
  }],
  charts: [],
  raw: rows
})

/** The fraction of the peak in a quick run. It is low, so that the other work ends soon. */
const quickFraction = 0.2

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const plan = makePlan(options, { seconds: 8 })
  const ms = plan.seconds * 1000
  const keys = options.keys?.[0] ?? (options.quick ? 20_000 : 300_000)
  const stateBytes = options.mib === undefined
    ? (options.quick ? minMissedBytes : 256 * 2 ** 20)
    : options.mib * 2 ** 20
  if (stateBytes < minMissedBytes) throw new Error(`stress: --mib must be at least ${minMissedBytes / 2 ** 20}`)
  needWrk("stress")
  const { print, save } = reporter("stress", stress.title, options)
  const usual = servers(testbed.makePath("http"))
  const rare = servers(testbed.makePath("rare"), {
    name: "checkpoints once a minute",
    env: rarely
  })
  const level = { ...writesBy(64), keys }
  const rows: Array<Row> = []
  const wake = async (cluster: Servers, warmSeconds = Math.min(1, plan.warmUp)) => {
    await testbed.wake([cluster])
    await warmUp(httpContender(cluster, "leader"), level, warmSeconds)
    await cluster.ready()
  }
  const peakNow = async () => {
    await wake(usual)
    return measurePeak(usual, keys, Math.max(2000, ms / 3))
  }
  const take = async (cluster: Servers, phase: Phase, part: number, peak: number, round: number) => {
    await wake(cluster)
    const perSecond = Math.max(1, Math.round(part * peak))
    const taken = await withStableLeader(
      [cluster],
      () => measurePhase(cluster, phase, due(cluster, perSecond, keys), ms)
    )
    for (const [i, row] of taken?.entries() ?? []) {
      const checkpoints = cluster === rare ? "no checkpoints" : phase === alone ? "checkpoints each second" : ""
      const name = `${part * 100} %: ${phase.parts[i]}${checkpoints === "" ? "" : ` (${checkpoints})`}`
      rows.push({ name, round, ...row })
      console.error(`round ${round}: ${formatRow(rows.slice(-1)).join("  ")}`)
    }
    save(makeFindings(rows, keys, stateBytes, plan))
  }
  for (const cluster of [rare, usual]) {
    await testbed.start([cluster])
    await testbed.wake([cluster]) // in a quick run, another section may have paused it
    await cluster.fill(keys, 256)
    await wake(cluster, plan.warmUp)
  }
  for (let round = 1; round <= plan.rounds; round++) {
    const peak = await peakNow()
    for (const part of options.quick ? [quickFraction] : [0.5, 0.8]) {
      for (const phase of [alone, snapshots, catchUp]) {
        await take(usual, phase, part, peak, round)
        if (phase === alone) await take(rare, phase, part, peak, round)
      }
    }
  }
  await testbed.stop(rare)
  const installing = install(keys, stateBytes) // last, since it makes the state so much larger
  const installFraction = options.quick ? quickFraction : 0.5
  for (let round = 1; round <= plan.rounds; round++) {
    await take(usual, installing, installFraction, await peakNow(), round)
  }
  print(save(makeFindings(rows, keys, stateBytes, plan)))
}

export const stress: Section = {
  name: "stress",
  title: "Latency under stress",
  about: "latency of writes during checkpoints, snapshots, and a follower's catch-up or snapshot installation",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

/**
 * The cost of idle watchers for writes. Two clusters take turns every 100 ms, one of them with the watchers. Processes
 * of the same program differ by a few percent, so the watchers move to the other cluster in the middle of each round.
 */
import { encryption } from "@distkv/transport-ssh"
import { type Servers, servers } from "../clusters/Servers.ts"
import { clusterCpuMicros } from "../clusters/Usage.ts"
import { writesBy } from "../Contender.ts"
import { type Arrangement, makeArrangements } from "../load/IdleArrangements.ts"
import { interleaved, type Load } from "../load/Interleaved.ts"
import { Watchers } from "../load/Watchers.ts"
import { wrk } from "../load/Wrk.ts"
import type { Options } from "../Options.ts"
import { computeInterval } from "../report/Interval.ts"
import { reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, type Plan, type Testbed, withStableLeader, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

const level = writesBy(64)

/** One side's writes per second, and the processor time of all its nodes per write, in microseconds. */
interface Cost {
  readonly perSecond: number
  readonly micros: number
}

interface Costs {
  readonly watched: Cost
  readonly plain: Cost
}

export interface IdleRound extends Costs {
  readonly arrangement: string
}

const loadAt = (cluster: Servers): Load => (ms, started) =>
  wrk(cluster.addresses("leader"), "distkv", level, ms, undefined, started)

const measureCosts = async (watched: Servers, plain: Servers, seconds: number): Promise<Costs> => {
  const began = [clusterCpuMicros(watched), clusterCpuMicros(plain)]
  const results = await interleaved([loadAt(watched), loadAt(plain)], seconds * 1000)
  const computeCost = (cluster: Servers, side: number): Cost => {
    const { errors, operations, seconds: took } = results[side]!
    if (errors > 0) throw new Error(`idle: ${errors} writes failed`)
    return { perSecond: operations / took, micros: (clusterCpuMicros(cluster) - began[side]!) / operations }
  }
  return { watched: computeCost(watched, 0), plain: computeCost(plain, 1) }
}

/** The geometric mean, in which a factor between the two clusters cancels out. */
const geometricMean = (a: Cost, b: Cost): Cost => ({
  perSecond: Math.sqrt(a.perSecond * b.perSecond),
  micros: Math.sqrt(a.micros * b.micros)
})

/** Opens the connections, measures, and closes them. */
const measureHalfRound = async (
  watched: Servers,
  plain: Servers,
  how: Arrangement,
  plan: Plan
): Promise<Costs | undefined> => {
  const watchers = new Watchers(how.watchable(watched))
  try {
    await watchers.hold(how.connections)
    // Lets the nodes finish the work of opening and closing connections.
    if (plan.warmUp > 0) await measureCosts(watched, plain, plan.warmUp / 2)
    const costs = await withStableLeader([watched, plain], () => measureCosts(watched, plain, plan.seconds))
    if (watchers.lost !== null) throw new Error(watchers.lost)
    return costs
  } finally {
    watchers.close()
  }
}

const measureRounds = async (
  a: Servers,
  b: Servers,
  how: Arrangement,
  plan: Plan
): Promise<ReadonlyArray<IdleRound>> => {
  const rounds: Array<IdleRound> = []
  for (let round = 0; round < plan.rounds; round++) {
    const [first, second] = [await measureHalfRound(a, b, how, plan), await measureHalfRound(b, a, how, plan)]
    if (first === undefined || second === undefined) continue
    const [watched, plain] = [geometricMean(first.watched, second.watched), geometricMean(first.plain, second.plain)]
    rounds.push({ arrangement: how.name, watched, plain })
    console.error(
      `${how.name}, round ${round + 1}: ${(watched.micros / plain.micros).toFixed(3)} of the processor time`
    )
  }
  return rounds
}

const formatRows = (name: string, rounds: ReadonlyArray<IdleRound>): ReadonlyArray<ReadonlyArray<string>> =>
  ([["writes/s", "perSecond"], ["µs of all nodes for a write", "micros"]] as const).map(([title, figure]) => {
    const ratios = rounds.map(({ plain, watched }) => watched[figure] / plain[figure])
    const { high, low, mean } = computeInterval(ratios)
    return [
      `${name}: ${title}`,
      whole(median(rounds.map(({ plain }) => plain[figure]))),
      whole(median(rounds.map(({ watched }) => watched[figure]))),
      mean.toFixed(3),
      Number.isNaN(low) ? "" : `${low.toFixed(3)} to ${high.toFixed(3)}`,
      ratios.map((ratio) => ratio.toFixed(2)).join(" ")
    ]
  })

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  needWrk("idle")
  const plan = makePlan(options, { rounds: 8, seconds: 8 })
  const { print, save } = reporter("idle", idle.title, options)
  const count = options.quick ? 600 : 10_000
  const flags = { startFlags: ["--http-idle-timeout", "1h"] }
  const clusters = [servers(testbed.makePath("http"), flags), servers(testbed.makePath("second"), flags)] as const
  await testbed.start(clusters)
  await testbed.wake(clusters)
  if (plan.warmUp > 0) await measureCosts(...clusters, 4 * plan.warmUp)
  const rounds: Array<IdleRound> = []
  for (const arrangement of makeArrangements(count)) {
    for (const round of await measureRounds(...clusters, arrangement, plan)) rounds.push(round)
  }
  print(save({
    notes: [
      `64 clients write at the leader; ${whole(count)} watchers of other keys and prefixes are spread over three nodes`,
      `${plan.rounds} rounds of twice ${plan.seconds} s for each side, in turns of 100 ms`
    ],
    tables: [
      {
        title: idle.title,
        heads: ["", "without watchers", "with them", "ratio", "95 % interval", "each round"],
        rows: [...Map.groupBy(rounds, ({ arrangement }) => arrangement)].flatMap(([name, own]) => formatRows(name, own))
      },
      compareWithTargets("idle", encryption, { rounds })
    ],
    charts: [],
    raw: { rounds }
  }))
}

export const idle: Section = {
  name: "idle",
  title: "Idle watchers",
  about: "writes beside 10,000 idle watchers, and without them",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

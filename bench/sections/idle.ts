/**
 * What idle watchers cost a write. Two clusters take turns every 100 ms, one of them with the watchers. Processes of
 * the same program differ by a few percent, so in the middle of each round the watchers move to the other cluster.
 */
import { encryption } from "@distkv/transport-ssh"
import { usedBy } from "../clusters/Processes.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { writesBy } from "../Contender.ts"
import { type Arrangement, arrangementsOf } from "../load/IdleArrangements.ts"
import { interleaved, type Load } from "../load/Interleaved.ts"
import { Watchers } from "../load/Watchers.ts"
import { wrk } from "../load/Wrk.ts"
import type { Options } from "../Options.ts"
import { intervalOf } from "../report/Interval.ts"
import { reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { reachedIn } from "../report/Targets.ts"
import { atSite, type Plan, planOf, type Site, steadily } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

const level = writesBy(64)

/** The writes a second of one side, and the microseconds of all its nodes for each. */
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

const costsOf = async (watched: Servers, plain: Servers, seconds: number): Promise<Costs> => {
  const began = [usedBy(watched), usedBy(plain)]
  const results = await interleaved([loadAt(watched), loadAt(plain)], seconds * 1000)
  const costOf = (cluster: Servers, side: number): Cost => {
    const { errors, operations, seconds: took } = results[side]!
    if (errors > 0) throw new Error(`idle: ${errors} writes failed`)
    return { perSecond: operations / took, micros: (usedBy(cluster) - began[side]!) / operations }
  }
  return { watched: costOf(watched, 0), plain: costOf(plain, 1) }
}

/** The geometric mean, in which a factor between the two clusters cancels out. */
const meanOf = (a: Cost, b: Cost): Cost => ({
  perSecond: Math.sqrt(a.perSecond * b.perSecond),
  micros: Math.sqrt(a.micros * b.micros)
})

/** Opens the connections, measures, and closes them. */
const halfOf = async (watched: Servers, plain: Servers, how: Arrangement, plan: Plan): Promise<Costs | undefined> => {
  const watchers = new Watchers(how.watchable(watched))
  try {
    await watchers.hold(how.connections)
    // Opening and closing connections is work too, which must be over.
    if (plan.warmUp > 0) await costsOf(watched, plain, plan.warmUp / 2)
    const costs = await steadily([watched, plain], () => costsOf(watched, plain, plan.seconds))
    if (watchers.lost !== null) throw new Error(watchers.lost)
    return costs
  } finally {
    watchers.close()
  }
}

const roundsOf = async (a: Servers, b: Servers, how: Arrangement, plan: Plan): Promise<ReadonlyArray<IdleRound>> => {
  const rounds: Array<IdleRound> = []
  for (let round = 0; round < plan.rounds; round++) {
    const [first, second] = [await halfOf(a, b, how, plan), await halfOf(b, a, how, plan)]
    if (first === undefined || second === undefined) continue
    const [watched, plain] = [meanOf(first.watched, second.watched), meanOf(first.plain, second.plain)]
    rounds.push({ arrangement: how.name, watched, plain })
    console.error(
      `${how.name}, round ${round + 1}: ${(watched.micros / plain.micros).toFixed(3)} of the processor time`
    )
  }
  return rounds
}

const rowsOf = (name: string, rounds: ReadonlyArray<IdleRound>): ReadonlyArray<ReadonlyArray<string>> =>
  ([["writes/s", "perSecond"], ["µs of all nodes for a write", "micros"]] as const).map(([title, figure]) => {
    const ratios = rounds.map(({ plain, watched }) => watched[figure] / plain[figure])
    const { high, low, mean } = intervalOf(ratios)
    return [
      `${name}: ${title}`,
      whole(median(rounds.map(({ plain }) => plain[figure]))),
      whole(median(rounds.map(({ watched }) => watched[figure]))),
      mean.toFixed(3),
      Number.isNaN(low) ? "" : `${low.toFixed(3)} to ${high.toFixed(3)}`,
      ratios.map((ratio) => ratio.toFixed(2)).join(" ")
    ]
  })

const measure = async (site: Site, options: Options): Promise<void> => {
  needWrk("idle")
  const plan = planOf(options, { rounds: 8, seconds: 8 })
  const { print, save } = reporter("idle", idle.title, options)
  const count = options.quick ? 600 : 10_000
  const flags = { startFlags: ["--http-idle-timeout", "1h"] }
  const clusters = [servers(site.folderOf("http"), flags), servers(site.folderOf("second"), flags)] as const
  await site.start(clusters)
  await site.wake(clusters)
  if (plan.warmUp > 0) await costsOf(...clusters, 4 * plan.warmUp)
  const rounds: Array<IdleRound> = []
  for (const arrangement of arrangementsOf(count)) rounds.push(...await roundsOf(...clusters, arrangement, plan))
  print(save({
    notes: [
      `64 clients write at the leader; ${whole(count)} watchers of other keys and prefixes are spread over three nodes`,
      `${plan.rounds} rounds of twice ${plan.seconds} s for each side, in turns of 100 ms`
    ],
    tables: [
      {
        title: idle.title,
        heads: ["", "without watchers", "with them", "ratio", "95 % interval", "each round"],
        rows: [...Map.groupBy(rounds, ({ arrangement }) => arrangement)].flatMap(([name, own]) => rowsOf(name, own))
      },
      reachedIn("idle", encryption, { rounds })
    ],
    charts: [],
    raw: { rounds }
  }))
}

export const idle: Section = {
  name: "idle",
  title: "Idle watchers",
  about: "writes beside 10,000 idle watchers, and without them",
  run: (options) => atSite(options, (site) => measure(site, options))
}

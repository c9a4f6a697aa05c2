/**
 * What idle watchers cost a write. Two clusters take turns every 100 ms, one of them with the watchers. Processes of
 * the same program differ by a few percent, so the watchers then move to the other cluster. Each round combines a
 * measurement before that move with one after it.
 */
import { encryption } from "@distkv/transport-ssh"
import { usedBy } from "../clusters/Processes.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { writesBy } from "../Contender.ts"
import { keyOf } from "../load/Callers.ts"
import { interleaved, type Load } from "../load/Interleaved.ts"
import { type Watchable, watchableOf, Watchers } from "../load/Watchers.ts"
import { wrk } from "../load/Wrk.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { reachedIn } from "../report/Targets.ts"
import { atSite, type Plan, planOf, type Site, steadily } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

const level = writesBy(64)
const nobody: ReadonlyArray<string> = []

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

/** How the watchers are connected. */
interface Arrangement {
  readonly name: string
  /** What `Watchers` gets as keys: one for each connection. */
  readonly connections: ReadonlyArray<string>
  readonly watchable: (cluster: Servers) => Watchable
}

/**
 * Keys and prefixes in turns. They lie among the keys that are written and are as long, so that no comparison with the
 * first or last of them settles a search.
 */
const rangeOf = (i: number): Record<string, string> => ({
  [i % 2 === 0 ? "key" : "prefix"]: keyOf(i).slice(0, -1) + "abcdefghij"[i % 10]!
})

const arrangementsOf = (count: number): ReadonlyArray<Arrangement> => {
  const ranges = Array.from({ length: count }, (_, i) => rangeOf(i))
  const shares = [0, 1, 2].map((node) => ranges.filter((_, i) => i % 3 === node))
  const many: Watchable["request"] = (host, node) => {
    const body = JSON.stringify({ watches: shares[Number(node)]!.map((range, id) => ({ id: String(id), ...range })) })
    return `POST /v1/watch HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\n` +
      `Content-Length: ${body.length}\r\n\r\n${body}`
  }
  const one: Watchable["request"] = (host, query) => `GET /v1/watch?${query} HTTP/1.1\r\nHost: ${host}\r\n\r\n`
  const begun = `"type":"started","id":"${shares[2]!.length - 1}"`
  return [
    {
      name: "one stream a node",
      connections: ["0", "1", "2"],
      watchable: (cluster) => ({ ...watchableOf(cluster), request: many, begun })
    },
    {
      name: "a connection each",
      connections: ranges.map((range) => new URLSearchParams(range).toString()),
      watchable: (cluster) => ({ ...watchableOf(cluster), request: one })
    },
    // Neither side has watchers, so this shows the noise of the measurement.
    { name: "control without watchers", connections: nobody, watchable: watchableOf }
  ]
}

const roundsOf = async (
  clusters: readonly [Servers, Servers],
  { connections, name, watchable }: Arrangement,
  plan: Plan
): Promise<ReadonlyArray<IdleRound>> => {
  const watchers = clusters.map((cluster) => new Watchers(watchable(cluster)))
  const withWatchersAt = async (side: 0 | 1) => {
    await Promise.all(watchers.map((held, i) => held.hold(i === side ? connections : nobody)))
    const [watched, plain] = side === 0 ? clusters : [clusters[1], clusters[0]]
    // Both heaps have just changed in size, and need full collections to settle.
    if (plan.warmUp > 0) await costsOf(watched, plain, 3 * plan.warmUp)
    const all: Array<Costs | undefined> = []
    while (all.length < plan.rounds) all.push(await steadily(clusters, () => costsOf(watched, plain, plan.seconds)))
    return all
  }
  try {
    const [first, second] = [await withWatchersAt(0), await withWatchersAt(1)]
    return first.flatMap((a, round) => {
      const b = second[round]
      return a === undefined || b === undefined
        ? []
        : [{ arrangement: name, watched: meanOf(a.watched, b.watched), plain: meanOf(a.plain, b.plain) }]
    })
  } finally {
    for (const held of watchers) held.close()
  }
}

const rowsOf = (name: string, rounds: ReadonlyArray<IdleRound>): ReadonlyArray<ReadonlyArray<string>> =>
  ([["writes/s", "perSecond"], ["µs of all nodes for a write", "micros"]] as const).map(([title, figure]) => {
    const ratios = rounds.map(({ plain, watched }) => watched[figure] / plain[figure])
    return [
      `${name}: ${title}`,
      whole(median(rounds.map(({ plain }) => plain[figure]))),
      whole(median(rounds.map(({ watched }) => watched[figure]))),
      median(ratios).toFixed(2),
      ratios.map((ratio) => ratio.toFixed(2)).join(" ")
    ]
  })

const measure = async (site: Site, options: Options): Promise<void> => {
  needWrk("idle")
  const plan = planOf(options, { rounds: 9, seconds: 8 })
  const { print, save } = reporter("idle", idle.title, options)
  const count = options.quick ? 600 : 10_000
  const clusters = [servers(site.folderOf("http")), servers(site.folderOf("second"))] as const
  await site.start(clusters)
  await site.wake(clusters)
  const rounds: Array<IdleRound> = []
  for (const arrangement of arrangementsOf(count)) rounds.push(...await roundsOf(clusters, arrangement, plan))
  print(save({
    notes: [
      `64 clients write at the leader; ${whole(count)} watchers of other keys and prefixes are spread over three nodes`,
      `${plan.rounds} rounds of twice ${plan.seconds} s for each side, in turns of 100 ms`
    ],
    tables: [
      {
        title: idle.title,
        heads: ["", "without watchers", "with them", "ratio", "each round"],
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

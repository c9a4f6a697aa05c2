/**
 * Whether writes and reads cost this checkout more processor time than they cost an earlier commit.
 *
 * Calls per second say little on a machine that others use too, and even the processor time of a call changes within
 * seconds. So both sides take turns every tenth of a second, and each pair of measurements gives one ratio. The verdict
 * is about the median of the ratios, and how sure it is comes from the ratios themselves.
 */
import { encryption } from "@distkv/transport-ssh"
import { setPriority } from "node:os"
import { fileURLToPath } from "node:url"
import { fromSources } from "../clusters/Bundle.ts"
import { checkOut, ownPrograms, type Programs } from "../clusters/Checkout.ts"
import { usedBy } from "../clusters/Processes.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { inMemory } from "../clusters/Services.ts"
import { type Cluster, type Level, type LoadResult, readsBy, writesBy } from "../Contender.ts"
import { interleaved, inTurns, type Load } from "../load/Interleaved.ts"
import { wrk } from "../load/Wrk.ts"
import type { Options } from "../Options.ts"
import { reporter, resultsFile, resultsFolder } from "../report/Report.ts"
import { median } from "../report/Summary.ts"
import { atSite, fillAll, type Plan, planOf, type Site, steadily } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

/** A rise of the median by more than this is a regression, if it is sure; less is not worth a word. */
const threshold = 1.03

/** By so much `--prove` slows a side down. */
const slowedBy = 0.1

/** Processes are started anew after so many pairs, because V8 optimizes the same program differently in each. */
const pairsPerStart = 6

const burner = fileURLToPath(new URL("../clusters/burner.mjs", import.meta.url))

/** Ahead of the machine's other work, where that is allowed: what waits for a processor commits in smaller batches. */
const preferred = -15

const goAhead = () => {
  try {
    setPriority(preferred)
    return true
  } catch {
    return false
  }
}

/** Microseconds of all processes of each side, for one call. */
interface Pair {
  readonly before: number
  readonly now: number
}

interface Verdict {
  readonly name: string
  readonly pairs: ReadonlyArray<Pair>
  readonly ratio: number
  /** Between these the true median lies, with a probability of about 95 %. */
  readonly low: number
  readonly high: number
  readonly worse: boolean
}

/**
 * The interval comes from the order of the ratios alone (as in a sign test): between the k-th least and the k-th most,
 * where fewer than k of n fair coins fall on one side in about one of forty cases.
 */
const verdictOf = (name: string, pairs: ReadonlyArray<Pair>): Verdict => {
  const ratios = pairs.map(({ before, now }) => now / before).toSorted((a, b) => a - b)
  const n = ratios.length
  const k = Math.max(0, Math.floor(n / 2 - 0.98 * Math.sqrt(n)) - (n < 6 ? 1 : 0))
  const low = ratios[k] ?? Number.NaN
  const ratio = median(ratios)
  return { name, pairs, ratio, low, high: ratios[n - 1 - k] ?? Number.NaN, worse: ratio > threshold && low > 1 }
}

type Side = Programs & { readonly env?: Readonly<Record<string, string>> }
type Sides = readonly [before: Side, now: Side]

/** The clusters of both sides, and a load that gives each of them `ms`. */
interface Match {
  readonly clusters: ReadonlyArray<Cluster>
  readonly load: (level: Level, ms: number) => Promise<ReadonlyArray<LoadResult>>
}

interface Kind {
  readonly name: string
  readonly matchOf: (site: Site, sides: Sides) => Match
}

/** The core in one process, where nobody waits for a disk or another process. */
const core: Kind = {
  name: "the core in memory",
  matchOf: (_, sides) => {
    const clusters = sides.map(({ env = {}, service }) => inMemory({ program: service, env }))
    const load: Match["load"] = (level, ms) =>
      inTurns(
        clusters.flatMap((cluster) => cluster.processes().map(({ pid }) => pid)),
        Promise.all(clusters.map((cluster) => cluster.load("leader", level, 2 * ms)))
      )
    return { clusters, load }
  }
}

/** Everything that a call over HTTP passes through; from the sources, since not every commit has a bundle. */
const whole: Kind = {
  name: "servers",
  matchOf: (site, sides) => {
    const clusterOf = ({ env, server }: Side) =>
      servers(site.folderOf(crypto.randomUUID()), {
        program: server,
        nodeFlags: ["--import", burner],
        env: { ...env, ...fromSources }
      })
    const [before, now] = [clusterOf(sides[0]), clusterOf(sides[1])]
    const at = (cluster: Servers, level: Level): Load => (ms, started) =>
      wrk(cluster.addresses("leader"), "distkv", level, ms, undefined, started)
    return { clusters: [before, now], load: (level, ms) => interleaved([at(before, level), at(now, level)], ms) }
  }
}

/** Enough clients for large batches: how large they are decides more of a call's cost than any change does. */
const writes = { calls: "writes", level: writesBy(256) }
const reads = { calls: "reads", level: readsBy(256, "linearizable") }

const pairOf = async ({ clusters, load }: Match, level: Level, seconds: number): Promise<Pair> => {
  const began = clusters.map(usedBy)
  const results = await load(level, seconds * 1000)
  const microsOf = (side: number) => (usedBy(clusters[side]!) - began[side]!) / results[side]!.operations
  return { before: microsOf(0), now: microsOf(1) }
}

const compare = async (
  site: Site,
  plan: Plan,
  kind: Kind,
  { label, loads, sides }: { label: string; loads: ReadonlyArray<typeof writes>; sides: Sides }
): Promise<ReadonlyArray<Verdict>> => {
  const rows = loads.map(({ calls, level }) => ({
    name: `${kind.name}, ${calls}, ${label}`,
    level,
    pairs: Array<Pair>()
  }))
  for (let left = plan.rounds; left > 0; left -= pairsPerStart) {
    const match = kind.matchOf(site, sides)
    await fillAll(site, match.clusters, reads.level.keys, reads.level.valueBytes)
    await site.wake(match.clusters)
    for (const { level, name, pairs } of rows) {
      if (plan.warmUp > 0) await steadily(match.clusters, () => match.load(level, plan.warmUp * 1000))
      for (let i = 0; i < Math.min(left, pairsPerStart); i++) {
        const pair = await steadily(match.clusters, () => pairOf(match, level, plan.seconds))
        if (pair === undefined) continue
        pairs.push(pair)
        console.error(`${name}, pair ${pairs.length}: ${pair.before.toFixed(1)} and ${pair.now.toFixed(1)} µs`)
      }
    }
    for (const cluster of match.clusters) await site.stop(cluster)
  }
  return rows.map(({ name, pairs }) => verdictOf(name, pairs))
}

const kindsOf = (options: Options) => {
  const kinds = [core, whole].filter(({ name }) =>
    options.only === undefined || options.only.some((word) => name.includes(word))
  )
  if (kinds.includes(whole)) needWrk("check")
  return kinds
}

/** Runs the check on a pair that must not be told apart, and on one that differs by a known part. */
const prove = async (site: Site, plan: Plan, options: Options): Promise<ReadonlyArray<Verdict>> => {
  const verdicts: Array<Verdict> = []
  for (const kind of kindsOf(options)) {
    const beside = (label: string, now: Side) =>
      compare(site, plan, kind, { label, loads: [writes], sides: [ownPrograms, now] })
    const same = await beside("the same twice", ownPrograms)
    const micros = slowedBy * median(same.flatMap(({ pairs }) => pairs.map(({ before }) => before)))
    const slowed = { ...ownPrograms, env: { BENCH_BURN_MICROS: String(micros) } }
    verdicts.push(...same, ...await beside(`slower by ${100 * slowedBy} %`, slowed))
  }
  return verdicts
}

const against = async (site: Site, plan: Plan, options: Options): Promise<ReadonlyArray<Verdict>> => {
  const commit = options.against ?? "HEAD"
  const { programs, remove } = checkOut(commit)
  try {
    const verdicts: Array<Verdict> = []
    const comparison = { label: `since ${commit}`, loads: [reads, writes], sides: [programs, ownPrograms] as const }
    for (const kind of kindsOf(options)) verdicts.push(...await compare(site, plan, kind, comparison))
    return verdicts
  } finally {
    remove()
  }
}

/** Whether the check said what was known before. */
const isRight = ({ name, worse }: Verdict) => worse === name.includes("slower")

export const check: Section = {
  name: "check",
  title: "Processor time per call, before and now",
  about: "whether writes or reads cost more than at an earlier commit (--against; --prove tries the check itself)",
  run: (options) =>
    atSite(options, async (site) => {
      const plan = planOf(options, { rounds: 24, seconds: 2 })
      const ahead = goAhead()
      const { print, save } = reporter("check", check.title, {
        ...options,
        // Apart from what `--prove` leaves, which says what the check is worth on this machine.
        json: options.json ?? (options.prove ? undefined : resultsFile("check-against", encryption, resultsFolder))
      }, "the sources")
      const verdicts = options.prove ? await prove(site, plan, options) : await against(site, plan, options)
      const report = save({
        notes: [
          `pairs of ${plan.seconds} s for each side, in turns of 100 ms, with new processes after ${pairsPerStart} pairs`,
          "the core: 256 callers and three nodes in one process; servers: 256 clients of HTTP at the leader",
          `worse is a median above ${threshold} whose interval is above 1`,
          ahead ? "ahead of the machine's other processes" : "with no right to go ahead of other processes"
        ],
        tables: [{
          title: "Processor time of all nodes for a call, now / before",
          heads: ["", "pairs", "median", "95 % between", "before µs", "now µs", "verdict"],
          rows: verdicts.map(({ high, low, name, pairs, ratio, worse }) => [
            name,
            String(pairs.length),
            ratio.toFixed(3),
            `${low.toFixed(3)} and ${high.toFixed(3)}`,
            median(pairs.map(({ before }) => before)).toFixed(1),
            median(pairs.map(({ now }) => now)).toFixed(1),
            worse ? "worse" : "not worse"
          ])
        }],
        charts: [],
        raw: verdicts
      })
      print(report)
      if (options.prove && !verdicts.every(isRight)) throw new Error("the check is not to be trusted here")
      if (!options.prove && verdicts.some(({ worse }) => worse)) throw new Error("a call has become dearer")
    })
}

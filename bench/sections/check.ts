/**
 * Checks if writes and reads cost more processor time in this checkout than in an earlier commit.
 *
 * On a shared machine, throughput says little, and even the processor time per call varies within seconds. So the two
 * sides alternate every 100 ms, and each pair of measurements gives one ratio. The verdict uses the median of the
 * ratios and its confidence interval.
 */
import { Violation } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { setPriority } from "node:os"
import { fileURLToPath } from "node:url"
import { fromSources } from "../clusters/Bundle.ts"
import { installPrograms, ownPrograms, type Programs } from "../clusters/Programs.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { inMemory } from "../clusters/Services.ts"
import { clusterCpuMicros } from "../clusters/Usage.ts"
import { type Cluster, type Level, type LoadResult, readsBy, writesBy } from "../Contender.ts"
import { interleaved, inTurns, type Load } from "../load/Interleaved.ts"
import { wrk } from "../load/Wrk.ts"
import type { Options } from "../Options.ts"
import { reporter, resultsFile, resultsFolder } from "../report/Report.ts"
import { median } from "../report/Summary.ts"
import { fillAll, makePlan, type Plan, type Testbed, withStableLeader, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

/** A significant rise of the median beyond this ratio is a regression. */
const threshold = 1.03

/** `--prove` slows one side down by this fraction. */
const slowedBy = 0.1

/** Processes are restarted after this many pairs, because V8 optimizes the same program differently in each. */
const pairsPerStart = 6

const burner = fileURLToPath(new URL("../clusters/burner.mjs", import.meta.url))

/** The nice value, if it is permitted. A node that waits for a processor commits in smaller batches. */
const niceness = -15

const raisePriority = () => {
  try {
    setPriority(niceness)
    return true
  } catch {
    return false
  }
}

/** The processor time per call of each side, in microseconds, over all its processes. */
interface Pair {
  readonly before: number
  readonly now: number
}

interface Verdict {
  readonly name: string
  readonly pairs: ReadonlyArray<Pair>
  readonly ratio: number
  /** The 95 % confidence interval of the median. */
  readonly low: number
  readonly high: number
  readonly worse: boolean
}

/**
 * The interval is that of a sign test: from the k-th lowest to the k-th highest ratio, with k chosen so that n fair
 * coins show fewer than k heads in about 2.5 % of all cases.
 */
const judge = (name: string, pairs: ReadonlyArray<Pair>): Verdict => {
  if (pairs.length === 0) throw new Violation(`${name}: no pair had stable leaders and completed calls on both sides`)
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
  readonly makeMatch: (testbed: Testbed, sides: Sides) => Match
}

/** The core in one process, without waits for a disk or another process. */
const core: Kind = {
  name: "the core in memory",
  makeMatch: (_, sides) => {
    const clusters = sides.map(({ env = {}, service }) => inMemory({ program: service, env }))
    const load: Match["load"] = (level, ms) =>
      inTurns(
        clusters.flatMap((cluster) => cluster.processes().map(({ pid }) => pid)),
        Promise.all(clusters.map((cluster) => cluster.load("leader", level, 2 * ms)))
      )
    return { clusters, load }
  }
}

/** The whole path of a call over HTTP. It runs from the sources, since not every commit has a bundle. */
const whole: Kind = {
  name: "servers",
  makeMatch: (testbed, sides) => {
    const makeCluster = ({ env, server }: Side) =>
      servers(testbed.makePath(crypto.randomUUID()), {
        program: server,
        nodeFlags: ["--import", burner],
        env: { ...env, ...fromSources }
      })
    const [before, now] = [makeCluster(sides[0]), makeCluster(sides[1])]
    const at = (cluster: Servers, level: Level): Load => (ms, started) =>
      wrk(cluster.addresses("leader"), level, ms, started)
    return { clusters: [before, now], load: (level, ms) => interleaved([at(before, level), at(now, level)], ms) }
  }
}

/** Enough clients for large batches. The batch size affects a call's cost more than any change of code. */
const writes = { calls: "writes", level: writesBy(256) }
const reads = { calls: "reads", level: readsBy(256, "linearizable") }

const measurePair = async ({ clusters, load }: Match, level: Level, seconds: number): Promise<Pair> => {
  const began = clusters.map(clusterCpuMicros)
  const results = await load(level, seconds * 1000)
  const microsPerCall = (side: number) => (clusterCpuMicros(clusters[side]!) - began[side]!) / results[side]!.operations
  return { before: microsPerCall(0), now: microsPerCall(1) }
}

const compare = async (
  testbed: Testbed,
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
    const match = kind.makeMatch(testbed, sides)
    await fillAll(testbed, match.clusters, reads.level.keys, reads.level.valueBytes)
    await testbed.wake(match.clusters)
    for (const { level, name, pairs } of rows) {
      if (plan.warmUp > 0) await withStableLeader(match.clusters, () => match.load(level, plan.warmUp * 1000))
      for (let i = 0; i < Math.min(left, pairsPerStart); i++) {
        const pair = await withStableLeader(match.clusters, () => measurePair(match, level, plan.seconds))
        // A side that completed no call has an infinite cost, which says nothing.
        if (pair === undefined || !Number.isFinite(pair.before + pair.now)) continue
        pairs.push(pair)
        console.error(`${name}, pair ${pairs.length}: ${pair.before.toFixed(1)} and ${pair.now.toFixed(1)} µs`)
      }
    }
    for (const cluster of match.clusters) await testbed.stop(cluster)
  }
  return rows.map(({ name, pairs }) => judge(name, pairs))
}

const selectKinds = (options: Options) => {
  const kinds = [core, whole].filter(({ name }) =>
    options.only === undefined || options.only.some((word) => name.includes(word))
  )
  if (kinds.includes(whole)) needWrk("check")
  return kinds
}

/** Runs the check on two equal sides, and on two with a known difference. */
const prove = async (testbed: Testbed, plan: Plan, options: Options): Promise<ReadonlyArray<Verdict>> => {
  const verdicts: Array<Verdict> = []
  for (const kind of selectKinds(options)) {
    const beside = (label: string, now: Side) =>
      compare(testbed, plan, kind, { label, loads: [writes], sides: [ownPrograms, now] })
    const same = await beside("the same twice", ownPrograms)
    const micros = slowedBy * median(same.flatMap(({ pairs }) => pairs.map(({ before }) => before)))
    const slowed = { ...ownPrograms, env: { BENCH_BURN_MICROS: String(micros) } }
    verdicts.push(...same, ...await beside(`slower by ${100 * slowedBy} %`, slowed))
  }
  return verdicts
}

const against = async (testbed: Testbed, plan: Plan, options: Options): Promise<ReadonlyArray<Verdict>> => {
  const commit = options.against ?? "HEAD"
  const { programs, remove } = installPrograms(commit)
  try {
    const verdicts: Array<Verdict> = []
    const comparison = { label: `since ${commit}`, loads: [reads, writes], sides: [programs, ownPrograms] as const }
    for (const kind of selectKinds(options)) verdicts.push(...await compare(testbed, plan, kind, comparison))
    return verdicts
  } finally {
    remove()
  }
}

/** True if the verdict matches the known difference. */
const isRight = ({ name, worse }: Verdict) => worse === name.includes("slower")

export const check: Section = {
  name: "check",
  title: "Processor time per call, before and now",
  about: "processor time per call, compared with an earlier commit (--against); --prove tests the check itself",
  run: (options) =>
    withTestbed(options, async (testbed) => {
      const plan = makePlan(options, { rounds: 24, seconds: 2 })
      const hasPriority = raisePriority()
      const { print, save } = reporter("check", check.title, {
        ...options,
        // A separate file keeps the result of `--prove`, which shows how reliable the check is on this machine.
        json: options.json ?? (options.prove ? undefined : resultsFile("check-against", encryption, resultsFolder))
      }, "the sources")
      const verdicts = options.prove ? await prove(testbed, plan, options) : await against(testbed, plan, options)
      const report = save({
        notes: [
          `pairs of ${plan.seconds} s for each side, in turns of 100 ms, with new processes after ${pairsPerStart} pairs`,
          "the core: 256 callers and three nodes in one process; servers: 256 clients of HTTP at the leader",
          `worse is a median above ${threshold} whose interval is above 1`,
          hasPriority ? "with raised priority" : "without permission to raise the priority"
        ],
        tables: [{
          title: "Processor time of all nodes for a call, now / before",
          heads: ["", "pairs", "median", "95 % interval", "before µs", "now µs", "verdict"],
          rows: verdicts.map(({ high, low, name, pairs, ratio, worse }) => [
            name,
            String(pairs.length),
            ratio.toFixed(3),
            `${low.toFixed(3)} to ${high.toFixed(3)}`,
            median(pairs.map(({ before }) => before)).toFixed(1),
            median(pairs.map(({ now }) => now)).toFixed(1),
            worse ? "worse" : "not worse"
          ])
        }],
        charts: [],
        raw: verdicts
      })
      print(report)
      if (options.prove && !verdicts.every(isRight)) throw new Violation("the check is unreliable on this machine")
      if (!options.prove && verdicts.some(({ worse }) => worse)) throw new Violation("a call has become more expensive")
    })
}

/** The performance targets, and tables that compare results with them. */
import { findPauseRatio } from "../failover/Pauses.ts"
import { release } from "../footprint/Installs.ts"
import { findSampleRatio, findSize, startRatios } from "../footprint/Samples.ts"
import { findCostRatio, findIdlePackets, findSetKilobytes, ordinaryRows } from "../jobs/OrdinaryFigures.ts"
import { computeCostRatio, findInRow, findLeastShare, jobRows } from "../jobs/Turns.ts"
import { redisFigures } from "../redis/Figures.ts"
import { findLatestEvent, findListMemoryRatio } from "./EtcdFigures.ts"
import {
  cpuTime,
  findIdleMemory,
  findLatencyRatio,
  findMedian,
  findRatio,
  findRatioWithInterval,
  findStartUpTime,
  findStateFileSize,
  findWatchCost,
  type Found,
  memoryAtMillion,
  rate
} from "./Figures.ts"
import { findIndexRatio, indexRows } from "./IndexFigures.ts"
import type { Encryption, Report, Table } from "./Report.ts"
import { whole } from "./Summary.ts"

/** A value for ssh2 in JavaScript, and one for its native addon. */
interface Figures {
  readonly JavaScript: number
  readonly native: number
}

interface Target {
  readonly description: string
  /** The section that measures it. */
  readonly section: string
  readonly bound: "at least" | "at most"
  readonly figures: Figures
  /** A higher goal. */
  readonly aim?: Figures
  /** Returns undefined if `raw` does not contain the figure. */
  readonly of: (raw: unknown) => Found | undefined
}

const same = (value: number): Figures => ({ JavaScript: value, native: value })
const figures = (JavaScript: number, native: number): Figures => ({ JavaScript, native })

const atLeast = (section: string, description: string, least: Figures, of: Target["of"], aim?: Figures): Target => ({
  description,
  section,
  bound: "at least",
  figures: least,
  of,
  ...aim === undefined ? {} : { aim }
})

const atMost = (section: string, description: string, most: Figures, of: Target["of"]): Target => ({
  description,
  section,
  bound: "at most",
  figures: most,
  of
})

/** The load of the section `client`, the rival, and the least ratio. */
const clientRatios: ReadonlyArray<readonly [label: string, rival: "etcd" | "etcd3", least: number]> = [
  ["64 writing", "etcd", 3],
  ["256 writing", "etcd", 3],
  ["64 reading", "etcd", 4],
  ["256 reading", "etcd", 4],
  ["64 writing", "etcd3", 5],
  ["64 reading", "etcd3", 10],
  ["1 writing", "etcd3", 1.3],
  ["1 reading", "etcd3", 1.3],
  ["1 locking", "etcd", 1],
  ["65 locking", "etcd", 1]
]

/** The load of the section `etcd`, and the least ratio. */
const etcdRatios: ReadonlyArray<readonly [label: string, least: number]> = [
  ["64 putting", 1.2],
  ["256 putting", 1.2],
  ["64 updating", 1.2],
  ["256 updating", 1.2],
  ["64 getting", 0.8],
  ["256 getting", 0.8],
  ["pages", 1.2],
  ["1,000 seeing", 1],
  ["1,000 resuming", 1]
]

const httpRatios: ReadonlyArray<readonly [section: string, label: string, least: number]> = [
  ["peers", "1 writing", 1.3],
  ["peers", "64 writing", 2],
  ["peers", "256 writing", 2],
  ["peers", "1 reading", 1.3],
  ["peers", "64 reading", 2],
  ["peers", "256 reading", 2],
  ["values", "64 writing 4 KiB", 1.6],
  ["values", "64 writing 64 KiB", 1.2],
  ["values", "64 writing 256 KiB", 0.9]
]

/** The most that a failover may take, as a share of etcd's. */
const pauseTargets = [
  ["killed", "kill", "client", 0.15],
  ["killed", "kill", "redis", 0.2],
  ["frozen", "freeze", "client", 0.4],
  ["frozen", "freeze", "embedded", 0.4],
  ["frozen", "freeze", "http", 0.4],
  ["frozen", "freeze", "redis", 0.6]
] as const

const targets: ReadonlyArray<Target> = [
  ...httpRatios.map(([section, label, least]) =>
    atLeast(section, `HTTP, ${label} / etcd's Go client`, same(least), findRatioWithInterval(label, "http", "etcd"))
  ),
  ...["1 writing", "64 writing", "256 writing"].map((label) =>
    atMost("peers", `99th percentile of HTTP, ${label} / etcd's`, same(1), findLatencyRatio(label, "http", "etcd"))
  ),
  atLeast(
    "peers",
    "stale HTTP reads, 64 clients / bare node:http",
    same(0.85),
    findRatio("64 reading stale", "http", "node:http")
  ),
  atLeast(
    "peers",
    "embedded writes, 256 callers in three processes, per second",
    figures(20_000, 32_000),
    findMedian("256 writing", "embedded, spread", rate)
  ),
  ...[64, 256].map((callers) =>
    atLeast(
      "peers",
      `embedded writes, ${callers} callers / etcd3 client`,
      figures(4, 6),
      findRatio(`${callers} writing`, "embedded, spread", "etcd3"),
      figures(6, 8)
    )
  ),
  ...[64, 256].map((callers) =>
    atLeast(
      "peers",
      `embedded linearizable reads, ${callers} callers / etcd3 client`,
      same(10),
      findRatio(`${callers} reading`, "embedded, spread", "etcd3")
    )
  ),
  atMost(
    "peers",
    "processor time per HTTP write, 64 clients, leader, µs",
    figures(90, 75),
    findMedian("64 writing", "http", cpuTime("leader"))
  ),
  atMost(
    "peers",
    "processor time per HTTP write, 64 clients, each follower, µs",
    figures(35, 28),
    findMedian("64 writing", "http", cpuTime("follower"))
  ),
  ...clientRatios.map(([label, rival, least]) =>
    atLeast(
      "client",
      `client, ${label} / ${rival === "etcd" ? "etcd's Go client" : rival}`,
      same(least),
      findRatioWithInterval(label, "client", rival)
    )
  ),
  ...["64 writing", "64 reading"].map((label) =>
    atLeast(
      "client",
      `Promise API, ${label} / Effect API`,
      same(0.85),
      findRatioWithInterval(label, "promises", "client")
    )
  ),
  atMost("client", "processors for the idle watches of one client", same(0.05), findWatchCost),
  ...["writing", "reading"].map((description) =>
    atLeast(
      "growth",
      `64 clients ${description}, 3 million keys / 10 thousand`,
      same(description === "writing" ? 0.75 : 0.8),
      findRatio(`3,000,000 ${description}`, "http", "10,000 keys")
    )
  ),
  ...etcdRatios.map(([label, least]) =>
    atLeast("etcd", `etcd's protocol, ${label} / etcd`, same(least), findRatioWithInterval(label, "distkv", "etcd"))
  ),
  atMost("etcd", "peak memory during ten lists at once / etcd's", same(0.5), findListMemoryRatio),
  atMost("etcd", "latest event of a watch meanwhile, ms", same(250), findLatestEvent),
  // The history's 256 MiB, 16 MiB of cut events, and 48 MiB for the present entries and free pages.
  ...[1, 128].map((keys) =>
    atMost("history", `state file, MiB; keys per revision: ${keys}`, same(320), findStateFileSize(keys))
  ),
  ...Object.entries(indexRows).map(([row, { label, most }]) =>
    atMost("indexes", label, same(most), findIndexRatio(row))
  ),
  ...([["32 executing", 2], ["1 executing", 1.2], ["32 queueing", 1.5]] as const).map(([label, least]) =>
    atLeast("workflows", `${label} / PostgreSQL`, same(least), findRatioWithInterval(label, "embedded", "PostgreSQL"))
  ),
  ...["all due", "ten due"].map((due) =>
    atMost(
      "workflows",
      `time to read ten messages, ${due}, long backlog / short`,
      same(2),
      findRatioWithInterval(`reading, ${due}`, "short backlog", "long backlog")
    )
  ),
  ...Object.entries(ordinaryRows).flatMap(([row, { label, most }]) =>
    most === null
      ? []
      : [atMost("ordinary", `CPU time / Redis, ${label}`, same(most), findCostRatio(row, "distkv", "redis"))]
  ),
  atMost("ordinary", "packets in an idle second", same(25), findIdlePackets),
  atMost("ordinary", "disk writes booked for a small set, KB", same(100), findSetKilobytes),
  ...Object.entries(jobRows).map(([row, { label, most }]) =>
    atMost("jobs", `ratio of processor time, ${label}`, same(most), findInRow(row, computeCostRatio))
  ),
  atMost("jobs", "log entries for a job, one worker each", same(1.7), findInRow("single", ({ own }) => own.entries)),
  ...(["backlog", "single"] as const).map((row) =>
    atLeast("jobs", `least share of a replica, ${jobRows[row].label}`, same(0.25), findInRow(row, findLeastShare))
  ),
  ...pauseTargets.flatMap(([failure, event, contender, most]) =>
    [3, 5].map((voters) => {
      const find = findPauseRatio({ contender, failure, voters })
      return atMost("failover", `pause after a ${event} / etcd, ${contender}, ${voters} voters`, same(most), find)
    })
  ),
  ...redisFigures.map((figure) =>
    "most" in figure
      ? atMost("redis", figure.label, same(figure.most), figure.find)
      : atLeast("redis", figure.label, same(figure.least), figure.find)
  ),
  ...startRatios.flatMap(([own, rival, cpu, memory]) => [
    atMost(
      "footprint",
      `processor time to the first write, ${own} / ${rival}`,
      same(cpu),
      findSampleRatio("cpu", own, rival)
    ),
    atMost(
      "footprint",
      `memory above bare Node, ${own} / ${rival}`,
      same(memory),
      findSampleRatio("memory", own, rival)
    )
  ]),
  atMost("footprint", "installed size of @distkv/promises, MB", same(35), findSize("@distkv/promises")),
  ...["connect, 64 writing", "connect, 64 reading", "open, 64 writing", "open, 64 reading"].map((label) =>
    atLeast("footprint", `${label} / ${release}`, same(1), findRatioWithInterval(label, "distkv", release))
  ),
  atMost("cost", "memory of an idle node, MB", same(160), findIdleMemory),
  atMost("growth", "memory of a node after 1 million keys of 256 bytes / etcd's", same(1), memoryAtMillion("filled")),
  atMost("growth", "the same after random writes and reads", same(1), memoryAtMillion("used")),
  atMost("cost", "run time of `distkv status`, ms", same(150), findStartUpTime)
]

const formatFigure = (value: number): string => value >= 10 ? whole(value) : value.toFixed(2)

/** The machine's speed varies too much to judge by fewer. */
const enoughRounds = 5

const formatBound = ({ aim, bound, figures }: Target, by: Encryption): string =>
  `${bound === "at most" ? "≤ " : ""}${formatFigure(figures[by])}${
    aim === undefined ? "" : ` (${formatFigure(aim[by])})`
  }`

const verdict = ({ bound, figures }: Target, by: Encryption, found: Found | undefined): readonly [string, string] => {
  if (found === undefined || !Number.isFinite(found.value)) return ["not measured", ""]
  const { detail, errors, rounds, value } = found
  const reached = bound === "at least" ? value >= figures[by] : value <= figures[by]
  const caveats = [
    ...errors === 0 ? [] : [`${whole(errors)} calls failed`],
    ...rounds >= enoughRounds ? [] : [`${rounds} ${rounds === 1 ? "round" : "rounds"} only`]
  ]
  const figure = formatFigure(value)
  // A narrow miss must not be rounded to the target.
  const exact = !reached && figure === formatFigure(figures[by]) ? value.toFixed(3) : figure
  return [detail === undefined ? exact : `${exact} (${detail})`, [reached ? "yes" : "no", ...caveats].join(", ")]
}

/** The title of every table of targets begins with this. */
export const targetsTitle = "Targets"

/** Compares one section's results with its targets. */
export const compareWithTargets = (section: string, by: Encryption, raw: unknown): Table => ({
  title: `${targetsTitle} (ssh2 in ${by === "native" ? "native code" : "JavaScript"})`,
  heads: ["", "at least (aim)", "median", "reached"],
  rows: targets.filter((target) => target.section === section)
    .map((target) => [target.description, formatBound(target, by), ...verdict(target, by, target.of(raw))])
})

/** Adds the version of the peer to the description of a target that mentions it. */
const describeTarget = ({ description }: Target, reports: ReadonlyArray<Report | undefined>): string => {
  const versions = new Set(reports.flatMap((report) => report?.etcd ?? []))
  return versions.size > 0 && description.includes("etcd")
    ? `${description} (etcd ${[...versions].join(", ")})`
    : description
}

const encryptions = ["JavaScript", "native"] as const

/** Compares all available results with their targets. */
export const allTargets = (findReport: (section: string, by: Encryption) => Report | undefined): Table => ({
  title: targetsTitle,
  heads: [
    "",
    "JavaScript: at least (aim)",
    "median",
    "reached",
    "native: at least (aim)",
    "median",
    "reached",
    "section"
  ],
  rows: targets.map((target) => [
    describeTarget(target, encryptions.map((by) => findReport(target.section, by))),
    ...encryptions.flatMap((by) => {
      const raw = findReport(target.section, by)?.raw
      return [formatBound(target, by), ...verdict(target, by, raw === undefined ? undefined : target.of(raw))]
    }),
    `\`${target.section}\``
  ])
})

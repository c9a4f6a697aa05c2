/** What the installed Promise API costs: its start, memory, size and calls, beside `ioredis` and a release. */
import { end, readOutput } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { diskUsage } from "../clusters/Usage.ts"
import { readsBy, writesBy } from "../Contender.ts"
import { makeContender, startCaller } from "../footprint/Contenders.ts"
import { install, ioredis, packOwn, packRelease, type Project, release } from "../footprint/Installs.ts"
import { hasRedis, startRedis } from "../footprint/Redis.ts"
import { makeSampleTable, type Sample } from "../footprint/Samples.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { summarize, summaryTable } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, measureLoad, type Measurement, type Plan, type Testbed, warmUp, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

const allRows = ["start", "idle", "calls"]

interface Projects {
  readonly own: Project
  readonly released: Project
  readonly promises: Project | undefined
  readonly redis: Project | undefined
}

/** A run of `probe.mjs`. Without a place, it gets a new data directory. */
interface Probe {
  readonly contender: string
  readonly project: Project
  readonly kind: "bare" | "ioredis" | "connect" | "open" | "thread"
  readonly place?: string
}

interface Usage {
  readonly cpuMs: number
  readonly rssMiB: number
}

/** What the rows of one run share. */
interface Run extends Projects {
  readonly folder: string
  readonly plan: Plan
  readonly samples: Array<Sample>
  readonly measurements: Array<Measurement>
}

const installAll = async (folder: string): Promise<Projects> => {
  const [own, released] = [await packOwn(), await packRelease(join(folder, "packed-release"))]
  const isRedisThere = hasRedis()
  if (!isRedisThere) console.error("Redis is missing and skipped: apt-get install redis-server, or use --install")
  return {
    own: await install(join(folder, "own"), own.distkv),
    released: await install(join(folder, "released"), released.distkv),
    promises: own.promises === undefined ? undefined : await install(join(folder, "promises"), own.promises),
    redis: isRedisThere ? await install(join(folder, "ioredis"), ioredis) : undefined
  }
}

const listSizes = ({ own, promises, redis, released }: Projects): ReadonlyArray<Sample> =>
  Object.entries({ "@distkv/promises": promises, distkv: own, [`distkv, ${release}`]: released, ioredis: redis })
    .flatMap(([contender, project]) =>
      project === undefined
        ? []
        : [{ figure: "size", contender, round: 1, value: diskUsage(join(project.root, "node_modules")) / 1e6 }]
    )

const runProbe = async (folder: string, { kind, place, project }: Probe, idleMs?: number): Promise<Usage> => {
  const dataDir = join(folder, "probed")
  const args = [project.probe, kind, place ?? dataDir, ...idleMs === undefined ? [] : [String(idleMs)]]
  const output = await readOutput([process.execPath, ...args], { cwd: project.root })
  rmSync(dataDir, { recursive: true, force: true })
  return JSON.parse(output) as Usage
}

const inTurn = <A>(round: number, all: ReadonlyArray<A>): ReadonlyArray<A> => round % 2 === 0 ? all.toReversed() : all

/** With `idleMs`, it measures the rest after the first write. */
const probeInRounds = async (run: Run, probes: ReadonlyArray<Probe>, rounds: number, idleMs?: number) => {
  for (let round = 1; round <= rounds; round++) {
    const bare = await runProbe(run.folder, { contender: "bare", project: run.own, kind: "bare" })
    for (const probe of inTurn(round, probes)) {
      const { cpuMs, rssMiB } = await runProbe(run.folder, probe, idleMs)
      const { contender } = probe
      console.error(`round ${round}, ${contender}: ${Math.round(cpuMs)} ms, ${Math.round(rssMiB)} MiB`)
      run.samples.push(
        idleMs === undefined
          ? { figure: "cpu", contender, round, value: cpuMs }
          : { figure: "idleCpu", contender, round, value: 100 * cpuMs / idleMs },
        { figure: idleMs === undefined ? "memory" : "idleMemory", contender, round, value: rssMiB - bare.rssMiB }
      )
    }
  }
}

const pairUp = ({ own, released }: Run, kind: Probe["kind"], place?: string): ReadonlyArray<Probe> => [
  { contender: kind, project: own, kind, ...place !== undefined && { place } },
  { contender: `${kind}, ${release}`, project: released, kind, ...place !== undefined && { place } }
]

const measureStarts = async (run: Run, rounds: number): Promise<void> => {
  const node = await startCaller(run.own, "serve", join(run.folder, "served"))
  const redis = run.redis && { project: run.redis, ...await startRedis(run.folder) }
  try {
    const probes: ReadonlyArray<Probe> = [
      ...redis === undefined
        ? []
        : [{ contender: "ioredis", project: redis.project, kind: "ioredis", place: String(redis.port) } as const],
      ...pairUp(run, "connect", node.url),
      ...pairUp(run, "open"),
      ...pairUp(run, "thread")
    ]
    // The first start of each reads its files from the disk.
    if (rounds > 1) { for (const probe of probes) await runProbe(run.folder, probe) }
    await probeInRounds(run, probes, rounds)
  } finally {
    await Promise.all([end(node.child), redis?.stop()])
  }
}

/** Idle contenders keep running, since a client would take a paused node for a failed one. */
const measureCalls = async (run: Run, kind: "open" | "connect", clients: ReadonlyArray<number>): Promise<void> => {
  const { folder, measurements, own, plan, released } = run
  const contenders = [
    makeContender("distkv", own, kind, join(folder, `${kind}-own`)),
    makeContender(release, released, kind, join(folder, `${kind}-released`))
  ]
  const clusters = contenders.flatMap((contender) => contender.clusters)
  const levels = clients.flatMap((count) => [
    [`${kind}, ${count} writing`, writesBy(count)] as const,
    [`${kind}, ${count} reading`, readsBy(count, "linearizable")] as const
  ])
  try {
    for (const cluster of clusters) await cluster.start()
    for (const contender of contenders) await contender.load(writesBy(1), 1)
    for (const [label, level] of levels) {
      for (let round = 1; round <= plan.rounds; round++) {
        for (const contender of inTurn(round, contenders)) {
          await warmUp(contender, level, round === 1 ? plan.warmUp : 0.3)
          const taken = await measureLoad(contender, level, plan.seconds * 1000)
          console.error(`round ${round}, ${label}, ${contender.name}: ${Math.round(taken.perSecond)}/s`)
          measurements.push({ label, round, ...taken })
        }
      }
    }
  } finally {
    for (const cluster of clusters) await cluster.stop()
  }
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const rows = options.rows ?? allRows
  const unknown = rows.find((row) => !allRows.includes(row))
  if (unknown !== undefined) throw new Error(`--rows: ${unknown} is not one of ${allRows.join(", ")}`)
  const { print, save } = reporter("footprint", footprint.title, options, "the bundle")
  const folder = testbed.makePath("footprint")
  mkdirSync(folder)
  const projects = await installAll(folder)
  const plan = makePlan(options, { seconds: 2 })
  const starts = makePlan(options, { rounds: 9 }).rounds
  const run: Run = { ...projects, folder, plan, samples: [...listSizes(projects)], measurements: [] }
  const conclude = () => {
    const { measurements, samples } = run
    const targets = compareWithTargets("footprint", encryption, { measurements, samples })
    return save({
      notes: [
        `each package is packed, and installed by npm without scripts; ${ioredis} calls a Redis on loopback`,
        `start: ${starts} rounds; the processor time includes Node's own start, and a node gets a new directory`,
        `idle and calls: ${plan.rounds} rounds of ${plan.seconds} s; a client calls one node of its own package`
      ],
      tables: [
        makeSampleTable("To the first write", ["cpu", "memory"], samples),
        makeSampleTable("An idle node", ["idleCpu", "idleMemory"], samples),
        makeSampleTable("With all dependencies", ["size"], samples),
        summaryTable("Calls of the Promise API", "load", summarize(measurements, () => release)),
        { ...targets, rows: targets.rows.filter((row) => !row.includes("not measured")) }
      ].filter((table) => table.rows.length > 0),
      charts: [],
      raw: { measurements, samples }
    })
  }
  if (rows.includes("start")) await measureStarts(run, starts)
  conclude()
  if (rows.includes("idle")) await probeInRounds(run, pairUp(run, "open"), plan.rounds, plan.seconds * 1000)
  for (const kind of rows.includes("calls") ? ["connect", "open"] as const : []) {
    conclude()
    await measureCalls(run, kind, options.clients ?? [64])
  }
  print(conclude())
}

export const footprint: Section = {
  name: "footprint",
  title: "The installed package",
  about: `start, memory, size and calls of the installed Promise API, beside ioredis and release ${release}`,
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

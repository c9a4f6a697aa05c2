/**
 * Measures contenders in turns. The speed of a shared machine varies by a factor of two within minutes, so only results
 * of the same round are compared. In a round, every contender has a turn at every level while the others are paused
 * (SIGSTOP). The order rotates. A load of the same kind warms each contender up first.
 */
import { atExit, cpuMicros, endAll } from "@distkv/harness"
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import type { Cluster, Contender, Level, LoadResult } from "./Contender.ts"
import type { Options } from "./Options.ts"
import { isInMemory } from "./report/Report.ts"

export interface Plan {
  readonly rounds: number
  readonly seconds: number
  /** The least seconds of warm-up before a contender's first measurement at a level. Later ones get one second. */
  readonly warmUp: number
}

/** The section's defaults, overridden by the options. A quick plan only shows that everything works. */
export const makePlan = (options: Options, { rounds = 5, seconds = 3 } = {}): Plan => ({
  rounds: options.rounds ?? (options.quick ? 1 : rounds),
  seconds: options.seconds ?? (options.quick ? 0.5 : seconds),
  warmUp: options.warmUp ?? (options.quick ? 0 : 5)
})

/** Contenders that are compared at one level. */
export interface Group {
  /** The text in the table's first column. */
  readonly label: string
  readonly level: Level
  readonly contenders: ReadonlyArray<Contender>
}

/** The result of one contender at one level in one round. */
export interface Measurement extends LoadResult {
  readonly label: string
  readonly contender: string
  readonly round: number
  readonly clients: number
  readonly perSecond: number
  /** Microseconds of processor time for each call that succeeded, by process, the leader first. */
  readonly cpuMicros: ReadonlyArray<{ readonly name: string; readonly perOperation: number }>
}

/** The ends of all logs of processes with this name. The testbed's folder does not outlive a failure. */
const readLogs = (folder: string, name: string): string =>
  globSync(`*/${name}.log`, { cwd: folder })
    .map((file) => `\n${file} ends with:\n${readFileSync(join(folder, file), "utf8").slice(-2000)}`).join("")

const signal = (folder: string, cluster: Cluster, which: "SIGSTOP" | "SIGCONT") => {
  for (const { name, pid } of cluster.processes()) {
    try {
      process.kill(pid, which)
    } catch (cause) {
      throw new Error(`${name} of ${cluster.name} has ended${readLogs(folder, name)}`, { cause })
    }
  }
}

/** A set of clusters in one temporary directory. Those that are not being measured are paused. */
export class Testbed {
  readonly folder: string
  readonly #clusters = new Set<Cluster>()
  readonly #remove: () => void

  constructor(options: Options) {
    this.folder = mkdtempSync(join(options.dir, "distkv-bench-"))
    // The retries cover a dying process that still adds a file.
    this.#remove = atExit(() => rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 }))
    if (isInMemory(this.folder)) {
      console.error(`${this.folder} is in memory, so commits do not reach a disk: choose another directory with --dir`)
    }
  }

  /** A folder for a cluster's data. */
  makePath(name: string): string {
    return join(this.folder, name)
  }

  /** Starts the clusters that do not run yet. The others among them are resumed, since clients need their servers. */
  async start(clusters: ReadonlyArray<Cluster>): Promise<void> {
    for (const cluster of clusters.filter((one) => !this.#clusters.has(one))) {
      await this.wake(clusters.filter((one) => this.#clusters.has(one)))
      console.error(`starting ${cluster.name}`)
      await cluster.start()
      this.#clusters.add(cluster)
      await cluster.ready()
    }
  }

  /** Resumes these clusters, and pauses all others. */
  async wake(clusters: ReadonlyArray<Cluster>): Promise<void> {
    for (const one of this.#clusters) signal(this.folder, one, clusters.includes(one) ? "SIGCONT" : "SIGSTOP")
    for (const cluster of clusters) await cluster.ready()
  }

  async stop(cluster: Cluster): Promise<void> {
    this.#clusters.delete(cluster)
    await cluster.stop()
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clusters].map((cluster) => this.stop(cluster)))
    await endAll() // processes left by a failed start or a failed load
    this.#remove()
  }
}

/** All sections of a quick run share this, since starting their clusters would take most of the time. */
let shared: Testbed | undefined

/** Stops the clusters of a quick run. */
export const closeShared = async (): Promise<void> => {
  await shared?.close()
  shared = undefined
}

/** Provides a testbed while `use` runs. A quick run reuses one until `closeShared`. */
export const withTestbed = async <A>(options: Options, use: (testbed: Testbed) => Promise<A>): Promise<A> => {
  if (options.quick) {
    shared ??= new Testbed(options)
    return use(shared)
  }
  const testbed = new Testbed(options)
  try {
    return await use(testbed)
  } finally {
    await testbed.close()
  }
}

/** Runs a load, and measures the processor time of the contender's processes. */
export const measureLoad = async (
  contender: Contender,
  level: Level,
  ms: number
): Promise<Omit<Measurement, "label" | "round">> => {
  const processes = contender.clusters.flatMap((cluster) => cluster.processes())
  const before = processes.map(({ pid }) => cpuMicros(pid))
  const result = await contender.load(level, ms)
  const used = processes.map(({ name, pid }, i) => ({
    name,
    perOperation: (cpuMicros(pid) - (before[i] ?? 0)) / Math.max(1, result.operations)
  }))
  return {
    contender: contender.name,
    clients: level.clients,
    perSecond: result.operations / result.seconds,
    cpuMicros: used,
    ...result
  }
}

/** Runs a load without measuring it. */
export const warmUp = async (contender: Contender, level: Level, seconds: number): Promise<void> => {
  if (seconds > 0) await contender.load(level, seconds * 1000)
}

/** A node is several times slower until its code is compiled, which takes a number of calls, not a time. */
const warmCalls = 300_000
/** A slow load, such as one of large values or of locks, is warmed up for no longer than this. */
const maxWarmSeconds = 20
/** etcd's warm-up ends after this many bytes of values, because each of its nodes keeps the recent log in memory. */
const maxEtcdWarmBytes = 2 ** 30

/** The calls of a first warm-up. Only etcd's is cut short, so that distkv's turns include the removal of history. */
const countWarmCalls = ({ clusters }: Contender, { valueBytes }: Level): number =>
  clusters.some(({ name }) => name === "etcd") ? Math.min(warmCalls, maxEtcdWarmBytes / valueBytes) : warmCalls

/** Repeats a load of `seconds` until it has made enough calls. */
export const warmUpByCount = async (
  load: (ms: number) => Promise<LoadResult>,
  seconds: number,
  enough: number = warmCalls
): Promise<void> => {
  if (seconds === 0) return
  let [calls, spent] = [0, 0]
  for (; calls < enough && spent < maxWarmSeconds; spent += seconds) calls += (await load(seconds * 1000)).operations
}

/** The first warm-up of a plan, for reports. */
export const describeWarmUp = ({ warmUp }: Plan): string =>
  warmUp === 0 ? "no warm-up" : `a warm-up of ${warmCalls.toLocaleString("en")} calls or ${maxWarmSeconds} s`

/** The maximum number of attempts at a measurement with a stable leader. */
const attempts = 4

/**
 * Repeats a measurement until no cluster changes its leader during it. Nodes that were paused for longer than an
 * election timeout may hold an election soon after they resume, and the load would then go to a follower. Returns
 * undefined if all attempts fail.
 */
export const withStableLeader = async <A>(
  clusters: ReadonlyArray<Cluster>,
  take: () => Promise<A>
): Promise<A | undefined> => {
  const leaders = async () => {
    for (const cluster of clusters) await cluster.ready()
    return clusters.map((cluster) => cluster.processes()[0]?.pid).join(" ")
  }
  let before = await leaders()
  for (let attempt = 1; attempt <= attempts; attempt++) {
    const taken = await take()
    const after = await leaders()
    if (before === after) return taken
    console.error(`${clusters.map(({ name }) => name).join(", ")}: the leader changed (attempt ${attempt})`)
    before = after
  }
  return undefined
}

/** The levels at which each contender has been warmed up. */
const warm = new WeakMap<Contender, Set<string>>()

const turn = async (
  testbed: Testbed,
  contender: Contender,
  group: Group,
  plan: Plan,
  round: number
): Promise<Measurement | undefined> => {
  await testbed.wake(contender.clusters)
  const seen = warm.get(contender) ?? new Set()
  warm.set(contender, seen)
  if (seen.has(group.label)) await warmUp(contender, group.level, 1)
  else await warmUpByCount((ms) => contender.load(group.level, ms), plan.warmUp, countWarmCalls(contender, group.level))
  seen.add(group.label)
  const taken = await withStableLeader(
    contender.clusters,
    () => measureLoad(contender, group.level, plan.seconds * 1000)
  )
  if (taken === undefined) return undefined
  const measurement = { label: group.label, round, ...taken }
  console.error(
    `round ${round}, ${group.label}, ${contender.name}: ${Math.round(measurement.perSecond)}/s` +
      (measurement.errors > 0 ? `, ${measurement.errors} errors` : "") +
      (measurement.firstError === undefined ? "" : `, first: ${measurement.firstError}`)
  )
  return measurement
}

/**
 * Gives every contender a turn in every group. Each round starts with a different one. A turn without a stable leader
 * is dropped. `after` is called after each round.
 */
export const run = async (
  testbed: Testbed,
  groups: ReadonlyArray<Group>,
  plan: Plan,
  after: (measurements: ReadonlyArray<Measurement>) => void
): Promise<ReadonlyArray<Measurement>> => {
  for (const { clusters } of groups.flatMap(({ contenders }) => contenders)) await testbed.start(clusters)
  const measurements: Array<Measurement> = []
  for (let round = 0; round < plan.rounds; round++) {
    for (const group of groups) {
      for (const position of group.contenders.keys()) {
        const contender = group.contenders[(position + round) % group.contenders.length]
        const taken = contender === undefined ? undefined : await turn(testbed, contender, group, plan, round + 1)
        if (taken !== undefined) measurements.push(taken)
      }
    }
    after(measurements)
  }
  return measurements
}

/** Writes the keys that are going to be read. */
export const fillAll = async (testbed: Testbed, clusters: ReadonlyArray<Cluster>, keys: number, valueBytes: number) => {
  for (const cluster of clusters) {
    await testbed.start([cluster])
    await testbed.wake([cluster])
    await cluster.fill(keys, valueBytes)
  }
}

/** The estimated duration in minutes. */
export const estimateMinutes = (groups: ReadonlyArray<Group>, { rounds, seconds, warmUp }: Plan): number => {
  const turns = groups.reduce((sum, { contenders }) => sum + contenders.length, 0)
  const settling = 0.3
  return turns * (warmUp + (rounds - 1) + rounds * (seconds + settling)) / 60
}

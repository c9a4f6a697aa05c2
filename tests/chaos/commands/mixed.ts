/**
 * Injects random faults under load, one after the other: kills, pauses, partitions and disk faults. After each, the
 * cluster must accept writes again. The history of all clients is audited after every round.
 */
import { describeError, until, Violation } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { isWrite } from "../audit/Gaps.ts"
import {
  auditMemory,
  countRoundsWithoutKills,
  formatMemory,
  type MemorySample,
  minRounds
} from "../audit/MemoryAudit.ts"
import { RoundAudit } from "../audit/Rounds.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { countFaults, findUncovered, listUnsupported } from "../faults/Coverage.ts"
import { commitTimeoutMs, diskFaults } from "../faults/DiskFaults.ts"
import { canMount, mountSmall } from "../faults/Disks.ts"
import { type Fault, type FaultContext, Tally } from "../faults/Fault.ts"
import { drawFault, faults } from "../faults/Faults.ts"
import { canTrace } from "../faults/Injection.ts"
import { ballast, InstallCounter, smallLog } from "../faults/SnapshotFaults.ts"
import { commonHelp, parsePositive, prepareRun, readOptions, type RunConfig, UsageError } from "../run/Options.ts"
import { atLeast, conclude, info } from "../run/Report.ts"

const help = `npm run chaos -- [options]: random faults under load, with an audit of what the clients saw

  --minutes N            duration of the load, without the audits (default 2)
  --round SECONDS        load between two audits (default 120). With ${minRounds} rounds or more, the last third has no
                         kills, and the memory of each process must level off
  --kills N              end early after this many kills
  --writes N             target rate of writes per second (default 2000)
  --log KIND             small: a node that was down for a few seconds needs a snapshot; usual: the default limits
                         (default: chosen by the seed)
  --only TEXT            only faults whose name contains the text, such as "kill"
${commonHelp}`

const options = {
  minutes: { type: "string", default: "2" },
  round: { type: "string", default: "120" },
  kills: { type: "string" },
  writes: { type: "string", default: "2000" },
  log: { type: "string" },
  only: { type: "string", default: "" }
} as const

const timeoutMs = 1000
/** A client waits a little beyond its call's deadline, and longer on a busy machine. */
const settledWithinMs = timeoutMs + 4000
const calmMs = 3000
const minWritesPerSecond = 500
const smallDiskMebibytes = 1024
/** With small logs, some node must have installed a snapshot after this many faults. */
const manyFaults = 20

interface Plan {
  readonly faults: ReadonlyArray<Fault>
  readonly loadMs: number
  readonly rounds: number
  readonly maxKills: number
  readonly writesPerSecond: number
}

/** Totals over all rounds so far. */
class Progress {
  loadMs = 0
  epoch = 0
  writes = 0
  readonly outcomes = { Answered: 0, Refused: 0, Unknown: 0 }
  readonly memory: Array<MemorySample> = []
  readonly timeline: Array<string> = []
  readonly problems: Array<string> = []
}

const wantsSmallLogs = (kind: string | undefined, { seed }: RunConfig): boolean => {
  if (kind !== undefined && kind !== "small" && kind !== "usual") throw new UsageError("--log must be small or usual")
  return kind === undefined ? makePrng(seed).chance(0.5) : kind === "small"
}

const startCluster = async (config: RunConfig, smallLogs: boolean): Promise<FaultContext> => {
  const mounts = canMount(config.directory)
  const smallId = `n${config.nodes}`
  if (mounts) mountSmall(join(config.directory, smallId), smallDiskMebibytes)
  // The default reserve is too large for the small disk.
  const flags = ["--disk-reserve", String(16 * 1024 * 1024)]
  const settings = smallLogs ? { ...smallLog, commitTimeout: commitTimeoutMs } : undefined
  const env = { DISTKV_COMMIT_TIMEOUT: `${commitTimeoutMs}ms` }
  const cluster = await Cluster.start({ ...config, env, flags, settings })
  if (smallLogs) await cluster.nodes[0]?.fill(ballast.keys, ballast.bytes)
  for (const node of cluster.nodes) node.send({ _tag: "Watch" })
  for (const { id } of cluster.nodes) {
    await until(`${id} has a watcher`, 30_000, () => cluster.watchAudit.lastRevision(id) >= 0 || undefined)
  }
  return {
    cluster,
    random: makePrng(config.seed),
    tally: new Tally(),
    electionTimeoutMs: config.electionTimeoutMs,
    small: mounts ? cluster.nodes.find(({ id }) => id === smallId) : undefined,
    tracing: canTrace(),
    smallLogs,
    mayKill: true,
    log: (text) => process.env["CHAOS_QUIET"] === undefined && console.log(`  ${text}`)
  }
}

/** Waits until `count` more writes are acknowledged. */
const waitForWrites = (cluster: Cluster, count: number, limitMs: number): Promise<void> =>
  new Promise((resolve, reject) => {
    let left = count
    const unsubscribe = cluster.listen((call) => {
      if (!isWrite(call) || call.outcome._tag !== "Answered" || --left > 0) return
      clearTimeout(timer)
      unsubscribe()
      resolve()
    })
    const timer = setTimeout(() => {
      unsubscribe()
      reject(new Violation(`fewer than ${count} writes were acknowledged within ${limitMs / 1000} s`))
    }, limitMs)
  })

/** Moves the clients to new shared keys. The search for a linearization ends only if each key's history is short. */
const advanceEpoch = ({ nodes }: Cluster, progress: Progress): void => {
  const epoch = ++progress.epoch
  for (const node of nodes) node.send({ _tag: "Epoch", epoch })
}

/** Any call may fail during a fault. Afterwards, all nodes must answer all their calls for `calmMs`. */
const waitUntilNoCallFails = async (cluster: Cluster, progress: Progress): Promise<void> => {
  const { writes } = progress
  await until(`no call fails for ${calmMs} ms after the last fault`, 60_000, async () => {
    const first = cluster.calls.length
    advanceEpoch(cluster, progress)
    await sleep(calmMs)
    const calls = cluster.calls.slice(first)
    const codes = calls.flatMap(({ outcome }) => outcome._tag === "Answered" ? [] : outcome.code)
    if (codes.length > 0) throw new Error(`${codes.length} of ${calls.length} failed: ${[...new Set(codes)].join()}`)
    return new Set(calls.map(({ node }) => node)).size === cluster.nodes.length || undefined
  }, 0).catch((error: unknown) => progress.problems.push(describeError(error)))
  // The reported rate is that among faults.
  progress.writes = writes
}

/**
 * Runs the load of one round. Injects at least one fault, and more until the time is over or there were enough kills.
 */
const runRound = async (context: FaultContext, plan: Plan, progress: Progress, round: number, seed: number) => {
  const { cluster, mayKill, random, tally } = context
  const among = plan.faults.filter(({ keepsProcesses }) => mayKill || keepsProcesses)
  const began = performance.now()
  const ends = began + plan.loadMs * round / plan.rounds - progress.loadMs
  const writesPerSecond = plan.writesPerSecond / cluster.nodes.length
  advanceEpoch(cluster, progress)
  cluster.load({ clients: 24, holders: 8, writesPerSecond, shared: 0.4, timeoutMs, seed, round })
  try {
    await waitForWrites(cluster, 200, 30_000)
    do {
      const fault = drawFault(context, among)
      if (fault === undefined) throw new Violation("this machine supports none of the selected faults")
      tally.add(fault.name)
      await fault.run(context)
      await waitForWrites(cluster, 50, 30_000)
      await sleep(random.between(0, 500))
      advanceEpoch(cluster, progress)
    } while (performance.now() < ends && tally.kills < plan.maxKills)
  } catch (error) {
    // The audit still runs, since it may show what went wrong.
    progress.problems.push(describeError(error))
  }
  progress.loadMs += performance.now() - began
  cluster.network.heal()
  for (const node of cluster.nodes) if (!node.alive) await cluster.launch(node)
  if (progress.problems.length === 0) await waitUntilNoCallFails(cluster, progress)
  await cluster.stopLoad()
  await cluster.waitForVoters(60_000)
}

const sampleMemory = async ({ cluster, mayKill }: FaultContext, progress: Progress, round: number): Promise<void> => {
  const samples = await Promise.all(
    cluster.nodes.map(async (node) => ({ node: node.id, hadKills: mayKill, ...await node.measureMemory() }))
  )
  for (const sample of samples) progress.memory.push(sample)
  const line = `round ${round}${mayKill ? "" : " (no kills)"}: ${(progress.loadMs / 60_000).toFixed(1)} min, ` +
    `${progress.writes} writes; live/anonymous MiB: ${formatMemory(samples)}`
  progress.timeline.push(line)
  console.log(`  ${line}`)
}

/** Ends after the first round with a problem, and leaves that round's keys in the store. */
const runRounds = async (context: FaultContext, plan: Plan, progress: Progress, seed: number): Promise<void> => {
  const { cluster, smallLogs, tally } = context
  const rounds = new RoundAudit(cluster, smallLogs ? ballast : { keys: 0, bytes: 0 }, settledWithinMs)
  const canSpare = plan.faults.some((fault) => fault.keepsProcesses && fault.weight(context) > 0)
  const roundsWithKills = plan.rounds - (canSpare ? countRoundsWithoutKills(plan.rounds) : 0)
  for (let round = 1; round <= plan.rounds && tally.kills < plan.maxKills; round++) {
    const current = { ...context, mayKill: round <= roundsWithKills }
    await runRound(current, plan, progress, round, seed)
    for (const problem of await rounds.check()) progress.problems.push(problem)
    if (progress.problems.length > 0) return
    await rounds.discard(round)
    await sampleMemory(current, progress, round)
  }
  // The watchers may have seen something wrong during the last deletion.
  for (const problem of cluster.watchAudit.check([])) progress.problems.push(problem)
  for (const problem of findUncovered(context, plan.faults)) progress.problems.push(problem)
}

const report = (context: FaultContext, plan: Plan, progress: Progress, installs: number, config: RunConfig): void => {
  const { cluster: { watchAudit }, smallLogs, tally } = context
  const { outcomes, problems, timeline, writes } = progress
  const seconds = progress.loadMs / 1000
  const memory = auditMemory(progress.memory)
  // Disk faults are meant to stop the cluster at times, and snapshots take long.
  const mayStall = smallLogs || plan.faults.some((fault) => diskFaults.includes(fault))
  if (problems.length > 0 || memory.figures.some(({ kept }) => !kept)) config.keep()
  conclude({
    command: "mixed",
    seed: config.seed,
    seconds,
    figures: [
      info("nodes", config.nodes, ""),
      info("kills", tally.kills, ""),
      info("kills that hit the leader", tally.kills === 0 ? 0 : 100 * tally.leaderKills / tally.kills, "%"),
      mayStall
        ? info("acknowledged writes", writes / seconds, "/s")
        : atLeast("acknowledged writes", writes / seconds, minWritesPerSecond, "/s"),
      info("acknowledged writes", writes, ""),
      info("calls answered", outcomes.Answered, ""),
      info("calls refused", outcomes.Refused, ""),
      info("writes of unknown outcome", outcomes.Unknown, ""),
      info("revisions that watchers saw", watchAudit.revisions, ""),
      info("watchers that skipped compacted history", watchAudit.skips, ""),
      info("keys that expired with their lease", watchAudit.leases.expiries, ""),
      smallLogs && countFaults(context, plan.faults) >= manyFaults
        ? atLeast("snapshots installed", installs, 1, "")
        : info("snapshots installed", installs, ""),
      ...memory.figures
    ],
    counts: Object.fromEntries(tally.counts),
    timeline,
    problems,
    skipped: [...listUnsupported(context, plan.faults), ...memory.skipped]
  })
}

export const mixed = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOptions(args, options, help)
  if (values === undefined) return
  const loadMs = parsePositive(values.minutes, "minutes") * 60_000
  const plan: Plan = {
    faults: faults.filter(({ name }) => name.includes(values.only)),
    loadMs,
    rounds: Math.ceil(loadMs / 1000 / parsePositive(values.round, "round")),
    maxKills: values.kills === undefined ? Infinity : parsePositive(values.kills, "kills"),
    writesPerSecond: parsePositive(values.writes, "writes")
  }
  if (plan.faults.length === 0) {
    const names = faults.map(({ name }) => name).join(", ")
    throw new UsageError(`no fault's name contains "${values.only}"; the faults are: ${names}`)
  }
  const config = prepareRun(values)
  const smallLogs = wantsSmallLogs(values.log, config)
  console.log(`  logs: ${smallLogs ? "small" : "usual"}`)
  const context = await startCluster(config, smallLogs)
  for (const fault of listUnsupported(context, plan.faults)) console.log(`  skipped: ${fault}`)
  const progress = new Progress()
  context.cluster.listen((call) => {
    progress.outcomes[call.outcome._tag]++
    if (isWrite(call) && call.outcome._tag === "Answered") progress.writes++
  })
  const installs = new InstallCounter(context.cluster)
  const sampling = setInterval(() => void installs.sample(), 500)
  try {
    await runRounds(context, plan, progress, config.seed)
  } catch (error) {
    progress.problems.push(describeError(error))
  }
  clearInterval(sampling)
  report(context, plan, progress, installs.total, config)
}

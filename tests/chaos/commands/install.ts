/**
 * A node that was down too long installs a snapshot while the others serve. The leader must stay, writes must continue
 * without a gap, and memory must stay bounded for any size of the state.
 *
 * Three figures show if the leader's heartbeats stay regular: its term, the longest gap between acknowledged writes (a
 * write needs the leader's event loop, its disk and the other follower), and the delay of its event loop.
 *
 * scenario: S15
 */
import { describeError, nowMicros, pidOf, readMemory, until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { audit } from "../audit/Audit.ts"
import { checkBulk } from "../audit/Bulk.ts"
import { readFinalState } from "../audit/FinalState.ts"
import { gapsBetweenWrites, isWrite } from "../audit/Gaps.ts"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { readMetrics } from "../cluster/Metrics.ts"
import { commonHelp, parsePositive, prepareRun, readOptions, UsageError } from "../run/Options.ts"
import { atLeast, atMost, conclude, type Figure, info, percentile } from "../run/Report.ts"

const help = `npm run chaos -- install [options]: one node installs a large snapshot while the others serve

  --size BYTES           size of the state, such as 128MiB (default 1GiB)
  --value BYTES          size of each value (default 256KiB)
  --writes N             concurrent writes per second (default 300)
  --baseline SECONDS     duration of the same load before the installation (default 10)
${commonHelp}`

const timeoutMs = 5000
const MiB = 1024 * 1024
const units: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB, GiB: 1024 * MiB }
const pollMs = 200
/** With a smaller state, the node catches up from the log. */
const minSize = 96 * MiB

const parseBytes = (text: string, name: string): number => {
  const [, digits = "", unit = ""] = /^(\d+)(B|KiB|MiB|GiB)$/.exec(text) ?? []
  return parsePositive(digits, name) * (units[unit] ?? 1)
}

/** Samples a node's metrics and memory. */
class Sampler {
  private readonly node: ChaosNode
  /** The peaks of anonymous memory, in bytes, and of the event loop's delay, in milliseconds. */
  memory = 0
  delay = 0
  latest: ReadonlyMap<string, number> = new Map()

  constructor(node: ChaosNode) {
    this.node = node
  }

  async sample(): Promise<void> {
    this.latest = await readMetrics(this.node)
    this.memory = Math.max(this.memory, readMemory(pidOf(this.node.process!)).anonymous)
    for (const [name, value] of this.latest) {
      if (name.startsWith("event_loop_delay_seconds")) this.delay = Math.max(this.delay, value * 1000)
    }
  }

  figure(name: string): number {
    return this.latest.get(name) ?? 0
  }
}

/** Restarts a node that has no data, and samples it and the leader until it has caught up. */
const restartAndSample = async (cluster: Cluster, leader: ChaosNode, victim: ChaosNode) => {
  const sender = new Sampler(leader)
  const receiver = new Sampler(victim)
  await sender.sample()
  const before = { memory: sender.memory, sent: sender.figure("snapshot_sent_bytes_total") }
  sender.delay = 0
  const from = nowMicros()
  await cluster.launch(victim)
  let received = 0
  let receivedAt = from
  await until("the snapshot is installed", 1_800_000, async () => {
    await Promise.all([sender.sample(), receiver.sample()])
    const bytes = receiver.figure("snapshot_received_bytes_total")
    if (bytes > received) {
      received = bytes
      receivedAt = nowMicros()
    }
    return receiver.figure("snapshots_installed_total") >= 1 ? true : undefined
  }, pollMs)
  const installedAt = nowMicros()
  await until("the node has caught up", 120_000, async () => {
    await Promise.all([sender.sample(), receiver.sample()])
    const view = await leader.status()
    const lag = view?.members.find(({ id }) => id === victim.id)?.lag
    return lag !== undefined && lag !== null && lag < 1000 ? true : undefined
  }, pollMs)
  return { before, sender, receiver, from, receivedAt, installedAt, to: nowMicros() }
}

type Installation = Awaited<ReturnType<typeof restartAndSample>>

const summarize = (
  cluster: Cluster,
  installation: Installation,
  baseline: readonly [number, number],
  size: number,
  T: number
) => {
  const quiet = gapsBetweenWrites(cluster.calls, ...baseline)
  const during = gapsBetweenWrites(cluster.calls, installation.from, installation.to)
  const { before, receiver, sender } = installation
  const bytes = receiver.figure("snapshot_received_bytes_total")
  const seconds = (installation.receivedAt - installation.from) / 1e6
  const figures: Array<Figure> = [
    info("state", size / MiB, "MiB"),
    atLeast("snapshots sent", Math.round(sender.figure("snapshots_built_total")), 1, ""),
    info("bytes received", bytes / MiB, "MiB"),
    info("from start to the last byte", seconds, "s"),
    info("transfer rate", bytes / MiB / seconds, "MiB/s"),
    info("time spent building the snapshot", sender.figure("snapshot_build_seconds_total"), "s"),
    info("from the last byte to the new state", receiver.figure("snapshot_install_seconds_total"), "s"),
    info("catching up afterwards", (installation.to - installation.installedAt) / 1e6, "s"),
    info("gap between writes before: p99", percentile(quiet, 99), "ms"),
    info("gap between writes before: longest", percentile(quiet, 100), "ms"),
    info("gap between writes meanwhile: p99", percentile(during, 99), "ms"),
    atMost("gap between writes meanwhile: longest", percentile(during, 100), T, "ms"),
    atMost("leader's event loop delay: longest", sender.delay, T / 2, "ms"),
    info("receiver's event loop delay: longest", receiver.delay, "ms"),
    info("leader's memory before", before.memory / MiB, "MiB"),
    info("leader's memory: peak", sender.memory / MiB, "MiB"),
    info("receiver's memory: peak", receiver.memory / MiB, "MiB")
  ]
  return figures
}

/** Kills a follower, fills the other nodes, measures a baseline, and restarts the follower. */
const run = async (
  cluster: Cluster,
  { keys, seconds, value, writes }: { keys: number; value: number; writes: number; seconds: number },
  seed: number
) => {
  const { node: leader, term } = await cluster.waitForLeader(30_000)
  const victim = cluster.nodes.find((node) => node !== leader)
  if (victim === undefined) throw new Error("install needs more than one node")
  await victim.kill()
  const filling = performance.now()
  const failed = await leader.fill(keys, value)
  if (failed > 0) throw new Error(`${failed} of the ${keys} writes that fill the store have failed`)
  const filled = (performance.now() - filling) / 1000
  console.log(`  ${keys} values in ${filled.toFixed(0)} s; ${victim.id} is down`)
  const serving = cluster.nodes.filter((node) => node !== victim)
  for (const node of serving) {
    const writesPerSecond = writes / serving.length
    node.send({ _tag: "Load", workload: { clients: 50, writesPerSecond, shared: 0.1, timeoutMs, seed } })
  }
  await sleep(2000)
  const { node: before, term: termBefore } = await cluster.waitForLeader(30_000)
  const began = nowMicros()
  await sleep(seconds * 1000)
  const baseline = [began, nowMicros()] as const
  const installation = await restartAndSample(cluster, before, victim)
  const { term: termAfter } = await cluster.waitForLeader(30_000)
  await sleep(2000)
  await Promise.all(serving.map((node) => node.stopLoad()))
  return { victim, baseline, installation, filled, newTerms: termAfter - termBefore, termsOfFilling: termBefore - term }
}

export const install = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = {
    size: { type: "string", default: "1GiB" },
    value: { type: "string", default: "256KiB" },
    writes: { type: "string", default: "300" },
    baseline: { type: "string", default: "10" }
  } as const
  const values = readOptions(args, options, help)
  if (values === undefined) return
  const size = parseBytes(values.size, "size")
  if (size < minSize) throw new UsageError("--size must be at least 96MiB: with less, the node catches up from the log")
  const value = parseBytes(values.value, "value")
  const keys = Math.ceil(size / value)
  const writes = parsePositive(values.writes, "writes")
  const seconds = parsePositive(values.baseline, "baseline")
  const config = prepareRun(values)
  const cluster = await Cluster.start(config)
  const began = performance.now()
  const problems: Array<string> = []
  const figures: Array<Figure> = []
  try {
    const done = await run(cluster, { keys, value, writes, seconds }, config.seed)
    figures.push(
      info("filling", size / MiB / done.filled, "MiB/s"),
      info("new terms while filling", done.termsOfFilling, ""),
      atMost("new terms", done.newTerms, 0, ""),
      ...summarize(cluster, done.installation, done.baseline, size, config.electionTimeoutMs)
    )
    const bulk = await checkBulk(done.victim, keys, value)
    const final = await readFinalState(cluster, "bulk0")
    const rules = { settledWithinMs: timeoutMs + 4000, otherRevisions: bulk.revisions }
    problems.push(...bulk.problems, ...audit(cluster.calls, final, rules))
    const written = cluster.calls.filter((call) => isWrite(call) && call.returned >= done.installation.from)
    const failed = written.filter(({ outcome }) => outcome._tag !== "Answered").length
    figures.push(info("concurrent writes", written.length, ""), atMost("failed concurrent writes", failed, 0, ""))
  } catch (error) {
    problems.push(describeError(error))
  }
  if (problems.length > 0) config.keep()
  const took = (performance.now() - began) / 1000
  conclude({ command: "install", seed: config.seed, seconds: took, figures, counts: {}, problems })
}

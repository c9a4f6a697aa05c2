/** Scenarios in which all nodes are embedded in services, which call them (`programs/member.ts`). */
import { Violation } from "@distkv/harness"
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { atMost, info, percentile } from "../run/Report.ts"
import type { FaultName } from "./Faults.ts"
import { auditLoad } from "./LoadAudit.ts"
import { type ClusterNode, Nodes } from "./Nodes.ts"
import type { LoadRecord, LoadSetup, MemberRequest, TimedCall } from "./programs/Record.ts"
import type { RolloutRequest } from "./programs/rollout.ts"
import type { Project } from "./Projects.ts"
import type { Trial, TrialSetup } from "./Trial.ts"

/** A leader allows an early election only once the last one, and its followers' late answers, are this long ago. */
const restMs = 13_000
/** Below the election timeout, which a failover cannot reach unless the leader was suspected. */
const pauseLimitMs = 900
const silentFaults: ReadonlyArray<FaultName> = ["stopped", "cut-from-all"]
const rounds = 3

const blocks = { ms: 500, leastGapMs: 2000, spreadMs: 2000, forMs: 90_000 }

/** A fault, from its start until the cluster had recovered, by the wall clock. */
interface Outage {
  readonly name: FaultName
  readonly node: ClusterNode
  readonly from: number
  readonly to: number
}

/** Call it before the nodes start. */
export const embedNodes = (nodes: Nodes, { directory }: Project, ...flags: ReadonlyArray<string>): void =>
  nodes.all.forEach((node, i) => {
    const setup: LoadSetup = { endpoints: [], token: undefined, number: 10 + i }
    node.program = [process.execPath, join(directory, "member.ts"), JSON.stringify(setup), ...flags]
    node.hasIpc = true
  })

/** Sends a message to the service of a node, and returns its reply. */
export const ask = async ({ child, id }: ClusterNode, request: MemberRequest | RolloutRequest): Promise<unknown> => {
  if (child?.connected !== true) throw new Violation(`${id} has ended`)
  child.send(request)
  // Otherwise each request would leave a listener for the exit.
  const waiting = new AbortController()
  const { signal } = waiting
  const exit = once(child, "exit", { signal }).then(() => undefined)
  const message = await Promise.race([once(child, "message", { signal }), exit]).finally(() => waiting.abort())
  if (message === undefined) throw new Violation(`${id} has ended`)
  return message[0]
}

const finishLoads = ({ all }: Nodes): Promise<ReadonlyArray<LoadRecord>> =>
  Promise.all(all.map(async (node) => {
    const record = await ask(node, "finish") as LoadRecord
    writeFileSync(`${node.dataDir}.load.json`, JSON.stringify(record))
    return record
  }))

const endsIn = ({ from, to }: Outage, { at, ms }: TimedCall): boolean => at + ms >= from && at + ms <= to

/** The longest call that began in the first second of the outage, or was open then. Below 100 ms, it is 0. */
const findPause = ({ from }: Outage, calls: ReadonlyArray<TimedCall>): number =>
  Math.max(0, ...calls.filter(({ at, ms }) => at < from + 1000 && at + ms >= from).map(({ ms }) => ms))

export const silenceLeaders = async (trial: Trial, { current, faults }: TrialSetup): Promise<void> => {
  const { figures, nodes, problems } = trial
  await Promise.all(nodes.all.map((node) => ask(node, { blockMs: 0, blocksAt: [] })))
  await trial.startLoads(current, ["direct"], { holdsLock: true })
  const names = silentFaults.filter((name) => faults?.includes(name) ?? true)
  const outages: Array<Outage> = []
  for (const name of Array.from({ length: rounds }, () => names).flat()) {
    await sleep(restMs)
    const { leader: node } = await nodes.waitUntilWhole()
    const from = await trial.inflict(name, node)
    outages.push({ name, node, from, to: Date.now() + restMs / 2 })
  }
  const records = await finishLoads(nodes)
  const [client] = await trial.audit()
  nodes.all.forEach((node, i) => {
    // A service that is frozen or cut off may fail its calls and lose its lock, but no answer may be wrong.
    const own = outages.filter((outage) => outage.node === node)
    const failed = records[i]!.failed.filter((call) => !own.some((outage) => endsIn(outage, call)))
    problems.push(...auditLoad({ ...records[i]!, failed }, trial.describeTime).map((text) => `${node.id}: ${text}`))
    figures.push(atMost(`${node.id}: failed calls of ${records[i]!.calls}, outside its faults`, failed.length, 0, ""))
  })
  const listCalls = (way: string, { node }: Outage): ReadonlyArray<TimedCall> =>
    way === "client"
      ? client!.slow.filter(({ name }) => name === "set")
      : records.filter((_, i) => nodes.all[i] !== node).flatMap(({ slow }) => slow.filter(({ name }) => name === way))
  for (const name of names) {
    for (const way of ["client", "embedded", "http", "redis"]) {
      const pauses = outages.filter((one) => one.name === name).map((one) => findPause(one, listCalls(way, one)))
      if (percentile(pauses, 50) === 0) problems.push(`${name}, ${way}: no call has noticed the fault`)
      figures.push(
        atMost(`${name}, ${way}: median of ${pauses.join(", ")}`, percentile(pauses, 50), pauseLimitMs, "ms")
      )
    }
  }
}

const drawBlocks = (from: number): ReadonlyArray<number> => {
  const times = [from + Math.random() * blocks.spreadMs]
  while (times.at(-1)! < from + blocks.forMs) {
    times.push(times.at(-1)! + blocks.leastGapMs + Math.random() * blocks.spreadMs)
  }
  return times
}

/** Calls below 100 ms are only counted, so they count as that. */
const summarize = (records: ReadonlyArray<LoadRecord>): { calls: number; failed: number; p99: number } => {
  const calls = records.reduce((sum, record) => sum + record.calls, 0)
  const long = records.flatMap(({ failed, slow }) => [...failed, ...slow]).map(({ ms }) => ms)
  const p99 = percentile([...long, ...Array.from({ length: calls - long.length }, () => 100)], 99)
  return { calls, failed: records.flatMap(({ failed }) => failed).length, p99 }
}

/** A cluster of the release runs at the same time, and its services are blocked at the same moments. */
export const blockAllServices = async (trial: Trial, { directory, release }: TrialSetup): Promise<void> => {
  const older = new Nodes(directory, trial.hosts, { program: release!.program, idPrefix: "old" })
  embedNodes(older, release!)
  await older.form()
  const from = Date.now() + restMs
  const plans = older.all.map((): MemberRequest => ({ blockMs: blocks.ms, blocksAt: drawBlocks(from) }))
  const measure = async (nodes: Nodes) => {
    const before = await nodes.waitUntilWhole()
    await Promise.all(nodes.all.map((node, i) => ask(node, plans[i]!)))
    await sleep(from + blocks.forMs - Date.now())
    const summary = summarize(await finishLoads(nodes))
    return { ...summary, terms: (await nodes.waitUntilWhole()).term - before.term }
  }
  const [own, old] = await Promise.all([measure(trial.nodes), measure(older)])
  trial.figures.push(
    info(`release: failed calls of ${old.calls}`, old.failed, ""),
    info("release: p99", old.p99, "ms"),
    info("release: new terms", old.terms, ""),
    atMost(`failed calls of ${own.calls}`, own.failed, old.failed, ""),
    // A tenth allows for different leaders, whose blocks overlap in different ways.
    atMost("p99", own.p99, Math.round(1.1 * old.p99), "ms"),
    info("new terms", own.terms, "")
  )
}

/**
 * The process that the meter counts. Three nodes and their callers share its main thread, with real SSH, LMDB and
 * worker threads. All times here are on the clock of `native/clock.c`, so waiting takes no real time.
 */
import type * as Promises from "@distkv/promises"
import { randomUUID } from "node:crypto"
import { writeFileSync } from "node:fs"
import { createRequire, syncBuiltinESMExports } from "node:module"
import { getPriority } from "node:os"
import { setTimeout as sleep } from "node:timers/promises"
import { setFlagsFromString } from "node:v8"
import threads, { type WorkerOptions } from "node:worker_threads"
import { type Cluster, fillKeys, type Load, loads } from "./Loads.ts"
import { type Row, type RowName, rows } from "./Rows.ts"

export interface Assignment {
  /** The file of `distkv/promises`. */
  readonly entry: string
  /** A project with `bullmq` and `ioredis`, if a row needs them. */
  readonly clients: string | undefined
  readonly names: ReadonlyArray<RowName>
  readonly ports: ReadonlyArray<Record<"raft" | "redis" | "http", number>>
  /** Makes a tenth of the steps, without a warm-up. */
  readonly isQuick: boolean
  /** Gets the number of the event loop's polls in each row, after all have succeeded. */
  readonly pollsFile: string
}

const { clients, entry, isQuick, names, pollsFile, ports } = JSON.parse(process.argv[2]!) as Assignment
const host = "127.0.0.1"
const checkpointMs = 1200
/** The shares of each row's steps. Rows take turns, so that shared code is compiled for all of them. */
const warmUps = isQuick ? [] : [0.1, 0.5, 0.5]

/** These two reach `native/clock.c`, which explains the detour. */
const beginRow = (): number => getPriority(-1)
const endRow = (): number => getPriority(-2)

const collectYoungGarbage = (): void => gc!({ type: "minor" })

/**
 * Lets each thread that runs a text collect its young garbage twice at the end of that text. Its first collections move
 * all that it has loaded, which happens once in its life, and would otherwise add several percent to an arbitrary row.
 * That covers the threads for commits. Those for files stay in their loop, and so get there only when they end.
 */
const collectAtThreadStarts = (): void => {
  const collect = `\n;gc({ type: "minor" })`
  threads.Worker = class extends threads.Worker {
    constructor(program: string | URL, options?: WorkerOptions) {
      super(options?.eval ? `${String(program)}${collect}${collect}` : program, options)
    }
  }
  syncBuiltinESMExports()
}

/** Ends the process if a call hangs, since the nodes would idle for ever. */
const withDeadline = <A>(what: string, work: Promise<A>): Promise<A> => {
  const timer = setTimeout(() => {
    throw new Error(`${what} has not ended within 90 simulated seconds`)
  }, 90_000)
  return work.finally(() => clearTimeout(timer))
}

const openCluster = async (): Promise<Cluster> => {
  const { connect, open } = createRequire(entry)(entry) as typeof Promises
  const needs = new Set(names.map((name) => rows[name].needs))
  const common = { peers: ports.map(({ raft }) => `${host}:${raft}`), secret: randomUUID(), logLevel: "error" } as const
  const nodes = await Promise.all(ports.map(({ http, raft, redis }, i) =>
    open({
      ...common,
      dataDir: `data-${i}`,
      raft: { host, port: raft },
      ...needs.has("redis") && { redis: { host, port: redis } },
      ...needs.has("http") && { http: { host, port: http } }
    })
  ))
  for (;; await sleep(500)) {
    const statuses = await Promise.all(nodes.map((node) => node.status()))
    const leading = statuses.find(({ role }) => role === "leader")
    if (leading?.members.filter(({ standing }) => standing === "voter").length !== nodes.length) continue
    const findNode = (id: string): Promises.DistKv => nodes[statuses.findIndex(({ nodeId }) => nodeId === id)]!
    // Always the first in the leader's list, so that messages have the same order in each run.
    const follower = findNode(leading.members.find(({ id }) => id !== leading.nodeId)!.id)
    const loadClient = (name: string): unknown => createRequire(`${clients}/`)(name)
    return { leader: findNode(leading.nodeId), follower, connect, loadClient }
  }
}

const takeSteps = async ({ step }: Load, { everyMs, steps, writes }: Row, share: number): Promise<void> => {
  const began = Date.now()
  for (let i = 0; i < Math.round(share * steps); i++) {
    await step(i)
    await sleep(Math.max(1, began + (i + 1) * everyMs - Date.now()))
  }
  if (writes) await sleep(checkpointMs)
}

const warmUp = async (cluster: Cluster, name: RowName, share: number): Promise<void> => {
  const load = await loads[name](cluster)
  await takeSteps(load, rows[name], share)
  await load.close?.()
}

/** Returns the number of polls. */
const countRow = async (cluster: Cluster, name: RowName): Promise<number> => {
  const load = await loads[name](cluster)
  await load.step(0)
  // Periodic work then falls at the same places in each run, and no earlier checkpoint is counted.
  await sleep(2000 - Date.now() % 1000)
  // Objects leave the young generation at their second collection.
  collectYoungGarbage()
  collectYoungGarbage()
  beginRow()
  await takeSteps(load, rows[name], isQuick ? 0.1 : 1)
  collectYoungGarbage()
  const polls = endRow()
  await load.close?.()
  return polls
}

collectAtThreadStarts()
const cluster = await withDeadline("the start", openCluster())
await withDeadline("writing the keys", fillKeys(cluster))
const { term } = await cluster.leader.status()
console.error("warming up")
for (const share of warmUps) for (const name of names) await withDeadline(name, warmUp(cluster, name, share))
// One compilation would cost as much as many calls.
for (const flag of ["--no-maglev", "--no-sparkplug", "--max-optimized-bytecode-size=0"]) setFlagsFromString(flag)
const polls: Array<number> = []
for (const name of names) {
  console.error(`counting ${name}`)
  polls.push(await withDeadline(name, countRow(cluster, name)))
}
if ((await cluster.leader.status()).term !== term) throw new Error("the leader has changed, so the counts are wrong")
writeFileSync(pollsFile, JSON.stringify(polls))
// An orderly exit would unmap LMDB's shortened maps, and other memory with them.
process.kill(process.pid, "SIGKILL")

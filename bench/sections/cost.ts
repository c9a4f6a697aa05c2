/**
 * The resources that the published program needs: memory and processor when idle, bytes on disk and on the wire, and
 * the run time of commands.
 */
import { cpuMicros, end, maximum, minimum, programFile, readMemory, spawnChild } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { rmSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { fromSources } from "../clusters/Bundle.ts"
import { etcd, etcdContender } from "../clusters/EtcdCluster.ts"
import { httpContender, servers } from "../clusters/Servers.ts"
import { bytesWritten, wireBytes } from "../clusters/Usage.ts"
import { type Cluster, type Contender, writesBy } from "../Contender.ts"
import type { Options } from "../Options.ts"
import { type Findings, reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { makePlan, measureLoad, type Plan, type Testbed, warmUp, withStableLeader, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { findTools, needWrk } from "../Tools.ts"

const keyBytes = 12
const valueBytes = 256

/** One sample of an idle cluster. */
interface Idle {
  readonly cluster: string
  readonly residentMb: number
  readonly anonymousMb: number
  /** Per cent of a processor, the median of the nodes. */
  readonly percent: number
}

const idle = async (testbed: Testbed, cluster: Cluster, seconds: number): Promise<Idle> => {
  await testbed.wake([cluster])
  const pids = cluster.processes().map(({ pid }) => pid)
  const before = pids.map(cpuMicros)
  await sleep(seconds * 1000)
  const used = pids.map((pid, i) => (cpuMicros(pid) - (before[i] ?? 0)) / seconds / 10_000)
  const memory = pids.map(readMemory)
  return {
    cluster: cluster.name,
    residentMb: median(memory.map(({ resident }) => resident)) / 1e6,
    anonymousMb: median(memory.map(({ anonymous }) => anonymous)) / 1e6,
    percent: median(used)
  }
}

/** The bytes that one load wrote and sent, per byte stored. */
interface Bytes {
  readonly clients: number
  readonly contender: string
  readonly perSecond: number
  /** Of all nodes together. */
  readonly onDisk: number
  readonly onWire: number
}

/** A contender, with the ports of its traffic between nodes. */
interface Writer {
  readonly contender: Contender
  readonly ports: () => ReadonlyArray<number>
}

const measureBytes = async (
  testbed: Testbed,
  { contender, ports }: Writer,
  clients: number,
  { seconds, warmUp: warmSeconds }: Pick<Plan, "seconds" | "warmUp">
): Promise<Bytes | undefined> => {
  const level = writesBy(clients)
  await testbed.wake(contender.clusters)
  await warmUp(contender, level, warmSeconds)
  return withStableLeader(contender.clusters, async () => {
    const [disk, wire] = [bytesWritten(testbed.folder), wireBytes(ports())]
    const { operations, perSecond } = await measureLoad(contender, level, seconds * 1000)
    await sleep(1500) // for delayed writes, such as a checkpoint
    const stored = operations * (keyBytes + valueBytes)
    return {
      clients,
      contender: contender.name,
      perSecond,
      onDisk: (bytesWritten(testbed.folder) - disk) / stored,
      onWire: (wireBytes(ports()) - wire) / stored
    }
  })
}

/** Groups in the order in which they first appear. */
const groupBy = <A>(
  all: ReadonlyArray<A>,
  key: (one: A) => string
): ReadonlyArray<ReadonlyArray<A>> => [...Map.groupBy(all, key).values()]

const idleRow = (all: ReadonlyArray<Idle>) => [
  all[0]?.cluster ?? "",
  whole(median(all.map(({ residentMb }) => residentMb))),
  whole(median(all.map(({ anonymousMb }) => anonymousMb))),
  median(all.map(({ percent }) => percent)).toFixed(1)
]

const bytesRow = (all: ReadonlyArray<Bytes>) => {
  const [disk, wire] = [all.map(({ onDisk }) => onDisk), all.map(({ onWire }) => onWire)]
  return [
    String(all[0]?.clients),
    all[0]?.contender ?? "",
    whole(median(all.map(({ perSecond }) => perSecond))),
    median(disk).toFixed(1),
    median(wire).toFixed(2),
    `${minimum(wire).toFixed(2)}–${maximum(wire).toFixed(2)}`
  ]
}

const timeCommand = (args: ReadonlyArray<string>, env: Readonly<Record<string, string>> = {}): number => {
  const began = performance.now()
  execFileSync(process.execPath, [...args], { stdio: "ignore", env: { ...process.env, ...env } })
  return performance.now() - began
}

/** The time from starting a node in an empty directory until it has created its keys and a cluster, and is ready. */
const firstStart = async (folder: string): Promise<number> => {
  const began = performance.now()
  const listening = ["--raft", "127.0.0.1:0", "--http", "127.0.0.1:0"]
  const args = [
    programFile,
    "start",
    "--json",
    "--log-level",
    "none",
    "--bootstrap",
    "--data-dir",
    folder,
    ...listening
  ]
  const child = spawnChild([process.execPath, ...args], { stdio: ["ignore", "pipe", "ignore"] })
  await new Promise((resolve, reject) => {
    child.stdout?.once("data", resolve) // it prints one line, once it is ready
    child.once("exit", (code) => reject(new Error(`distkv start ended with ${String(code)}`)))
  })
  const ms = performance.now() - began
  await end(child)
  rmSync(folder, { recursive: true, force: true })
  return ms
}

/** Times the commands in turns. An empty program is the baseline. */
const timeStartUps = async (testbed: Testbed, endpoint: string, rounds: number) => {
  const status = [programFile, "status", "--endpoint", endpoint]
  const commands: ReadonlyArray<readonly [name: string, time: () => number | Promise<number>]> = [
    ["node, an empty program", () => timeCommand(["-e", "0"])],
    ["distkv --version", () => timeCommand([programFile, "--version"])],
    ["distkv status", () => timeCommand(status)],
    ["distkv status, from the sources", () => timeCommand(status, fromSources)],
    ["distkv start on an empty directory, until ready", () => firstStart(testbed.makePath("first"))]
  ]
  const times = commands.map((): Array<number> => [])
  for (let round = -1; round < rounds; round++) { // round -1 fills the compile cache
    for (const [i, [, time]] of commands.entries()) {
      const ms = await time()
      if (round >= 0) times[i]?.push(ms)
    }
  }
  return commands.map(([name], i) => ({ name, ms: times[i] ?? [] }))
}

const measureAllBytes = async (
  testbed: Testbed,
  all: ReadonlyArray<Writer>,
  plan: Plan
): Promise<ReadonlyArray<Bytes>> => {
  const found: Array<Bytes> = []
  for (const clients of plan.warmUp === 0 ? [64] : [1, 64, 256]) {
    for (let round = 0; round < plan.rounds; round++) {
      for (const position of all.keys()) {
        const one = all[(position + round) % all.length]
        const seconds = { seconds: plan.seconds, warmUp: round === 0 ? plan.warmUp : Math.min(1, plan.warmUp) }
        const bytes = one === undefined ? undefined : await measureBytes(testbed, one, clients, seconds)
        if (bytes === undefined) continue
        console.error(`round ${round + 1}, ${clients}, ${bytes.contender}: ${whole(bytes.perSecond)}/s`)
        found.push(bytes)
      }
    }
  }
  return found
}

const makeFindings = (
  rounds: number,
  idles: ReadonlyArray<Idle>,
  bytes: ReadonlyArray<Bytes>,
  starts: Awaited<ReturnType<typeof timeStartUps>>
): Findings => ({
  notes: [
    "CPU per call is in the tables of each load; memory per million keys is in the section growth",
    `medians of ${rounds} rounds, each with one turn per contender`,
    "a write stores a key of 12 bytes and a value of 256; disk counts all writes of three nodes to the volume, and " +
    "wire all traffic between the nodes, including acknowledgements",
    "distkv fills its log segments in advance, 16 MiB at a time, so the log is written twice, and a whole segment " +
    "can fall into a short measurement"
  ],
  tables: [
    {
      title: "Idle, without data",
      heads: ["", "resident MB per node", "of which anonymous", "% of a processor per node"],
      rows: groupBy(idles, ({ cluster }) => cluster).map(idleRow)
    },
    {
      title: "Bytes per byte stored",
      heads: ["clients", "", "writes/s", "on disk, all", "on the wire, all", "min–max"],
      rows: groupBy(bytes, ({ clients, contender }) => `${clients} ${contender}`).map(bytesRow)
    },
    {
      title: "Run time, ms",
      heads: ["", "median", "min", "max"],
      rows: starts.map(({ ms, name }) => [name, ...[median(ms), minimum(ms), maximum(ms)].map(whole)])
    }
  ],
  charts: [],
  raw: { idles, bytes, starts }
})

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const plan = makePlan(options, { seconds: 4 })
  needWrk("cost")
  const { print, save } = reporter("cost", cost.title, options)
  const http = servers(testbed.makePath("http"))
  const other = findTools().etcd ? etcd(testbed.makePath("etcd")) : undefined
  const both: ReadonlyArray<Cluster> = other === undefined ? [http] : [http, other]
  for (const cluster of both) await testbed.start([cluster])
  const idles: Array<Idle> = []
  for (let round = 0; round < plan.rounds; round++) {
    for (const cluster of both) idles.push(await idle(testbed, cluster, options.quick ? 1 : 5))
  }
  const writers: ReadonlyArray<Writer> = [
    { contender: httpContender(http, "leader"), ports: http.peerPorts },
    ...other === undefined ? [] : [{ contender: etcdContender(other, "leader"), ports: other.peerPorts }]
  ]
  const bytes = await measureAllBytes(testbed, writers, plan)
  await testbed.wake([http])
  const endpoint = `http://${http.addresses("leader")[0] ?? ""}`
  const starts = await timeStartUps(testbed, endpoint, options.quick ? 3 : 15)
  print(save(makeFindings(plan.rounds, idles, bytes, starts)))
}

export const cost: Section = {
  name: "cost",
  title: "Resource use",
  about: "memory and processor when idle, bytes on disk and on the wire, start-up of a command",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

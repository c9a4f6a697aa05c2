/** Speed, memory and restart time as the data grows. */
import { readMemory } from "@distkv/harness"
import { etcd, etcdContender } from "../clusters/EtcdCluster.ts"
import { httpContender, servers } from "../clusters/Servers.ts"
import { diskUsage } from "../clusters/Usage.ts"
import { type Contender, readsBy, type Restarting, writesBy } from "../Contender.ts"
import type { Options } from "../Options.ts"
import { type Findings, reporter } from "../report/Report.ts"
import { type ChartAxis, makeCharts, median, summarize, summaryTable, whole } from "../report/Summary.ts"
import { type Group, makePlan, type Measurement, type Plan, run, type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { findTools, needWrk } from "../Tools.ts"

/** Memory and disk of a node: the median of the nodes. */
interface Usage {
  readonly residentMb: number
  readonly anonymousMb: number
  readonly diskMb: number
}

/** After all nodes were killed at once: the time until all listen, and until each answers a linearizable read. */
interface Restart {
  readonly listensSeconds: number
  readonly servesSeconds: number
}

/** The results for one size of the data. */
interface Size {
  readonly name: string
  readonly keys: number
  readonly when: "filled" | "used"
  readonly fillSeconds: number | null
  /** One sample after the fill, or one after each round of the load. */
  readonly weights: ReadonlyArray<Usage>
  readonly restarts: ReadonlyArray<Restart>
}

const mb = 1_000_000

/** The baseline for the growing cluster. */
const smallName = "10,000 keys"

const measureUsage = (cluster: Restarting): Usage => {
  const memory = cluster.processes().map(({ pid }) => readMemory(pid))
  return {
    residentMb: median(memory.map(({ resident }) => resident)) / mb,
    anonymousMb: median(memory.map(({ anonymous }) => anonymous)) / mb,
    diskMb: median(cluster.folders().map(diskUsage)) / mb
  }
}

const restart = async (cluster: Restarting): Promise<Restart> => {
  const ids = cluster.ids()
  await Promise.all(ids.map(cluster.kill))
  const began = performance.now()
  await Promise.all(ids.map(cluster.restart))
  const listensSeconds = (performance.now() - began) / 1000
  await cluster.serves()
  const servesSeconds = (performance.now() - began) / 1000
  await cluster.ready()
  console.error(`${cluster.name}: serves ${servesSeconds.toFixed(1)} s after its start`)
  return { listensSeconds, servesSeconds }
}

/** The clusters take turns, so that other work on the machine affects them alike. */
const restartAll = async (testbed: Testbed, clusters: ReadonlyArray<Restarting>, rounds: number) => {
  const restarts = new Map<Restarting, Array<Restart>>(clusters.map((cluster) => [cluster, []]))
  for (let round = 0; round < rounds; round++) {
    for (const cluster of clusters) {
      await testbed.wake([cluster])
      restarts.get(cluster)?.push(await restart(cluster))
    }
  }
  return restarts
}

const sizeRow = ({ fillSeconds, keys, name, restarts, weights, when }: Size) => {
  const usage = (pick: (usage: Usage) => number) => whole(median(weights.map(pick)))
  const seconds = (pick: (restart: Restart) => number) =>
    restarts.length === 0 ? "" : median(restarts.map(pick)).toFixed(1)
  return [
    whole(keys),
    `${name}, ${when}`,
    fillSeconds === null ? "" : whole(fillSeconds),
    usage(({ residentMb }) => residentMb),
    usage(({ anonymousMb }) => anonymousMb),
    usage(({ diskMb }) => diskMb),
    seconds(({ listensSeconds }) => listensSeconds),
    seconds(({ servesSeconds }) => servesSeconds)
  ]
}

const sizeHeads = [
  "keys",
  "",
  "filled in s",
  "resident MB per node",
  "of which anonymous",
  "disk MB per node",
  "restart: listens s",
  "serves s"
]

const withKeys = (contender: Contender, keys: number): Contender => ({
  ...contender,
  load: (level, ms) => contender.load({ ...level, keys }, ms)
})

const overKeys: ChartAxis = {
  label: "keys",
  scale: "log",
  x: ({ label }) => Number(label.split(" ")[0]?.replaceAll(",", "")),
  series: ({ contender }) => contender
}

const fillTo = async (testbed: Testbed, cluster: Restarting, keys: number, from: number): Promise<Size> => {
  await testbed.start([cluster])
  await testbed.wake([cluster])
  const began = performance.now()
  await cluster.fill(keys, 256, from)
  const fillSeconds = (performance.now() - began) / 1000
  console.error(`${cluster.name}: ${keys} keys after ${fillSeconds.toFixed(1)} s`)
  return { name: cluster.name, keys, when: "filled", fillSeconds, weights: [measureUsage(cluster)], restarts: [] }
}

const makeFindings = (sizes: ReadonlyArray<Size>, measurements: ReadonlyArray<Measurement>, plan: Plan): Findings => {
  const summaries = summarize(measurements, (name) => name === "etcd" ? "etcd" : smallName)
  const kind = (word: string) => summaries.filter(({ label }) => label.includes(word))
  return {
    notes: [
      `256-byte values, 64 clients at the leader, ${plan.rounds} rounds; ratio: to a cluster of 10,000 keys in the ` +
      "same round",
      "filled: after the keys were written, to nodes that were restarted at the previous size; used: after each " +
      "round of the load, median",
      `a restart kills all nodes at once, ${plan.rounds} times in turns, median; it ends when each node answers a ` +
      "linearizable read, and a new leader needs an election timeout of 1 s"
    ],
    tables: [
      summaryTable("Speed", "keys", summaries),
      { title: "Memory, disk and restart", heads: sizeHeads, rows: sizes.map(sizeRow) }
    ],
    charts: [
      ...makeCharts("growth-writes", "Writes by 64 clients", overKeys, kind("writing")),
      ...makeCharts("growth-reads", "Linearizable reads by 64 clients", overKeys, kind("reading"))
    ],
    raw: { sizes, measurements }
  }
}

const grow = async (testbed: Testbed, options: Options): Promise<void> => {
  const plan = makePlan(options, { seconds: 3 })
  const { print, save } = reporter("growth", growth.title, options)
  needWrk("growth")
  const small = servers(testbed.makePath("small"), { name: smallName })
  const large = servers(testbed.makePath("large"), { name: "http" })
  const other = findTools().etcd ? etcd(testbed.makePath("etcd")) : undefined
  const growing: ReadonlyArray<Restarting> = other === undefined ? [large] : [large, other]
  const contenders = [
    httpContender(large, "leader"),
    // The baseline keeps its 10,000 keys at every size.
    withKeys(httpContender(small, "leader"), 10_000),
    ...other === undefined ? [] : [etcdContender(other, "leader")]
  ]
  const sizes: Array<Size> = []
  const measurements: Array<Measurement> = []
  await testbed.start([small])
  await small.fill(10_000, 256)
  let before = 0
  for (const keys of options.keys ?? (options.quick ? [20_000] : [10_000, 100_000, 1_000_000, 3_000_000])) {
    for (const cluster of growing) sizes.push(await fillTo(testbed, cluster, keys, before))
    const groups: ReadonlyArray<Group> = [
      { label: `${whole(keys)} writing`, level: { ...writesBy(64), keys }, contenders },
      { label: `${whole(keys)} reading`, level: { ...readsBy(64, "linearizable"), keys }, contenders }
    ]
    const weights = growing.map((): Array<Usage> => [])
    const after = () => growing.forEach((cluster, i) => weights[i]?.push(measureUsage(cluster)))
    for (const measurement of await run(testbed, groups, plan, after)) measurements.push(measurement)
    const restarts = await restartAll(testbed, growing, plan.rounds)
    for (const [i, cluster] of growing.entries()) {
      const used = { name: cluster.name, keys, when: "used", fillSeconds: null } as const
      sizes.push({ ...used, weights: weights[i] ?? [], restarts: restarts.get(cluster) ?? [] })
    }
    before = keys
    save(makeFindings(sizes, measurements, plan))
  }
  print(save(makeFindings(sizes, measurements, plan)))
}

export const growth: Section = {
  name: "growth",
  title: "Data growth",
  about: "10 thousand to 3 million keys: speed, memory, disk, restart",
  run: (options) => withTestbed(options, (testbed) => grow(testbed, options))
}

/**
 * The public client with its defaults, beside etcd's Go client and npm's `etcd3`. Unlike in other sections, idle
 * clusters are not paused: a client would take its paused nodes for failed ones.
 */
import { encryption } from "@distkv/transport-ssh"
import { setTimeout as sleep } from "node:timers/promises"
import { type ClientContender, clientContender } from "../clusters/Clients.ts"
import { etcd, etcdContender } from "../clusters/EtcdCluster.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { clusterCpuMicros } from "../clusters/Usage.ts"
import { type Contender, type Level, readsBy, writesBy } from "../Contender.ts"
import type { Options } from "../Options.ts"
import { makeCallTable, makeWatchTable, type WatchRound } from "../report/ClientTables.ts"
import { reporter } from "../report/Report.ts"
import { compareWithTargets } from "../report/Targets.ts"
import {
  describeWarmUp,
  type Group,
  makePlan,
  measureLoad,
  type Measurement,
  type Plan,
  type Testbed,
  warmUp,
  warmUpByCount,
  withStableLeader,
  withTestbed
} from "../Rounds.ts"
import { type Section, selectContenders } from "../Section.ts"

const allRows = ["writes", "reads", "locks", "transfers", "watches"]

/** Seconds of the same load before each later measurement. Background work of the last contender ends in them. */
const rewarmSeconds = 0.4

/** The endpoints have a fixed order, so the client has to find the leader by itself. */
const connectTo = (cluster: Servers, kind: "client" | "promises"): ClientContender =>
  clientContender(
    kind,
    `distkv's ${
      kind === "client" ? "Effect" : "Promise"
    } API with its defaults and all three endpoints, in one process`,
    cluster,
    () => cluster.addresses("all").toSorted().map((address) => `http://${address}`)
  )

/** Among 10,000 accounts, callers rarely meet. Among ten, most have rivals. */
const composeTransfers = (promises: Contender, npm: Contender): ReadonlyArray<Group> => {
  const handwritten: Contender = {
    ...promises,
    name: "handwritten",
    describe: "distkv's Promise API with a loop over getMany and txn, in place of transaction",
    load: (level, ms) => promises.load({ ...level, transfer: "handwritten" }, ms)
  }
  return ([[64, 10_000], [16, 10], [1, 10_000]] as const).map(([callers, keys]) => ({
    label: `${callers} transferring, ${keys} accounts`,
    level: { ...writesBy(callers), keys, prefix: "account-", transfer: "function" },
    contenders: [promises, handwritten, npm]
  }))
}

const composeGroups = (testbed: Testbed, options: Options, own: Contender, rows: ReadonlyArray<string>) => {
  const other = etcd(testbed.makePath("etcd"))
  const promises = connectTo(servers(testbed.makePath("http")), "promises")
  const go = etcdContender(other, "leader")
  const goKept: Contender = {
    ...go,
    name: "etcd, kept session",
    describe: "the same with one session for each caller; `etcd` has a new one for each lock, as `withLock` does",
    load: (level, ms) => go.load({ ...level, lock: "kept" }, ms)
  }
  const findLeader = () => other.endpoints("leader").map((address) => `http://${address}`)
  const npm = clientContender("etcd3", "npm's etcd3 at the leader, in one process", other, findLeader)
  const chooseContenders = (callers: number) =>
    callers === 1 ? [own, npm] : callers > 64 ? [own, go] : [own, promises, go, npm]
  // Many callers come first. They warm the servers up for one caller, who would need many seconds for that.
  const calls = (verb: string, makeLevel: (callers: number) => Level): ReadonlyArray<Group> =>
    (options.clients ?? (options.quick ? [64] : [64, 256, 1])).map((callers) => ({
      label: `${callers} ${verb}`,
      level: makeLevel(callers),
      contenders: chooseContenders(callers)
    }))
  const locks = (options.clients ?? (options.quick ? [1] : [65, 1])).map((callers): Group => ({
    label: `${callers} locking`,
    level: { ...writesBy(callers), keys: 1, lock: "new" },
    contenders: [own, go, goKept]
  }))
  return selectContenders([
    ...rows.includes("writes") ? calls("writing", writesBy) : [],
    ...rows.includes("reads") ? calls("reading", (callers) => readsBy(callers, "linearizable")) : [],
    ...rows.includes("locks") ? locks : [],
    ...rows.includes("transfers") ? composeTransfers(promises, npm) : []
  ], options)
}

const measureRound = async (groups: ReadonlyArray<Group>, plan: Plan, round: number) => {
  const measurements: Array<Measurement> = []
  for (const { contenders, label, level } of groups) {
    for (const position of contenders.keys()) {
      const contender = contenders[(position + round - 1) % contenders.length]!
      if (round > 1) await warmUp(contender, level, rewarmSeconds)
      else await warmUpByCount((ms) => contender.load(level, ms), plan.warmUp)
      const taken = await withStableLeader(contender.clusters, () => measureLoad(contender, level, plan.seconds * 1000))
      if (taken === undefined) continue
      console.error(`round ${round}, ${label}, ${contender.name}: ${Math.round(taken.perSecond)}/s`)
      measurements.push({ label, round, ...taken })
    }
  }
  return measurements
}

/** Measures two clusters with a client each at the same time. One of the clients has idle watches. */
const measureWatches = async (testbed: Testbed, options: Options, plain: ClientContender, plan: Plan) => {
  const watches = options.keys?.[0] ?? (options.quick ? 100 : 10_000)
  const watched = connectTo(servers(testbed.makePath("watched"), { name: "watched" }), "client")
  const clusters = [...plain.clusters, ...watched.clusters]
  await testbed.start(clusters)
  await testbed.wake(clusters)
  await plain.load(writesBy(1), 100)
  await watched.watch(watches)
  // V8 collects the garbage of the start about eight seconds later.
  await sleep(options.quick ? 0 : 10_000)
  const rounds: Array<WatchRound> = []
  for (let round = 0; round < plan.rounds; round++) {
    const [began, before] = [performance.now(), clusters.map(clusterCpuMicros)]
    await sleep(options.quick ? 500 : 4_000)
    const micros = (performance.now() - began) * 1000
    const use = (at: number) => (clusterCpuMicros(clusters[at]!) - before[at]!) / micros
    rounds.push({ watches, plain: { servers: use(0), client: use(1) }, watched: { servers: use(2), client: use(3) } })
  }
  const ended = await watched.watch(0)
  if (ended > 0) throw new Error(`${ended} idle watches ended`)
  for (const cluster of watched.clusters.toReversed()) await testbed.stop(cluster)
  return rounds
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const rows = options.rows ?? allRows
  const unknown = rows.find((row) => !allRows.includes(row))
  if (unknown !== undefined) throw new Error(`--rows: ${unknown} is not one of ${allRows.join(", ")}`)
  const usual = makePlan(options, { seconds: 1.5 })
  const plan = { ...usual, warmUp: options.warmUp ?? Math.min(usual.warmUp, 2) }
  const { print, save } = reporter("client", client.title, options)
  const own = connectTo(servers(testbed.makePath("http")), "client")
  const groups = composeGroups(testbed, options, own, rows)
  const contenders = [...new Set(groups.flatMap((group) => group.contenders))]
  const watchRounds = rows.includes("watches") ? await measureWatches(testbed, options, own, plan) : []
  const clusters = [...new Set(contenders.flatMap((contender) => contender.clusters))]
  await testbed.start(clusters)
  await testbed.wake(clusters)
  const needKeys = groups.filter(({ level }) => level.transfer === undefined).flatMap((group) => group.contenders)
  for (const cluster of new Set(needKeys.map((one) => one.clusters[0]!))) await cluster.fill(10_000, 256)
  const raw = { measurements: [] as Array<Measurement>, watchRounds }
  const conclude = () => {
    const targets = compareWithTargets("client", encryption, raw)
    return save({
      notes: [
        ...contenders.map(({ describe, name }) => `${name}: ${describe}`),
        `rounds: ${plan.rounds} of ${plan.seconds} s, after ${describeWarmUp(plan)} (later ${rewarmSeconds} s)`,
        "a ratio is the median of the rounds; in brackets, the 95 % interval of their geometric mean"
      ],
      tables: [
        makeCallTable(raw.measurements),
        makeWatchTable(watchRounds),
        { ...targets, rows: targets.rows.filter((row) => !row.includes("not measured")) }
      ].filter((table) => table.rows.length > 0),
      charts: [],
      raw
    })
  }
  for (let round = 1; round <= plan.rounds; round++) {
    raw.measurements.push(...await measureRound(groups, plan, round))
    conclude()
  }
  print(conclude())
}

export const client: Section = {
  name: "client",
  title: "The client",
  about: "the public client beside etcd's Go client and etcd3: writes, reads, locks, transfers, idle watches",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

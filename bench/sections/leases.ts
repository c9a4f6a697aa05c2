/** The processor time that leases take while their holders keep them alive, beside etcd's. */
import { cpuMicros } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { setTimeout as sleep } from "node:timers/promises"
import { etcd, type EtcdCluster } from "../clusters/EtcdCluster.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import type { Cluster } from "../Contender.ts"
import { keepByGo, type Keeper, keepOverHttp, type Leases, type LeaseServer } from "../load/LeaseKeeper.ts"
import type { Options } from "../Options.ts"
import { type Findings, reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, type Plan, type Testbed, withStableLeader, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { findTools } from "../Tools.ts"

/** One turn of a contender. */
export interface Holding {
  readonly contender: string
  readonly round: number
  /** Keep-alives per second, and the number that failed. */
  readonly perSecond: number
  readonly errors: number
  /** Milliseconds of processor time a second, of each node, the leader first. */
  readonly cpuMs: ReadonlyArray<number>
}

interface Holder {
  readonly name: string
  readonly rival: string
  readonly describe: string
  readonly cluster: Cluster
  readonly hold: (leases: Leases) => Promise<Keeper>
}

/** Returns null if the lease has ended. */
const call = async (method: string, url: string, body?: unknown): Promise<unknown> => {
  const headers = { "content-type": "application/json" }
  const answer = await fetch(url, body === undefined ? { method } : { method, headers, body: JSON.stringify(body) })
  const text = await answer.text()
  if (answer.status === 404) return null
  if (!answer.ok) throw new Error(`${method} ${url}: ${answer.status} ${text}`)
  return JSON.parse(text)
}

const ours = (cluster: Servers, together: boolean): LeaseServer => {
  const leases = () => `http://${cluster.addresses("leader")[0]}/v1/leases`
  return {
    grant: async (ttlSeconds) => (await call("POST", leases(), { ttl: `${ttlSeconds}s` }) as { id: string }).id,
    keepAlive: async (ids) => {
      if (!together) {
        return await call("POST", `${leases()}/${ids[0]}/keepalive`) === null ? 0 : 1
      }
      const answer = await call("POST", `${leases()}/keepalive`, { ids }) as { leases: ReadonlyArray<{ ttl: unknown }> }
      return answer.leases.filter(({ ttl }) => ttl !== null).length
    },
    revoke: async (id) => void await call("DELETE", `${leases()}/${id}`)
  }
}

const theirs = (cluster: EtcdCluster): LeaseServer => {
  const ask = (what: string, body: unknown) =>
    call("POST", `http://${cluster.endpoints("leader")[0]}/v3/lease/${what}`, body)
  return {
    grant: async (ttlSeconds) => (await ask("grant", { TTL: ttlSeconds }) as { ID: string }).ID,
    // The answer has no TTL if the lease has ended.
    keepAlive: async ([ID]) =>
      (await ask("keepalive", { ID }) as { result: { TTL?: string } }).result.TTL === undefined ? 0 : 1,
    revoke: async (ID) => void await ask("revoke", { ID })
  }
}

const makeHolders = (testbed: Testbed): ReadonlyArray<Holder> => {
  const [http, other] = [servers(testbed.makePath("http")), etcd(testbed.makePath("etcd"))]
  const each = { everyMs: 20, together: false }
  const own: ReadonlyArray<Holder> = [
    {
      name: "http",
      rival: "etcd",
      describe: "distkv, the leases of one process: each half second, those that are due share a request",
      cluster: http,
      hold: (leases) => keepOverHttp(ours(http, true), leases, { everyMs: 500, together: true })
    },
    {
      name: "http, each",
      rival: "etcd's gateway",
      describe: "distkv, a request for each keep-alive",
      cluster: http,
      hold: (leases) => keepOverHttp(ours(http, false), leases, each)
    }
  ]
  return !findTools().etcd ? own : [
    ...own,
    {
      name: "etcd",
      rival: "etcd",
      describe:
        "three etcd nodes, the leases of one process with its Go client, which sends those due each half second",
      cluster: other,
      hold: (leases) => keepByGo(other.generator, other.endpoints("leader")[0] ?? "", leases)
    },
    {
      name: "etcd's gateway",
      rival: "etcd's gateway",
      describe: "three etcd nodes, a request to the HTTP gateway for each keep-alive",
      cluster: other,
      hold: (leases) => keepOverHttp(theirs(other), leases, each)
    }
  ]
}

const turn = async (testbed: Testbed, holder: Holder, leases: Leases, plan: Plan, round: number) => {
  await testbed.wake([holder.cluster])
  const keeper = await holder.hold(leases)
  try {
    await sleep(plan.warmUp * 1000)
    return await withStableLeader([holder.cluster], async (): Promise<Holding> => {
      const pids = holder.cluster.processes().map(({ pid }) => pid)
      const [before, used] = [await keeper.kept(), pids.map(cpuMicros)]
      const began = performance.now()
      await sleep(plan.seconds * 1000)
      const seconds = (performance.now() - began) / 1000
      const cpuMs = pids.map((pid, i) => (cpuMicros(pid) - (used[i] ?? 0)) / 1000 / seconds)
      const after = await keeper.kept()
      const perSecond = (after.operations - before.operations) / seconds
      return { contender: holder.name, round, perSecond, errors: after.errors - before.errors, cpuMs }
    })
  } finally {
    await keeper.end()
  }
}

const sum = (values: ReadonlyArray<number>) => values.reduce((total, value) => total + value, 0)

const formatRow = (holder: Holder, all: ReadonlyArray<Holding>): ReadonlyArray<string> => {
  const of = (name: string) => all.filter(({ contender }) => contender === name)
  const own = of(holder.name)
  const ratios = holder.name === holder.rival ? [] : own.flatMap(({ cpuMs, round }) => {
    const rival = of(holder.rival).find((one) => one.round === round)
    return rival === undefined ? [] : [sum(cpuMs) / sum(rival.cpuMs)]
  })
  const errors = sum(own.map((one) => one.errors))
  return [
    holder.name,
    whole(median(own.map(({ perSecond }) => perSecond))),
    median(own.map(({ cpuMs }) => cpuMs[0] ?? Number.NaN)).toFixed(1),
    median(own.map(({ cpuMs }) => sum(cpuMs))).toFixed(1),
    ratios.length === 0 ? "" : median(ratios).toFixed(2),
    ratios.map((ratio) => ratio.toFixed(2)).join(" "),
    errors === 0 ? "" : whole(errors)
  ]
}

const makeFindings = (
  holders: ReadonlyArray<Holder>,
  { count, ttlSeconds }: Leases,
  plan: Plan,
  holdings: ReadonlyArray<Holding>
): Findings => ({
  notes: [
    ...holders.map(({ describe, name }) => `${name}: ${describe}`),
    `${whole(count)} leases of ${ttlSeconds} s, kept alive at a third of it, at the leader`,
    `${plan.rounds} ${plan.rounds === 1 ? "round" : "rounds"} of ${plan.seconds} s, after ${plan.warmUp} s`,
    "processor time includes the nodes' idle use",
    "ratio: processor time of all nodes, to etcd's Go client or, with a request for each, to etcd's gateway"
  ],
  tables: [
    {
      title: "Leases kept alive",
      heads: ["", "keep-alives/s", "CPU ms/s: leader", "all nodes", "ratio", "each round", "failed"],
      rows: holders.filter(({ name }) => holdings.some(({ contender }) => contender === name))
        .map((holder) => formatRow(holder, holdings))
    },
    compareWithTargets("leases", encryption, { holdings })
  ],
  charts: [],
  raw: { holdings }
})

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const size = options.quick ? { count: 1_000, ttlSeconds: 6 } : { count: 10_000, ttlSeconds: 30 }
  const thirdSeconds = size.ttlSeconds / 3
  const asked = makePlan(options, { seconds: thirdSeconds })
  // The duration is a multiple of a third of the time to live, so each lease gets equally many keep-alives.
  const plan = { ...asked, seconds: Math.ceil(asked.seconds / thirdSeconds) * thirdSeconds }
  const { print, save } = reporter("leases", leases.title, options)
  const holders = makeHolders(testbed).filter(({ name }) => options.only?.includes(name) ?? true)
  if (holders.length === 0) throw new Error("leases: no contender is selected and available")
  for (const { cluster } of holders) await testbed.start([cluster])
  const holdings: Array<Holding> = []
  for (let round = 0; round < plan.rounds; round++) {
    for (const position of holders.keys()) {
      const holder = holders[(position + round) % holders.length]
      const taken = holder === undefined ? undefined : await turn(testbed, holder, size, plan, round + 1)
      if (taken === undefined) continue
      holdings.push(taken)
      console.error(`round ${round + 1}, ${taken.contender}: ${sum(taken.cpuMs).toFixed(1)} ms of CPU a second`)
    }
    save(makeFindings(holders, size, plan, holdings))
  }
  print(save(makeFindings(holders, size, plan, holdings)))
}

export const leases: Section = {
  name: "leases",
  title: "Leases",
  about: "processor time of all nodes while 10,000 leases are kept alive, beside etcd's",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

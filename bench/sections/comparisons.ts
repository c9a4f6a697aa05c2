/** The sections that compare distkv with its rivals, by number of clients and by kind of load. */
import { bareHttp, bareHttpContender } from "../clusters/BareHttp.ts"
import { etcd, type EtcdCluster, etcdContender, gatewayContender } from "../clusters/EtcdCluster.ts"
import { httpContender, servers } from "../clusters/Servers.ts"
import { embeddedContender, etcd3Contender, inMemory, memoryContender, onDisk } from "../clusters/Services.ts"
import { type Cluster, type Contender, type Level, readsBy, roundClients, writesBy, writesOf } from "../Contender.ts"
import type { Options } from "../Options.ts"
import type { ChartAxis } from "../report/Summary.ts"
import { makePlan, type Testbed } from "../Rounds.ts"
import { defineComparison } from "../Section.ts"

const overClients: ChartAxis = {
  label: "clients",
  scale: "log",
  x: ({ label }) => Number(label),
  series: ({ contender }) => contender
}

const selectLevels = (options: Options, all: ReadonlyArray<number>) => options.clients ?? (options.quick ? [64] : all)

/** The numbers of clients for everything that is called over HTTP. */
const httpLevels = [1, 16, 64, 256, 1000]

/** A note on how the numbers of clients are rounded for three nodes. */
const evenlySpread = (levels: ReadonlyArray<number>): string =>
  `spread: ${
    levels.filter((clients) => clients > 1).map((clients) => roundClients(clients, 3)).join(", ")
  } clients instead ` +
  `of ${levels.filter((clients) => clients > 1).join(", ")}, a third at each node, for all contenders`

const ours = (testbed: Testbed) => servers(testbed.makePath("http"))
const theirs = (testbed: Testbed) => etcd(testbed.makePath("etcd"))

/** Fewer than three clients cannot be spread. */
const spreadToo = (clients: number, leader: Contender, spread: Contender) => clients < 3 ? [leader] : [leader, spread]

export const commit = defineComparison(
  "commit",
  "Committed writes",
  "writes in memory, embedded, by HTTP and at etcd, side by side",
  (testbed, options) => {
    const etcdCluster = theirs(testbed)
    const contenders = [
      memoryContender(inMemory()),
      embeddedContender(onDisk(testbed.makePath("embedded")), "leader"),
      { ...httpContender(ours(testbed), options.at), name: "http" },
      { ...etcdContender(etcdCluster, options.at), name: "etcd" }
    ]
    return {
      plan: makePlan(options),
      groups: selectLevels(options, [1, 64, 256]).map((clients) => ({
        label: String(clients),
        level: writesBy(clients),
        contenders
      })),
      filled: [],
      chooseRival: () => "etcd",
      axis: "clients",
      over: overClients
    }
  }
)

/** Further contenders, and their clusters that must be filled. */
interface Others {
  readonly contenders: ReadonlyArray<Contender>
  readonly filled: ReadonlyArray<Cluster>
}

/** Compares distkv and etcd by number of clients, at the leader and spread over all nodes. `others` adds contenders. */
const besideEtcd = (
  name: string,
  title: string,
  about: string,
  makeLevel: (clients: number) => Level,
  others: (testbed: Testbed, other: EtcdCluster) => Others
) =>
  defineComparison(name, title, about, (testbed, options) => {
    const [http, other] = [ours(testbed), theirs(testbed)]
    const [httpLeader, httpSpread] = [httpContender(http, "leader"), httpContender(http, "all")]
    const [etcdLeader, etcdSpread] = [etcdContender(other, "leader"), etcdContender(other, "all")]
    const more = others(testbed, other)
    const levels = selectLevels(options, httpLevels)
    return {
      plan: makePlan(options),
      groups: levels.map((clients) => ({
        label: String(clients),
        level: makeLevel(clients),
        contenders: [
          ...spreadToo(clients, httpLeader, httpSpread),
          ...spreadToo(clients, etcdLeader, etcdSpread),
          ...more.contenders
        ]
      })),
      filled: makeLevel(1).reads > 0 ? [http, other, ...more.filled] : [],
      chooseRival: (name) => name === "http, spread" ? "etcd, spread" : "etcd",
      axis: "clients",
      over: overClients,
      notes: ["ratio: to etcd's Go client at the same nodes", evenlySpread(levels)]
    }
  })

export const writes = besideEtcd(
  "writes",
  "Writes over HTTP",
  "PUT at the leader and spread, beside etcd's Go client and etcd's HTTP gateway",
  writesBy,
  (_, other) => ({ contenders: [gatewayContender(other)], filled: [] })
)

export const linearizable = besideEtcd(
  "reads",
  "Linearizable reads over HTTP",
  "linearizable GET at the leader and spread, beside etcd's; and reads on the leader's lease",
  (clients) => readsBy(clients, "linearizable"),
  (testbed) => {
    const leased = servers(testbed.makePath("lease"), { name: "lease", startFlags: ["--clock-drift", "0.01"] })
    const contender = httpContender(leased, "leader")
    return {
      contenders: [{
        ...contender,
        name: "http, lease",
        describe: "distkv with --clock-drift 0.01, ?consistency=lease: wrk at the leader, which asks no other node",
        load: (level, ms) => contender.load({ ...level, consistency: "lease" }, ms)
      }],
      filled: [leased]
    }
  }
)

export const stale = defineComparison(
  "stale",
  "Stale reads over HTTP",
  "stale GET, beside a bare node:http server and etcd's serializable reads",
  (testbed, options) => {
    const [http, other, bare] = [ours(testbed), theirs(testbed), bareHttp()]
    const [httpLeader, httpSpread] = [httpContender(http, "leader"), httpContender(http, "all")]
    const [etcdLeader, etcdSpread] = [etcdContender(other, "leader"), etcdContender(other, "all")]
    const levels = selectLevels(options, httpLevels)
    return {
      plan: makePlan(options),
      groups: levels.map((clients) => ({
        label: String(clients),
        level: readsBy(clients, "stale"),
        contenders: [
          ...spreadToo(clients, httpLeader, httpSpread),
          bareHttpContender(bare),
          ...spreadToo(clients, etcdLeader, etcdSpread)
        ]
      })),
      filled: [http, other],
      chooseRival: (name) => name === "http, spread" ? "etcd, spread" : name.startsWith("etcd") ? "etcd" : "node:http",
      axis: "clients",
      over: overClients,
      notes: [
        "ratio: at one node to a bare node:http server, spread to etcd's serializable reads",
        evenlySpread(levels)
      ]
    }
  }
)

export const embedded = defineComparison(
  "embedded",
  "Embedded in three services",
  "DistKv.set and get inside three services, beside the same services on the etcd3 client",
  (testbed, options) => {
    const other = theirs(testbed)
    const services = onDisk(testbed.makePath("embedded"))
    const contenders = [embeddedContender(services, "all"), etcd3Contender(other)]
    const levels = selectLevels(options, [1, 64, 256])
    return {
      plan: makePlan(options),
      groups: [
        ...levels.map((clients) => ({ label: `${clients} writing`, level: writesBy(clients), contenders })),
        ...levels.map((clients) => ({
          label: `${clients} reading`,
          level: readsBy(clients, "linearizable"),
          contenders
        }))
      ],
      filled: [services, other],
      chooseRival: () => "etcd3",
      axis: "callers"
    }
  }
)

export const mixed = defineComparison(
  "mixed",
  "Mixed loads and tiny values",
  "90 and 50 % linearizable reads, and writes of 16 bytes, 64 clients",
  (testbed, options) => {
    const [http, other] = [ours(testbed), theirs(testbed)]
    const contenders = [httpContender(http, "leader"), etcdContender(other, "leader")]
    const level = writesBy(64)
    return {
      plan: makePlan(options),
      groups: [
        { label: "90 % reads", level: { ...level, reads: 0.9 }, contenders },
        { label: "50 % reads", level: { ...level, reads: 0.5 }, contenders },
        { label: "16 B", level: writesOf(16), contenders }
      ],
      filled: [http, other],
      chooseRival: () => "etcd",
      axis: "load"
    }
  }
)

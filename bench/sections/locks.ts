/** Locks beside etcd's: take one lock and release it at once, alone or with waiters. */
import { etcd, etcdContender } from "../clusters/EtcdCluster.ts"
import { servers } from "../clusters/Servers.ts"
import { embeddedContender, onDisk } from "../clusters/Services.ts"
import { type Contender, writesBy } from "../Contender.ts"
import { lockOverHttp } from "../load/Lockers.ts"
import { makePlan } from "../Rounds.ts"
import { defineComparison } from "../Section.ts"

export const locks = defineComparison(
  "locks",
  "Locks",
  "one lock, uncontended and with 64 waiters, beside the mutex of etcd's Go client",
  (testbed, options) => {
    const cluster = servers(testbed.makePath("http"))
    const embedded = embeddedContender(onDisk(testbed.makePath("embedded")), "leader")
    const other = etcdContender(etcd(testbed.makePath("etcd")), "leader")
    const http: Contender = {
      name: "http",
      describe: "distkv, three servers, a Node client at the leader",
      clusters: [cluster],
      load: (level, ms) => lockOverHttp(cluster.addresses("leader")[0] ?? "", level, ms)
    }
    const plan = makePlan(options, { rounds: 3, seconds: 1.5 })
    return {
      plan: { ...plan, warmUp: options.warmUp ?? Math.min(plan.warmUp, 3) },
      groups: (options.clients ?? [1, 65]).flatMap((clients) =>
        (["new", "kept"] as const).map((lock) => ({
          label: `${clients - 1}, ${lock} lease`,
          level: { ...writesBy(clients), keys: 1, lock },
          contenders: lock === "new" ? [embedded, http, other] : [http, other]
        }))
      ),
      filled: [],
      chooseRival: () => "etcd",
      axis: "waiters",
      notes: [
        "a call takes the lock and releases it at once; its latency includes the wait",
        "new lease: withLock, two commits, beside a new etcd session for each lock, three commits",
        "kept lease: /v1/locks, beside one etcd session for each caller; two commits",
        "ratio: to etcd's Go client"
      ]
    }
  }
)

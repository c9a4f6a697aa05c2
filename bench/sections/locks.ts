/** Locks beside etcd's: take one lock and release it at once, alone or with waiters. */
import { etcd, etcdOf } from "../clusters/EtcdCluster.ts"
import { servers } from "../clusters/Servers.ts"
import { embeddedOf, onDisk } from "../clusters/Services.ts"
import { type Contender, writesBy } from "../Contender.ts"
import { lockOverHttp } from "../load/Lockers.ts"
import { planOf } from "../Rounds.ts"
import { comparing } from "../Section.ts"

export const locks = comparing(
  "locks",
  "Locks",
  "one lock, uncontended and with 64 waiters, beside the mutex of etcd's Go client",
  (site, options) => {
    const cluster = servers(site.folderOf("http"))
    const embedded = embeddedOf(onDisk(site.folderOf("embedded")), "leader")
    const other = etcdOf(etcd(site.folderOf("etcd")), "leader")
    const http: Contender = {
      name: "http",
      describe: "distkv, three servers, a Node client at the leader",
      clusters: [cluster],
      load: (level, ms) => lockOverHttp(cluster.addresses("leader")[0] ?? "", level, ms)
    }
    const plan = planOf(options, { rounds: 3, seconds: 1.5 })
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
      rivalOf: () => "etcd",
      axis: "waiters",
      notes: [
        "a call takes the lock and releases it at once; its latency includes the wait",
        "new lease: withLock, beside a new etcd session for each lock; three commits",
        "kept lease: /v1/locks, beside one etcd session for each caller; two commits",
        "ratio: to etcd's Go client"
      ]
    }
  }
)

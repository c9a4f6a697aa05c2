/** Compares distkv with etcd in alternating rounds, and checks the ratios against their targets. */
import { encryption } from "@distkv/transport-ssh"
import { bareHttp, bareHttpContender } from "../clusters/BareHttp.ts"
import { etcd, etcdContender } from "../clusters/EtcdCluster.ts"
import { httpContender, servers } from "../clusters/Servers.ts"
import { embeddedContender, etcd3Contender, onDisk } from "../clusters/Services.ts"
import { readsBy, writesBy } from "../Contender.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan } from "../Rounds.ts"
import { defineComparison } from "../Section.ts"

export const peers = defineComparison(
  "peers",
  "Compared with etcd",
  "ratios to etcd in alternating rounds, and their targets",
  (testbed, options) => {
    const [http, other, bare] = [servers(testbed.makePath("http")), etcd(testbed.makePath("etcd")), bareHttp()]
    const services = onDisk(testbed.makePath("embedded"))
    const overHttp = httpContender(http, "leader")
    const [go, npm] = [etcdContender(other, "leader"), etcd3Contender(other)]
    const inside = embeddedContender(services, "all")
    // Many clients come first. They warm the servers up for one, who would need minutes for that.
    const levels = options.clients ?? (options.quick ? [64] : [64, 256, 1])
    const chooseContenders = (clients: number) => clients > 1 ? [overHttp, go, inside, npm] : [overHttp, go]
    return {
      plan: makePlan(options),
      groups: [
        ...levels.map((clients) => ({
          label: `${clients} writing`,
          level: writesBy(clients),
          contenders: chooseContenders(clients)
        })),
        ...levels.map((clients) => ({
          label: `${clients} reading`,
          level: readsBy(clients, "linearizable"),
          contenders: chooseContenders(clients)
        })),
        { label: "64 reading stale", level: readsBy(64, "stale"), contenders: [overHttp, bareHttpContender(bare)] }
      ],
      filled: [http, other, services],
      chooseRival: (name, label) => {
        if (label.endsWith("stale")) return "node:http"
        return name === "embedded, spread" || name === "etcd3" ? "etcd3" : "etcd"
      },
      axis: "clients",
      conclude: (measurements) => ({ tables: [compareWithTargets("peers", encryption, measurements)] })
    }
  }
)

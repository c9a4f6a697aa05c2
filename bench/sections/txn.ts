/** Transactions beside etcd's: compare a key, then put it. */
import { encryption } from "@distkv/transport-ssh"
import { etcd, etcdContender, gatewayContender } from "../clusters/EtcdCluster.ts"
import { httpContender, servers } from "../clusters/Servers.ts"
import { txnsBy } from "../Contender.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan } from "../Rounds.ts"
import { defineComparison } from "../Section.ts"

export const txn = defineComparison(
  "txn",
  "Transactions",
  "compare and put over HTTP, beside etcd's Go client and etcd's HTTP gateway",
  (testbed, options) => {
    const [http, other] = [servers(testbed.makePath("http")), etcd(testbed.makePath("etcd"))]
    const contenders = [httpContender(http, "leader"), etcdContender(other, "leader"), gatewayContender(other)]
    return {
      plan: makePlan(options),
      groups: (options.clients ?? [64]).map((clients) => ({
        label: String(clients),
        level: txnsBy(clients),
        contenders
      })),
      filled: [http, other],
      chooseRival: () => "etcd",
      axis: "clients",
      conclude: (measurements) => ({ tables: [compareWithTargets("txn", encryption, measurements)] }),
      notes: [
        "each call sets one of 10,000 keys if it exists, which is always so",
        "ratio: to etcd's Go client"
      ]
    }
  }
)

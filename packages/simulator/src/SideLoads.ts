/**
 * The clients of a random run whose calls are not in its history: those of leases, tokens, counters, nested txns and
 * indexes.
 */
import { CounterLoad } from "./CounterLoad.ts"
import { IndexLoad } from "./indexes/IndexLoad.ts"
import { LeaseLoad } from "./LeaseLoad.ts"
import { NestedLoad } from "./NestedLoad.ts"
import type { SimPlan } from "./SimPlan.ts"
import { TokenLoad } from "./TokenLoad.ts"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"
import type { SimNode } from "./world/SimNode.ts"

export class SideLoads {
  private readonly leases: LeaseLoad
  private readonly counters: CounterLoad | null
  private readonly nested: NestedLoad | null
  private readonly indexes: IndexLoad | null
  private readonly tokens: TokenLoad | null

  constructor(cluster: SimCluster, plan: SimPlan, isLoaded: () => boolean, nextSerial: () => number) {
    this.leases = new LeaseLoad(cluster, plan, isLoaded, nextSerial)
    this.counters = plan.workload.counters === true ? new CounterLoad(cluster, isLoaded) : null
    this.nested = plan.workload.nested === true ? new NestedLoad(cluster, isLoaded) : null
    this.indexes = plan.workload.indexes === true ? new IndexLoad(cluster, isLoaded, plan) : null
    this.tokens = plan.workload.tokens === true ? new TokenLoad(cluster, isLoaded) : null
  }

  /** Starts the clients of a node that has just started. */
  start(node: SimNode, random: Prng): void {
    this.leases.start(node, random.fork("leases"))
    this.tokens?.start(node, random.fork("tokens"))
    this.counters?.start(node, random.fork("counters"))
    this.nested?.start(node, random.fork("nested"))
    this.indexes?.start(node, random.fork("indexes"))
  }

  /** The load has ended, so everything that expires must end too. */
  awaitEnds(): void {
    this.counters?.judge()
    this.nested?.judge()
    this.indexes?.judge()
    this.leases.awaitEnds()
  }
}

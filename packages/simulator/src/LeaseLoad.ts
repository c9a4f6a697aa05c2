/** The leases of a random run: one client on each node that takes and leaves them, and their end after the run. */
import { DistKv } from "@distkv/core"
import { maxCallMs } from "@distkv/core/internal/simulator"
import { Context } from "effect"
import { longestTtls, runLeaseClient } from "./clients/LeaseClient.ts"
import { StoreMoments } from "./clients/StoreMoments.ts"
import { runTimedReader } from "./clients/TimedReader.ts"
import { RecipeLoad } from "./RecipeLoad.ts"
import { clockRates, type SimPlan } from "./SimPlan.ts"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"
import type { SimNode } from "./world/SimNode.ts"

export class LeaseLoad {
  private readonly cluster: SimCluster
  private readonly plan: SimPlan
  private readonly isLoaded: () => boolean
  private readonly nextSerial: () => number
  /** Locks have leases too. */
  private readonly recipes: RecipeLoad

  constructor(cluster: SimCluster, plan: SimPlan, isLoaded: () => boolean, nextSerial: () => number) {
    this.cluster = cluster
    this.plan = plan
    this.isLoaded = isLoaded
    this.nextSerial = nextSerial
    this.recipes = new RecipeLoad(cluster, plan, isLoaded)
    cluster.view.leases.begin(plan.settings.clockDrift ?? undefined, plan.electionTimeoutMs)
    cluster.view.leases.countsDowntime = plan.settings.countDowntime !== false
  }

  /** Starts a client on a node that has just started, if the run has any. */
  start(node: SimNode, random: Prng): void {
    const { host, services } = node
    if (host === null || services === null) return
    const { coverage, leases: ledger } = this.cluster.view
    ledger.note(node.id, host)
    this.recipes.start(node, random.fork("recipes"))
    if (this.plan.workload.leases !== true) return
    const { isLoaded, nextSerial, plan: { electionTimeoutMs } } = this
    const kv = Context.get(services, DistKv)
    const parts = { host, kv, ledger, coverage, random, electionTimeoutMs, isLoaded, nextSerial }
    node.fork(runLeaseClient(parts))
    // Below level 6, a follower knows the time only from heartbeats, which may be late by any time.
    if (!this.plan.classes.has("upgrade")) node.fork(runTimedReader({ ...parts, random: random.fork("timed") }))
  }

  /** Nobody keeps the leases alive any more, so all of them must end (I40), and take their keys with them. */
  awaitEnds(): void {
    this.recipes.awaitEnds()
    const { cluster, plan } = this
    const model = new StoreMoments(cluster.view.applied.commands)
    const areOver = () => {
      model.goOn()
      const { entries, leases } = model.present
      return leases === 0 && ![...entries.keys()].some((key) => key.startsWith("l/"))
    }
    const [slowestRate] = clockRates(plan.classes)
    // A lock whose entry had an unknown outcome leaves an empty lease (`recipes/Entering.ts`).
    const longestTtl = Math.max(longestTtls * plan.electionTimeoutMs, plan.workload.recipes === true ? maxCallMs : 0)
    const longest = longestTtl * (2 + (plan.settings.clockDrift ?? 0)) / slowestRate
    cluster.until("the end of all leases (I40)", areOver, longest + 5 * plan.electionTimeoutMs + 1000)
  }
}

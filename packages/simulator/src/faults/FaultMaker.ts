/** The base class of all groups of faults. */
import type { Prng } from "../world/Prng.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { Adversary } from "./Adversary.ts"

export abstract class FaultMaker<App> {
  protected readonly adversary: Adversary<App>
  protected readonly cluster: SimCluster<App>
  protected readonly random: Prng
  protected readonly electionTimeoutMs: number

  constructor(adversary: Adversary<App>) {
    this.adversary = adversary
    this.cluster = adversary.cluster
    this.random = adversary.random
    this.electionTimeoutMs = adversary.plan.electionTimeoutMs
  }
}

/** Discovery that is late, partial and stale. Every answer has the address of one replica, which keeps its disk. */
import type { Address } from "@distkv/core"
import { Duration, Effect } from "effect"
import type { Prng } from "../world/Prng.ts"
import type { SimNode } from "../world/SimNode.ts"
import { type ReplicaWorld, T } from "./ReplicaWorld.ts"

export class FaultyDiscovery {
  private readonly replicas: ReplicaWorld
  private readonly random: Prng
  private readonly anchor: SimNode
  /** The answer that each replica gets until it expires. */
  private readonly cached = new Map<string, { readonly addresses: ReadonlyArray<Address>; readonly until: number }>()

  constructor(replicas: ReplicaWorld, anchor: SimNode) {
    this.replicas = replicas
    this.random = replicas.world.random.fork("discovery")
    this.anchor = anchor
  }

  readonly resolve = (id: string): Effect.Effect<ReadonlyArray<Address>, string> => {
    const { anchor, random, replicas } = this
    if (random.chance(0.05)) return Effect.fail("the name cannot be resolved")
    let answer = this.cached.get(id)
    if (answer === undefined || answer.until <= replicas.now) {
      const share = random.pick([0.2, 0.5, 0.5, 1])
      const shown = replicas.all.filter(({ isRunning }) => random.chance(isRunning ? share : 0.1))
      const addresses = [
        ...shown.map(({ address }) => address),
        ...random.chance(0.1) ? replicas.network.strangers : []
      ]
      answer = { addresses, until: replicas.now + random.exponential(3 * T) }
      this.cached.set(id, answer)
    }
    const delayMs = random.chance(0.1) ? random.between(0, 3 * T) : random.between(0, 5)
    return Effect.as(Effect.sleep(Duration.millis(delayMs)), [...new Set([anchor.address, ...answer.addresses])])
  }
}

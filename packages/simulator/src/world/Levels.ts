/**
 * The levels of the simulated nodes' programs (`domain/Features.ts`). A node at `nextLevel` acts like a later release.
 *
 * ```ts
 * const cluster = SimCluster.make({ nodes: 3 })
 * cluster.start()
 * cluster.network.levels.set(nextLevel)
 * cluster.call("n1", finishUpgrade)
 * ```
 */
import { DistKv, type ReadError } from "@distkv/core"
import { accessOf, ownLevel } from "@distkv/core/internal/simulator"
import type { Effect } from "effect"

export const nextLevel: number = ownLevel + 1

export class Levels {
  /** The level of all nodes that have none of their own. */
  common: number = ownLevel
  private readonly single = new Map<string, number>()

  /** Upgrades these nodes or rolls them back, at once and without a restart. Without ids: all, also later ones. */
  set(level: number, ids?: ReadonlyArray<string>): void {
    if (ids !== undefined) return ids.forEach((id) => this.single.set(id, level))
    this.common = level
    this.single.clear()
  }

  of(id: string): number {
    return this.single.get(id) ?? this.common
  }
}

/** What `distkv upgrade --finish` does on a node. */
export const finishUpgrade: Effect.Effect<void, ReadError, DistKv> = DistKv.use((kv) => accessOf(kv)!.finishUpgrade())

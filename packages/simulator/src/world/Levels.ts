/**
 * The levels of the simulated nodes' programs (`domain/Features.ts`). Level 1 acts like 0.5.0, and so on.
 *
 * ```ts
 * const cluster = SimCluster.make({ nodes: 3, ...atLevel(1) })
 * cluster.start()
 * setLevel(cluster, 2)
 * cluster.call("n1", finishUpgrade)
 * ```
 *
 * They are kept beside the network and the cluster's options, because the types of both are released.
 */
import { DistKv, type ReadError } from "@distkv/core"
import { accessOf, ownLevel } from "@distkv/core/internal/simulator"
import type { Effect } from "effect"

interface Levels {
  common: number
  readonly single: Map<string, number>
}

/** A `SimCluster` or a `ReplicaWorld`. */
interface Networked {
  readonly network: object
}

const levelsByNetwork = new WeakMap<object, Levels>()

const firstLevel = Symbol("the level at which all nodes begin")

/** Options of a `SimCluster` whose nodes begin at this level, as does the cluster that they found. */
export const atLevel = (level: number): object => ({ [firstLevel]: level })

/** The level that `atLevel` has put into these options. */
export const readFirstLevel = (options: object): number =>
  (options as { readonly [firstLevel]?: number })[firstLevel] ?? ownLevel

/** Upgrades these nodes or rolls them back, at once and without a restart. Without ids: all nodes, also later ones. */
export const setLevel = ({ network }: Networked, level: number, ids?: ReadonlyArray<string>): void => {
  const levels = levelsByNetwork.get(network) ?? { common: ownLevel, single: new Map<string, number>() }
  levelsByNetwork.set(network, levels)
  if (ids !== undefined) return ids.forEach((id) => levels.single.set(id, level))
  levels.common = level
  levels.single.clear()
}

/** The level of this node's program. Without an id, that of all nodes that have none of their own. */
export const readProgramLevel = ({ network }: Networked, id = ""): number => {
  const levels = levelsByNetwork.get(network)
  return levels?.single.get(id) ?? levels?.common ?? ownLevel
}

/** What `distkv upgrade --finish` does on a node. */
export const finishUpgrade: Effect.Effect<void, ReadError, DistKv> = DistKv.use((kv) => accessOf(kv)!.finishUpgrade())

/**
 * Property tests of your own service with partitions, pauses and crashes:
 *
 * ```ts
 * simulate({
 *   seeds: 50,
 *   tag: TicketShop,
 *   service: TicketShop.layer,
 *   property: () => {
 *     const sold = new Set<number>()
 *     return {
 *       client: (shop, name) => Effect.map(shop.buy(name), (seat) => assert.isFalse(sold.has(seat)) ?? sold.add(seat)),
 *       verify: (shop) => Effect.map(shop.sold, (seats) => assert.includeMembers(seats, [...sold]))
 *     }
 *   }
 * })
 * ```
 *
 * Each seed runs a cluster of production nodes in its own simulated world. The service runs on every node, on that
 * node's `DistKv`. Clients call it repeatedly while faults occur. Then all faults end, the cluster recovers, and
 * `verify` runs on every node. A failure names its seed, and `only` repeats that seed.
 */
import type { DistKv, SettingsInput } from "@distkv/core"
import type { Context, Effect, Layer } from "effect"
import { checkChoice, checkCount, checkNames, demand } from "./service/Arguments.ts"
import { pastLeaseMs } from "./service/Faults.ts"
import { LoadedRun } from "./service/LoadedRun.ts"
import { drawPlan, type FaultClass, faultClasses } from "./SimPlan.ts"

/** The actions and expectations of one run. Created for each run, so it may have state. */
export interface Property<Service> {
  /**
   * A client's action, which is repeated. Typed errors and outages are ignored, but some call must succeed. A defect,
   * such as a failed assertion, fails the run.
   */
  readonly client: (service: Service, client: string) => Effect.Effect<unknown, unknown>
  /** Checks a node after all faults have ended and the clients have stopped. */
  readonly verify: (service: Service, node: string) => Effect.Effect<unknown, unknown>
}

/** The options of `simulate`. */
export interface SimulateOptions<Id, Service> {
  /** Number of seeds (default: 20). */
  readonly seeds?: number | undefined
  /** Runs only this seed, to examine a failure. */
  readonly only?: number | undefined
  /** Number of nodes (default: 3). */
  readonly nodes?: number | undefined
  /** The possible faults, each in about half of the runs (default: `commonFaults`). */
  readonly faults?: ReadonlyArray<FaultClass> | undefined
  /**
   * Duration of the random faults, in simulated milliseconds (default: 10,000). One fault of 40,000 may follow, which
   * outlasts a lease, unless this option is given and less than that.
   */
  readonly faultMs?: number | undefined
  readonly settings?: SettingsInput | undefined
  /** The key of the service under test, … */
  readonly tag: Context.Key<Id, Service>
  /** … and its Layer, which is built on every node. */
  readonly service: Layer.Layer<Id, unknown, DistKv>
  /** Number of clients per node (default: 2). */
  readonly clientsPerNode?: number | undefined
  readonly property: () => Property<Service>
}

/** Faults of the network and of processes that a service can notice. */
export const commonFaults: ReadonlyArray<FaultClass> = [
  "drop",
  "delay",
  "duplicate",
  "reorder",
  "isolate",
  "partition",
  "oneWay",
  "partial",
  "pause",
  "crash",
  "crashAll",
  "transfer",
  "fuzz"
]

const optionNames: ReadonlyArray<string> = [
  "seeds",
  "only",
  "nodes",
  "faults",
  "faultMs",
  "settings",
  "tag",
  "service",
  "clientsPerNode",
  "property"
]

/** Runs the property with all seeds. Throws at the first failure. */
export const simulate = <Id, Service>(options: SimulateOptions<Id, Service>): void => {
  const { faultMs, faults = commonFaults, nodes = 3, only, seeds = 20 } = options
  checkNames("the options of simulate", options, optionNames)
  for (const fault of faults) checkChoice("the fault", fault, faultClasses)
  checkCount("nodes", nodes, 1)
  demand(only !== undefined || seeds >= 1, "seeds must be 1 or more")
  // An upgrade tests distkv itself, and not a service.
  const off = faultClasses.filter((name) => name === "upgrade" || !faults.includes(name))
  const all = only === undefined ? Array.from({ length: seeds }, (_, i) => i + 1) : [only]
  let hasSucceeded = false
  for (const seed of all) {
    const run = new LoadedRun(options, drawPlan(seed, { nodes, faultMs: faultMs ?? 10_000, off }))
    run.play((faultMs ?? pastLeaseMs) >= pastLeaseMs ? faults : [])
    hasSucceeded ||= run.hasSucceeded
    if (!hasSucceeded && seed === all.at(-1)) run.failWithoutSuccess()
  }
}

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
import { Cause, type Context, Effect, Exit, type Layer } from "effect"
import { Adversary } from "./faults/Adversary.ts"
import { drawPlan, type FaultClass, faultClasses, type SimPlan } from "./SimPlan.ts"
import { calmNetwork } from "./world/NetworkFaults.ts"
import { makePrng } from "./world/Prng.ts"
import { SimCluster } from "./world/SimCluster.ts"

/** The actions and expectations of one run. Created for each run, so it may have state. */
export interface Property<Service> {
  /**
   * A client's action, which is repeated. Typed errors are ignored; a defect, such as a failed assertion, fails the
   * run.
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
  /** Duration of the faults, in simulated milliseconds (default: 10,000). */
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

/** Runs the property with all seeds. Throws at the first failure. */
export const simulate = <Id, Service>(options: SimulateOptions<Id, Service>): void => {
  const seeds = options.only === undefined
    ? Array.from({ length: options.seeds ?? 20 }, (_, i) => i + 1)
    : [options.only]
  for (const seed of seeds) simulateSeed(options, seed)
}

const simulateSeed = <Id, Service>(options: SimulateOptions<Id, Service>, seed: number): void => {
  const faults = options.faults ?? commonFaults
  const plan = drawPlan(seed, {
    nodes: options.nodes ?? 3,
    faultMs: options.faultMs ?? 10_000,
    off: faultClasses.filter((name) => !faults.includes(name))
  })
  const cluster = SimCluster.make<Id>({
    seed,
    nodes: plan.nodes,
    app: options.service,
    settings: { electionTimeout: plan.electionTimeoutMs, heartbeat: plan.electionTimeoutMs / 5, ...options.settings },
    fuzz: plan.fuzz,
    replay: `simulate({ only: ${seed}, … })`
  })
  const property = options.property()
  const load = { isOn: true }
  startClients(cluster, options, property, load)
  cluster.start()
  const adversary = new Adversary(cluster, plan, { onStart: () => {}, burst: () => {} })
  adversary.begin()
  cluster.run(plan.faultMs)
  adversary.end()
  recover(cluster, plan)
  load.isOn = false
  cluster.run(5000)
  for (const id of cluster.ids) verifyNode(cluster, options.tag, property, id)
}

/** Starts new clients with each run of a node. */
const startClients = <Id, Service>(
  cluster: SimCluster<Id>,
  { clientsPerNode = 2, tag }: SimulateOptions<Id, Service>,
  property: Property<Service>,
  load: { readonly isOn: boolean }
): void => {
  for (const node of cluster.nodes.values()) {
    node.onUp = (up) => {
      const random = makePrng(cluster.world.seed).fork(`clients ${up.id} ${up.runs}`)
      const use = Effect.fnUntraced(function*(client: string): Effect.fn.Return<never, never, Id> {
        const service = yield* tag
        while (true) {
          if (load.isOn) {
            const exit = yield* Effect.exit(property.client(service, client))
            if (Exit.isFailure(exit) && Cause.hasDies(exit.cause)) fail(cluster, up.id, exit.cause)
          }
          yield* Effect.sleep(random.exponential(20))
        }
      })
      for (let i = 1; i <= clientsPerNode; i++) up.fork(use(`${up.id}.${up.runs}.${i}`))
    }
  }
}

const recover = <Id>(cluster: SimCluster<Id>, plan: SimPlan): void => {
  Object.assign(cluster.network.faults, calmNetwork())
  cluster.mend()
  cluster.until("a leader after all faults", () => cluster.leaderServes(), 20 * plan.electionTimeoutMs)
}

const verifyNode = <Id, Service>(
  cluster: SimCluster<Id>,
  tag: Context.Key<Id, Service>,
  property: Property<Service>,
  id: string
): void => {
  const exit = cluster.exit(id, Effect.flatMap(tag, (service) => property.verify(service, id)))
  if (Exit.isFailure(exit)) fail(cluster, id, exit.cause)
  cluster.check()
}

const fail = <Id>(cluster: SimCluster<Id>, id: string, cause: Cause.Cause<unknown>): void =>
  cluster.world.violate("property", `does not hold on ${id}: ${Cause.pretty(cause)}`)

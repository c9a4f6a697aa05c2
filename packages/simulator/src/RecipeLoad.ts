/** The recipes of a random run: users of locks and a live map on each node, and the end of all queues after the run. */
import { DistKv, type LiveMapState } from "@distkv/core"
import { Context, Effect, Schema, Stream } from "effect"
import { longestTtls } from "./clients/LeaseClient.ts"
import { runLockClients } from "./clients/LockClient.ts"
import { StoreMoments } from "./clients/StoreMoments.ts"
import { LockHolders } from "./invariants/history/LockHolders.ts"
import type { SimPlan } from "./SimPlan.ts"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"
import type { SimHost } from "./world/SimHost.ts"
import type { SimNode } from "./world/SimNode.ts"

const livePrefix = "lock/"

/** Each call creates a new key, and checks of the past visit all keys that ever existed. So the calls are limited. */
const callsPerRun = 100

export class RecipeLoad {
  private readonly cluster: SimCluster
  private readonly plan: SimPlan
  private readonly isLoaded: () => boolean
  private readonly model: StoreMoments
  private readonly holders: LockHolders
  private calls = 0

  constructor(cluster: SimCluster, plan: SimPlan, isLoaded: () => boolean) {
    this.cluster = cluster
    this.plan = plan
    this.isLoaded = () => isLoaded() && this.calls < callsPerRun
    this.model = new StoreMoments(cluster.view.applied.commands)
    this.holders = new LockHolders(cluster.view, this.model)
  }

  /** Starts the clients of a node that has just started, if the run has any. */
  start(node: SimNode, random: Prng): void {
    const { host, services } = node
    if (host === null || services === null || this.plan.workload.recipes !== true) return
    const { cluster: { view }, holders, isLoaded, plan: { electionTimeoutMs } } = this
    const { coverage, leases: ledger } = view
    const kv = Context.get(services, DistKv)
    const parts = { host, kv, ledger, coverage, random, electionTimeoutMs, isLoaded, holders }
    const users = runLockClients({ ...parts, countCall: () => this.calls++ })
    node.fork(Effect.catchDefect(
      Effect.all([users, this.followLive(kv, host)], { concurrency: 2 }),
      (defect) => Effect.sync(() => view.violate("I52", `a recipe on ${node.id} died: ${String(defect)}`))
    ))
  }

  /** I52. A waiter that was not woken keeps its lease alive, so its entry would stay. */
  awaitEnds(): void {
    const { cluster, model, plan } = this
    if (plan.workload.recipes !== true) return
    const queued = () => {
      model.goOn()
      return [...model.present.entries.keys()].filter((key) => /^(lock|election)\/a\//.test(key))
    }
    cluster.world.runWhile(cluster.now + 20 * longestTtls * plan.electionTimeoutMs, () => queued().length > 0)
    if (queued().length > 0) cluster.world.violate("I52", `still queued: ${queued().join(", ")}`)
    this.holders.checkCreatedOnce()
  }

  private followLive(kv: DistKv["Service"], host: SimHost): Effect.Effect<never> {
    const follow = kv.liveMap(livePrefix, Schema.String, { format: "text" }).pipe(
      Effect.flatMap(({ changes }) =>
        Stream.runForEach(changes, (state) => host.isDead ? Effect.never : Effect.sync(() => this.checkLive(state)))
      ),
      Effect.scoped,
      Effect.raceFirst(Effect.repeat(Effect.sleep(500), { while: this.isLoaded })),
      Effect.ignore
    )
    return Effect.forever(Effect.flatMap(Effect.sleep(500), () => this.isLoaded() ? follow : Effect.void))
  }

  /** I53: a live map equals the store at its revision. */
  private checkLive({ revision, values }: LiveMapState<string>): void {
    this.model.goOn()
    const stored = [...this.model.moments[revision]!.entries].filter(([key]) => key.startsWith(livePrefix))
    if (stored.length === values.size && stored.every(([key, { value }]) => values.get(key) === value)) return
    this.cluster.world.violate("I53", `a live map differs from the store at ${revision}: ${[...values.keys()].join()}`)
  }
}

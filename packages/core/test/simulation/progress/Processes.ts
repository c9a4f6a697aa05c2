/** Simulated processes at a distance: one in each node, and clients whose answers come late. */
import { SimCluster } from "@distkv/simulator"
import { Effect, Stream } from "effect"
import { DistKv } from "../../../src/DistKv.ts"
import type { ReadError } from "../../../src/DistKvError.ts"
import type { LeaseId } from "../../../src/domain/Lease.ts"
import { leaseOver } from "../../../src/recipes/leases/HeldLease.ts"
import { KeepAliveBatch, unanswered } from "../../../src/recipes/leases/KeepAliveBatch.ts"
import { modifyOver } from "../../../src/recipes/Modify.ts"
import { withRecipes } from "../../../src/recipes/Recipes.ts"
import { passingOrder } from "../../../src/requests/order/CallOrder.ts"

export type Kv = DistKv["Service"]

export interface Process {
  readonly name: string
  /** The node whose clock it uses. */
  readonly node: string
  readonly kv: Kv
}

/** A cluster with the default timing, whose nodes are `apartMs` apart. */
export const startCluster = (seed: number, nodes: number, apartMs: number) => {
  const cluster = SimCluster.make({ seed, nodes, settings: { electionTimeout: 1000, heartbeat: 100 } })
  cluster.start()
  cluster.network.faults.minDelayMs = apartMs
  const embedded = cluster.ids.map((node): Process => ({
    name: node,
    node,
    kv: cluster.call(node, DistKv.use(Effect.succeed))
  }))
  const atLeader = embedded.find(({ node }) => node === cluster.leader())!
  return { cluster, embedded, atLeader, atFollower: embedded.find((process) => process !== atLeader)! }
}

/** A client of this process's node. Like the remote client, it has its own recipes and batches its own keep-alives. */
export const lateClient = (cluster: SimCluster, { kv, node }: Process, lateMs: number): Process => {
  // A server keeps its clients' writes out of the order of its own process.
  const late = <Call extends (...args: Array<never>) => Effect.Effect<unknown, unknown>>(call: Call) =>
    ((...args) => Effect.flatMap(Effect.exit(passingOrder(call(...args))), Effect.delay(lateMs))) as Call
  const renew = (id: number): Effect.Effect<number | null, ReadError> =>
    Effect.matchEffect(kv.leases.keepAlive(id), {
      onSuccess: ({ ttl }) => Effect.succeed(ttl),
      onFailure: (error) => error._tag === "LeaseNotFound" ? Effect.succeed(null) : Effect.fail(error)
    })
  const batch = new KeepAliveBatch({
    now: () => cluster.now,
    patience: 1000,
    ask: (ids, duration) =>
      Effect.timeoutOrElse(late(() => Effect.forEach(ids, renew, { concurrency: "unbounded" }))(), {
        duration,
        orElse: () => Effect.fail(unanswered())
      })
  })
  const leases: Kv["leases"] = {
    ...kv.leases,
    grant: late(kv.leases.grant),
    revoke: late(kv.leases.revoke),
    keepAlive: (id, options) =>
      Effect.map(batch.ask(id as LeaseId, Number(options?.timeout ?? 5000)), (ttl) => ({ ttl }))
  }
  const calls = { get: late(kv.get), set: late(kv.set), delete: late(kv.delete), list: late(kv.list) }
  const client = withRecipes({
    ...kv,
    ...calls,
    txn: late(kv.txn),
    watch: (range, options) => Stream.tap(kv.watch(range, options), () => Effect.sleep(lateMs)),
    modify: modifyOver(calls, 1024),
    leases,
    lease: leaseOver(leases)
  })
  return { name: `a client of ${node} with answers ${lateMs} ms late`, node, kv: client }
}

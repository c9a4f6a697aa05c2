/** A cluster with the default timing and little memory, and calls that fill it with many keys. */
import { DistKv, Op, type SetOptions } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, leaderOf } from "@distkv/simulator/internal/calls"
import { Array as Arr, Effect } from "effect"

export const batchKeys = 50

export const nameKey = (n: number): string => `users/${100_000 + n}`

export const listBatch = (batch: number): ReadonlyArray<string> =>
  Arr.makeBy(batchKeys, (i) => nameKey(batch * batchKeys + i))

export const setBatch = (batch: number, timeout = 60_000, value = "v") =>
  Effect.flatMap(DistKv, (kv) => kv.setMany(listBatch(batch).map((key) => [key, value] as const), { timeout }))

export const setExpiringBatch = (batch: number, ttl: SetOptions["ttl"]) =>
  Effect.flatMap(DistKv, (kv) => kv.txn({ then: listBatch(batch).map((key) => Op.set(key, "v", { ttl })) }))

/** `boundOf` gives each node's bound of a checkpoint's memory. */
export const startStore = (nodes: number, boundOf: (id: string) => number | undefined): SimCluster => {
  const cluster = SimCluster.make({ nodes, seed: 1, settings: defaultTiming })
  // The models of these invariants copy all keys at every revision.
  for (const id of ["I17", "I37", "I38", "I39", "I40", "I46", "I47"] as const) cluster.view.omit(id)
  for (const id of cluster.ids) cluster.node(id).disk.memory.checkpointBytes = boundOf(id)
  leaderOf(cluster)
  return cluster
}

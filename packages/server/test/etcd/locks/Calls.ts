/** Calls of locks and elections, and looks at their queues. */
import type { DistKv } from "@distkv/core"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { until } from "../cluster/Nodes.ts"
import type { Client, Message } from "../Etcd.ts"
import { findMethod } from "./Services.ts"

export type Store = DistKv["Service"]

export const lock = ({ call }: Client, name: string, lease: number) => call(findMethod("Lock.Lock"), { name, lease })
export const unlock = ({ call }: Client, key: string) => call(findMethod("Lock.Unlock"), { key })
export const campaign = ({ call }: Client, name: string, lease: number, value: string) =>
  call(findMethod("Election.Campaign"), { name, lease, value })
export const elect = ({ call }: Client, name: "Proclaim" | "Resign" | "Leader", request: Message) =>
  call(findMethod(`Election.${name}`), request)

export const unknown = (details: string) => ({ code: 2, details })

export const grant = (kv: Store, ...ids: ReadonlyArray<number>) =>
  Effect.forEach(ids, (id) => kv.leases.grant({ id, ttl: "5 minutes" }))

export const keysOf = (kv: Store) => Effect.map(kv.list(), ({ entries }) => entries.map(({ key }): string => key))

export const countWatches = (kv: Store) => Effect.map(kv.metrics, ({ store }) => store!.watches)

/** Starts a call, and returns once it waits: it then watches its predecessor and its own key. */
export const startWaiter = Effect.fnUntraced(function*<A, E>(kv: Store, call: Effect.Effect<A, E>) {
  const before = yield* countWatches(kv)
  const fiber = yield* Effect.forkScoped(call)
  yield* until(countWatches(kv), (count) => count === before + 2)
  assert.isUndefined(fiber.pollUnsafe())
  return fiber
})

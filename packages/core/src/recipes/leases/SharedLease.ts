/** The leases that all workers and schedules of one store handle share: one for each time to live. */
import type { Effect, Scope } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { PerStore } from "../PerStore.ts"
import { makeProcessLease, type ProcessLease } from "./ProcessLease.ts"

const leases = new PerStore<number, ProcessLease>()

/** The lease is revoked when its last user's scope closes, so a user that leaves earlier deletes its own entries. */
export const acquireSharedLease = (
  kv: DistKv["Service"],
  ttlMs: number
): Effect.Effect<ProcessLease, never, Scope.Scope> => leases.acquire(kv, ttlMs, makeProcessLease(kv, ttlMs))

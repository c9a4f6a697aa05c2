/**
 * The lease for entries that must vanish with their process. It is granted at the first use, and again after it ends.
 *
 * Unlike `DistKv.lease`, it has no deadline of its own, because its users guard their writes by the entries. So it
 * survives an outage of the whole cluster, and a test's clock may jump.
 */
import { Effect, FiberSet, type Scope, Semaphore } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import type { Lease } from "../DistKvLeases.ts"
import type { LeaseId } from "../domain/Lease.ts"
import type { DurationInput } from "../domain/Milliseconds.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import { revokeEventually } from "../recipes/Revocation.ts"
import { untilAvailable } from "./Outages.ts"

export interface ProcessLease {
  readonly id: Effect.Effect<LeaseId, ServiceError>
  /** Stops using this lease and keeping it alive. */
  readonly abandon: (id: LeaseId) => Effect.Effect<void>
}

const renewalsPerTtl = 3
/** The longest time that closing the scope waits, in milliseconds. The revocation then goes on in the background. */
const revokeMs = 2000

/** Closing the scope revokes the lease. */
export const makeProcessLease = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  ttl: DurationInput
): Effect.fn.Return<ProcessLease, never, Scope.Scope> {
  let current: LeaseId | null = null
  yield* Effect.addFinalizer(() =>
    current === null ? Effect.void : Effect.flatMap(
      revokeEventually(kv, current, { waitMs: revokeMs }),
      (reason) => reason === null ? Effect.void : Effect.logDebug(`could not revoke the process's lease: ${reason}`)
    )
  )
  const fork = yield* FiberSet.makeRuntime()
  const granting = yield* Semaphore.make(1)

  const abandon = (id: LeaseId) =>
    Effect.sync(() => {
      if (current === id) current = null
    })
  const keepAlive = ({ id, ttl }: Lease) => {
    const interval = Math.ceil(ttl / renewalsPerTtl)
    return untilAvailable(kv, kv.leases.keepAlive(id, { timeout: Math.min(ttl, maxCallMs) })).pipe(
      Effect.delay(interval),
      Effect.repeat({ while: () => current === id }),
      Effect.catch(({ message }) => Effect.logWarning(`this process has lost its lease: ${message}`)),
      Effect.andThen(abandon(id))
    )
  }
  const grant = Effect.map(Effect.suspend(() => kv.leases.grant({ ttl })), (lease) => {
    current = lease.id
    fork(keepAlive(lease))
    return lease.id
  })
  return { id: granting.withPermit(Effect.suspend(() => current === null ? grant : Effect.succeed(current))), abandon }
})

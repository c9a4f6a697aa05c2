/**
 * The lease for entries that must vanish with their process. It is granted at the first use, and again after it ends.
 *
 * Unlike `DistKv.lease`, it is not given up at a deadline, because its users guard their writes by the entries. So it
 * survives an outage of the whole cluster, and a test's clock may jump. It is only in doubt until the next renewal.
 */
import { Clock, Effect, FiberSet, Latch, type Scope, Semaphore } from "effect"
import type { DistKv } from "../../DistKv.ts"
import type { ServiceError, StorageFull } from "../../DistKvError.ts"
import type { Lease } from "../../DistKvLeases.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { type DurationInput, millisOf, monotonicMs } from "../../domain/Milliseconds.ts"
import { identifyStore, learnStore } from "../../requests/StoreIdentity.ts"
import { findTimeSkips, keepThroughSkips } from "../../TimeSkips.ts"
import { Guard, Op } from "../../Txn.ts"
import { sleepUntil } from "../Store.ts"
import { drawWorkerLeaseId } from "./RandomIds.ts"
import { keepRenewing, renewalTimings, type RenewedLease, trustedUntil } from "./Renewal.ts"
import { revokeEventually } from "./Revocation.ts"

export interface ProcessLease {
  readonly id: Effect.Effect<LeaseId, ServiceError>
  /** The same, but it is also granted on a full disk. */
  readonly idToClaim: (claimPrefix: string) => Effect.Effect<LeaseId, ServiceError>
  /** Stops using this lease and keeping it alive. */
  readonly abandon: (id: LeaseId) => Effect.Effect<void>
  /** Waits while the lease is in doubt. False if it has been abandoned. */
  readonly awaitTrust: (id: LeaseId) => Effect.Effect<boolean>
  /** Calls the listener before the lease can expire, or when it is found gone. Returns a function that removes it. */
  readonly onDoubt: (id: LeaseId, listener: () => void) => () => void
}

interface Tenure extends RenewedLease {
  /** Released with each renewal, and opened when the lease is abandoned. */
  readonly changed: Latch.Latch
  readonly abandoned: Latch.Latch
  readonly listeners: Set<() => void>
}

/** The longest time that closing the scope waits, in milliseconds. The revocation then goes on in the background. */
const revokeMs = 2000

const findDoubtTime = (tenure: Tenure): number => trustedUntil(tenure, renewalTimings.process)

const raiseDoubt = ({ listeners }: Tenure): void => listeners.forEach((listener) => listener())

/** Ends when the lease is lost or no longer used. */
const keepAlive = (kv: DistKv["Service"], tenure: Tenure): Effect.Effect<void> => {
  const { changed } = tenure
  const renewing = keepRenewing(kv, tenure, renewalTimings.process, changed.release).pipe(
    Effect.catch(({ message }) => Effect.logWarning(`this process has lost its lease: ${message}`))
  )
  const doubting = sleepUntil(() => findDoubtTime(tenure)).pipe(
    Effect.map(() => raiseDoubt(tenure)),
    Effect.andThen(changed.await),
    Effect.forever
  )
  return Effect.raceAllFirst([tenure.abandoned.await, renewing, doubting])
}

/** A full store grants a lease only with a claim (`raft/space/FullDiskAllowance.ts`). No job has the id of this one. */
const grantWithClaim = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  claimPrefix: string,
  ttl: number,
  refusal: StorageFull
): Effect.fn.Return<Lease, ServiceError> {
  const id = yield* drawWorkerLeaseId
  const key = `${claimPrefix}%lease-${id}`
  const granting = kv.txn({ if: [Guard.absent(key)], then: [Op.set(key, "", { lease: id })], grant: { id, ttl } })
  if (!(yield* Effect.mapError(granting, () => refusal)).succeeded) return yield* refusal
  yield* kv.delete(key)
  return { id, ttl }
})

const leasesInUse = new WeakMap<object, Set<() => LeaseId | undefined>>()

/** The process leases of a store and its wrappers, for a node's thread that revokes them when the process exits. */
export const listProcessLeases = (kv: DistKv["Service"]): ReadonlyArray<LeaseId> =>
  [...leasesInUse.get(identifyStore(kv)) ?? []].flatMap((findId) => findId() ?? [])

/** Closing the scope revokes the lease. */
export const makeProcessLease = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  ttl: DurationInput
): Effect.fn.Return<ProcessLease, never, Scope.Scope> {
  let current: Tenure | null = null
  const findId = (): LeaseId | undefined => current?.id
  yield* learnStore(kv)
  const store = identifyStore(kv)
  leasesInUse.set(store, (leasesInUse.get(store) ?? new Set()).add(findId))
  yield* Effect.addFinalizer(() => Effect.sync(() => leasesInUse.get(store)?.delete(findId)))
  yield* Effect.addFinalizer(() =>
    current === null ? Effect.void : Effect.flatMap(
      revokeEventually(kv, current.id, { waitMs: revokeMs }),
      (reason) => reason === null ? Effect.void : Effect.logDebug(`could not revoke the process's lease: ${reason}`)
    )
  )
  const skips = yield* findTimeSkips
  const clock = skips?.steady ?? (yield* Clock.Clock)
  const fork = yield* Effect.provideService(FiberSet.makeRuntime(), Clock.Clock, clock)
  const granting = yield* Semaphore.make(1)

  const abandon = (id: LeaseId) =>
    Effect.sync(() => {
      const tenure = current
      if (tenure?.id !== id) return
      current = null
      tenure.abandoned.openUnsafe()
      tenure.changed.openUnsafe()
      raiseDoubt(tenure)
    })
  const grant: Effect.Effect<Lease, ServiceError> = Effect.flatMap(
    drawWorkerLeaseId,
    (id) => Effect.catchTag(kv.leases.grant({ id, ttl }), "LeaseExists", () => grant)
  )
  const obtain = (call: Effect.Effect<Lease, ServiceError>) =>
    granting.withPermit(Effect.gen(function*() {
      if (current !== null) return current.id
      const renewedAt = monotonicMs(clock)
      const tenure: Tenure = current = {
        ...(yield* call),
        renewedAt,
        changed: Latch.makeUnsafe(),
        abandoned: Latch.makeUnsafe(),
        listeners: new Set()
      }
      const keeping = Effect.andThen(keepAlive(kv, tenure), abandon(tenure.id))
      fork(skips === null ? keeping : Effect.scoped(Effect.andThen(keepThroughSkips(skips, tenure), keeping)))
      return tenure.id
    }))
  const isTrusted = (id: LeaseId): boolean => current?.id === id && monotonicMs(clock) < findDoubtTime(current)
  const awaitTrust = (id: LeaseId): Effect.Effect<boolean> =>
    Effect.suspend(() =>
      current?.id === id && !isTrusted(id)
        ? Effect.andThen(current.changed.await, awaitTrust(id))
        : Effect.succeed(current?.id === id)
    )
  return {
    id: obtain(grant),
    idToClaim: (claimPrefix) =>
      obtain(
        Effect.catchTag(grant, "StorageFull", (refusal) => grantWithClaim(kv, claimPrefix, millisOf(ttl), refusal))
      ),
    abandon,
    awaitTrust,
    onDoubt: (id, listener) => {
      const listeners = isTrusted(id) ? current?.listeners.add(listener) : undefined
      if (listeners === undefined) listener()
      return () => void listeners?.delete(listener)
    }
  }
})

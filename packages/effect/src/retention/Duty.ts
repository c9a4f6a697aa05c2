/** Periodic work for one of many processes: the one whose lease holds a key. */
import { type DistKv, Guard, type Guards, Op, type ServiceError } from "@distkv/core"
import type { ProcessLease } from "@distkv/core/internal"
import { Cause, Effect, Schedule } from "effect"

export interface Duty<E> {
  readonly key: string
  readonly intervalMs: number
  /** Completes the sentence "could not …". */
  readonly purpose: string
  /** It must be safe if two processes overlap. The guards fail once this one has lost the key. */
  readonly work: (owned: Guards) => Effect.Effect<void, E>
}

/** Null if another process has the key. */
const acquire = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  lease: ProcessLease,
  key: string
): Effect.fn.Return<Guards | null, ServiceError> {
  const id = yield* lease.id
  const owned = [Guard.lease(key, "=", id)]
  const { entries: [entry] } = yield* kv.getMany([key])
  if (entry?.leaseId != null) return entry.leaseId === id ? owned : null
  const { succeeded } = yield* Effect.tapErrorTag(
    kv.txn({ if: [Guard.modRevision(key, "=", entry?.modRevision ?? 0)], then: [Op.set(key, "", { lease: id })] }),
    "LeaseNotFound",
    () => lease.abandon(id)
  )
  return succeeded ? owned : null
})

/** Runs until it is interrupted. A failure is logged, and the work is tried again after the interval. */
export const serve = <E extends { readonly message: string }>(
  kv: DistKv["Service"],
  lease: ProcessLease,
  { intervalMs, key, purpose, work }: Duty<E>
): Effect.Effect<unknown> =>
  acquire(kv, lease, key).pipe(
    // A full disk has no room for a lease or the key, and needs the work most. So every process does it.
    Effect.catchTag("StorageFull", () => Effect.succeed<Guards>([])),
    Effect.flatMap((owned) => owned === null ? Effect.void : work(owned)),
    Effect.catch(({ message }) => Effect.logWarning(`could not ${purpose}, trying again later: ${message}`)),
    Effect.catchDefect((defect) => Effect.logError(`could not ${purpose}, trying again later`, Cause.die(defect))),
    Effect.repeat(Schedule.spaced(intervalMs)),
    Effect.withTracerEnabled(false)
  )

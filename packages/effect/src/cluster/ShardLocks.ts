/**
 * The shard locks of one runner. A shard has one owner, and only `acquire` takes one.
 *
 * An `acquire` that fails or is interrupted may leave locks that Effect does not know of, and the lease would keep them
 * for ever. They are deleted after that call, and by every `refresh`, since a write may take effect after it failed.
 */
import { type Entry, Guard, Op } from "@distkv/core"
import { Effect, Fiber, type Scope, Stream } from "effect"
import { unescape } from "../internal/Keys.ts"
import { idOf } from "./Layout.ts"
import type { LockLease, Registration, RunnerStore } from "./Registration.ts"

/** Concurrent commits share disk writes, but a remote client needs a connection for each. */
const concurrency = 64

const listLocks = ({ keys, kv, timeout }: RunnerStore) =>
  Effect.map(
    Stream.runCollect(kv.entries({ prefix: keys.locks, keysOnly: true, timeout })),
    (entries): ReadonlyMap<string, Entry> => new Map(entries.map((entry) => [unescape(idOf(entry.key)), entry]))
  )

/** Guarded by the revision, so that a late delete misses a lock that was acquired again. */
const unlock = ({ keys, kv, timeout }: RunnerStore, shard: string, revision: number) => {
  const key = keys.lock(shard)
  return kv.txn({ if: [Guard.modRevision(key, "=", revision)], then: [Op.delete(key)] }, { timeout })
}

/** Locks the free shards, and writes the lease's own locks again. Reading first saves commits that would be refused. */
const lockAll = Effect.fnUntraced(function*(
  store: RunnerStore,
  address: string,
  lease: LockLease,
  shards: ReadonlyArray<string>
) {
  const { keys, kv, timeout } = store
  const present = yield* listLocks(store)
  const free = [...new Set(shards)].filter((shard) => !present.has(shard) || present.get(shard)?.leaseId === lease.id)
  const locked = yield* Effect.forEach(free, (shard) => {
    const ifRevision = present.get(shard)?.modRevision ?? 0
    return kv.set(keys.lock(shard), address, { ifRevision, lease: lease.id, timeout }).pipe(
      Effect.map(({ revision }) => [{ shard, revision, lease }]),
      Effect.catchTag("CompareFailed", () => Effect.succeed([]))
    )
  }, { concurrency })
  return locked.flat()
})

export const makeShardLocks = (store: RunnerStore, address: string, registration: Registration, scope: Scope.Scope) => {
  let acquiring = 0

  const dropUnknown = (present: ReadonlyMap<string, Entry>) => {
    const lease = registration.locks()
    if (lease === null || acquiring > 0) return Effect.void
    const unknown = [...present].filter(([shard, { leaseId }]) => leaseId === lease.id && !lease.held.has(shard))
    return Effect.forEach(unknown, ([shard, entry]) => unlock(store, shard, entry.modRevision), {
      concurrency,
      discard: true
    })
  }

  const cleanUp = <E>(effect: Effect.Effect<void, E>) =>
    effect.pipe(
      Effect.catch((error) => Effect.logDebug("Unused shard locks are left for the next refresh", error)),
      Effect.forkIn(scope)
    )

  const lock = (shards: ReadonlyArray<string>) =>
    registration.ensureLocks.pipe(
      Effect.flatMap((lease) => lease === null ? Effect.succeed([]) : lockAll(store, address, lease, shards)),
      Effect.tapErrorTag("LeaseNotFound", ({ lease }) => registration.forget(lease)),
      Effect.retry({ times: 1, while: (error) => error._tag === "LeaseNotFound" })
    )

  const acquire = (shards: ReadonlyArray<string>) =>
    Effect.acquireUseRelease(
      Effect.suspend(() => {
        acquiring++
        return Effect.forkIn(lock(shards), scope)
      }),
      (locking) =>
        Effect.map(Fiber.join(locking), (locked) => {
          for (const { lease, revision, shard } of locked) lease.held.set(shard, revision)
          return locked.map(({ shard }) => shard)
        }),
      (locking, exit) => {
        acquiring--
        return exit._tag === "Success" ? Effect.void : Effect.asVoid(
          cleanUp(Fiber.await(locking).pipe(Effect.andThen(listLocks(store)), Effect.flatMap(dropUnknown)))
        )
      }
    )

  /** Only this keeps the leases alive: a runner whose sharding loop has stopped must lose its shards. */
  const refresh = Effect.fnUntraced(function*(shards: ReadonlyArray<string>) {
    yield* registration.keepAlive
    const lease = registration.locks()
    const held = [...lease?.held ?? []]
    const present = yield* listLocks(store)
    if (lease === null) return []
    for (const [shard, revision] of held) {
      if (lease.held.get(shard) !== revision) continue
      const entry = present.get(shard)
      if (entry?.leaseId === lease.id) lease.held.set(shard, entry.modRevision)
      else lease.held.delete(shard)
    }
    yield* cleanUp(dropUnknown(present))
    return shards.filter((shard) => lease.held.has(shard))
  })

  const release = Effect.fnUntraced(function*(shard: string) {
    const held = registration.locks()?.held
    const revision = held?.get(shard)
    if (revision === undefined) return
    yield* unlock(store, shard, revision)
    held?.delete(shard)
  })

  /** Leaves the lock to the end of its lease, or to the next `refresh`. */
  const abandon = (shard: string) => Effect.sync(() => void registration.locks()?.held.delete(shard))

  return { abandon, acquire, refresh, release }
}

export type ShardLocks = ReturnType<typeof makeShardLocks>

/** Prepares a replayed state for a new epoch: it ends what has expired while no replica ran, or cannot be trusted. */
import type { LeaseId, StorageFailed } from "@distkv/core"
import {
  type Command,
  expireNote,
  isWorkerLease,
  type Lease,
  readNote,
  takeoverLease,
  withoutNotes
} from "@distkv/core/internal/backup"
import { Effect } from "effect"
import { type Chain, type ChainError, recordKey } from "./chain/Chain.ts"
import type { Link } from "./chain/Record.ts"
import type { Replayed } from "./Replay.ts"

/** The most timed keys that one command deletes. */
const keysAtOnce = 2000

const endLease = (lease: LeaseId): Command => ({ _tag: "EndLease", lease, expired: true })

/** Advances the store's clock by the age of the last record, by the bucket's own clock, and deletes the ended keys. */
export const countDowntime = Effect.fnUntraced(function*(
  replayed: Replayed,
  { bucket }: Chain,
  tail: Link
): Effect.fn.Return<void, ChainError | StorageFailed> {
  const { machine } = replayed
  // Otherwise the first leader would count the same time again.
  if (readNote(machine.leases, "clock") !== null) yield* replayed.execute([expireNote("clock")])
  if (machine.ends.timedCount === 0) return
  // An operator may declare a cluster dead long after its own last record.
  const isDeclaration = tail.standing === "dead" && tail.base?.record !== tail.number
  const ageMs = yield* bucket.age(recordKey(isDeclaration ? tail.number - 1 : tail.number))
  if (ageMs === null) {
    return yield* Effect.logWarning(
      `${bucket.url} does not tell when its last record was written, so keys with a ttl keep the time that they had left`
    )
  }
  const { term } = machine.leases.clock
  const ms = machine.leases.clock.ms + Math.floor(ageMs)
  do yield* replayed.execute([{ _tag: "AdvanceClock", term, ms, most: keysAtOnce }])
  while (machine.ends.nextEnd <= ms)
})

/**
 * Any lease may have ended in the lost writes, and others may have begun. So all end, and one lease stands for them.
 * If long locks were uploaded before their acknowledgement, they stay held, and that lease stands only for short ones.
 */
export const awaitLostLeases = (replayed: Replayed, tail: Link): Effect.Effect<void, StorageFailed> => {
  const { ends, leases } = replayed.machine
  const [shortMs] = (tail.takeoverMs === null ? null : readNote(leases, "uploads")) ?? [Infinity]
  const all = [...withoutNotes(leases).values()]
  const mayHoldLock = ({ id }: Lease): boolean => id !== takeoverLease.id && !isWorkerLease(id)
  const locks = all.filter(mayHoldLock)
  // A long lease may wait behind a short one, and must not get its turn at once. So the short ones then stay too.
  const keepsLocks = locks.some(({ id, ttl }) => ttl > shortMs && ends.countOf(id) > 0)
  const longest = locks.reduce((most, { ttl }) => Math.max(most, ttl), tail.leaseMs)
  const ttl = Math.max(Math.min(longest, shortMs), leases.find(takeoverLease.id)?.ttl ?? 0)
  return replayed.execute([
    ...all.filter((lease) => !keepsLocks || !mayHoldLock(lease)).map(({ id }) => endLease(id)),
    ...(ttl === 0 ? [] : [{ _tag: "GrantLease", lease: takeoverLease.id, owner: takeoverLease.owner, ttl } as const])
  ])
}

/**
 * Finds the writes that may take a lock: those that attach a key to a lease. With `takeoverAfter`, one with a long
 * lease is acknowledged only after its upload. So a takeover restores all long locks, and waits only for short ones.
 */
import type { Command } from "../../domain/Command.ts"
import { isWorkerLease, type LeaseId } from "../../domain/Lease.ts"
import type { Leases } from "../../store/tables/Leases.ts"
import { readNote } from "../notes/Notes.ts"

/** The longest ttl of a short lease, in milliseconds. */
export const shortLeaseMs = 30_000

/** The leases to which a command may attach a key, except for those of workers. */
export const findAttachedLeases = (command: Command): ReadonlyArray<LeaseId> => {
  if (command._tag === "Put" && command.leaseId === null) return []
  const writes = command._tag === "GuardedTxn"
    ? [...command.whenHeld, ...command.otherwise]
    : command._tag === "NestedTxn"
    ? command.steps.map(({ operation }) => operation)
    : [command]
  const found: Array<LeaseId> = []
  for (const write of writes) {
    if ("leaseId" in write && write.leaseId !== null && !isWorkerLease(write.leaseId)) found.push(write.leaseId)
  }
  return found
}

/** For a write that has been applied: the long lease for whose sake it waits for its upload, if any. */
export const findLongLease = (leases: Leases, attached: ReadonlyArray<LeaseId>): LeaseId | undefined => {
  const [limit] = readNote(leases, "uploads") ?? [Infinity]
  return attached.find((id) => (leases.find(id)?.ttl ?? 0) > limit)
}

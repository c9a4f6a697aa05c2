/** Checks the lease that a caller asks for. */
import type { GrantOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { findUnknownName } from "../domain/calls/Capture.ts"
import type { LeaseId } from "../domain/Lease.ts"
import { type Checked, invalid, isObject, leaseOf, ttlOf } from "./Checks.ts"

const names = new Set(["ttl", "id"])

/** `id` is null if the node chooses one. */
export const grantOf = (lease: GrantOptions): Checked<{ readonly id: LeaseId | null; readonly ttl: number }> => {
  if (!isObject(lease)) return invalid("a lease must be an object with a ttl")
  const unknown = findUnknownName(lease, names)
  if (unknown !== undefined) return invalid(`unknown field "${unknown}" in a lease`)
  const ttl = ttlOf(lease.ttl)
  if (ttl instanceof InvalidRequest) return ttl
  const id = lease.id === undefined ? null : leaseOf(lease.id)
  return id instanceof InvalidRequest ? id : { id, ttl }
}

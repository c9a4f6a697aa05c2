/** Grants a lease. Payload: lease u64, ttl u64, length of the owner u16 (0: none), owner. */
import { Schema } from "effect"
import { putText, putU16, putU64, utf8Length } from "../../domain/Bytes.ts"
import type { CommandOf, Grant, Outcome } from "../../domain/Command.ts"
import { type LeaseId, LeaseOwner, maxLeases, maxTtlMs } from "../../domain/Lease.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { limitsLeases } from "../../domain/LogRules.ts"
import type { Revision } from "../../domain/Position.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import type { Leases } from "../tables/Leases.ts"
import { type ClusterState, type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

const isOwner = Schema.is(LeaseOwner)

/** A credential must hold fewer leases than are free, so it always leaves room for others. Admins have no owner. */
const hasRoom = (leases: Leases, owner: string | null): boolean =>
  (owner === null ? 0 : leases.countOwnedBy(owner)) < maxLeases - leases.count

export const grantBytes = ({ owner }: Grant): number => 18 + (owner === null ? 0 : utf8Length(owner))

/** Returns the position after the grant. */
export const putGrant = (record: Uint8Array, start: number, { lease, owner, ttl }: Grant): number => {
  const length = owner === null ? 0 : utf8Length(owner)
  const at = putU16(record, putU64(record, putU64(record, start, lease), ttl), length)
  if (owner !== null) putText(record, at, owner, length)
  return at + length
}

export const readGrant = (reader: ByteReader): Grant => {
  const lease = reader.u64() as LeaseId
  const ttl = reader.u64()
  const owner = reader.text(reader.u16())
  if (lease === 0 || ttl === 0 || ttl > maxTtlMs) reader.reject("not a lease")
  if (owner !== "" && !isOwner(owner)) reader.reject("not an owner")
  return { lease, ttl, owner: owner === "" ? null : owner }
}

/** Grants the lease and returns null, or returns the refusal. */
export const tryGrant = (
  { lease, owner, ttl }: Grant,
  revision: Revision,
  { leases, membership }: ClusterState
): Outcome | null => {
  if (leases.find(lease) !== undefined) return { _tag: "LeaseExists", revision }
  if (limitsLeases(membership) && !hasRoom(leases, owner)) {
    return { _tag: "TooManyEntries", revision, limit: maxLeases }
  }
  leases.grant({ id: lease, ttl, owner })
  return null
}

export const grantLease: Definition<CommandOf<"GrantLease">> = {
  ...ordinary,

  encode: (grant) => {
    const record = newRecord(grantBytes(grant))
    putGrant(record, recordHeaderBytes, grant)
    return record
  },

  read: (reader) => ({ _tag: "GrantLease", ...readGrant(reader) }),

  apply: (_view, { revision }, grant, cluster) =>
    nothing(tryGrant(grant, revision, cluster) ?? { _tag: "Done", revision })
}

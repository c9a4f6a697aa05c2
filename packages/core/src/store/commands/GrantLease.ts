/** Grants a lease. Payload: lease u64, ttl u64, length of the owner u16 (0: none), owner. */
import { Schema } from "effect"
import { putText, putU16, putU64, utf8Length } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import { type LeaseId, LeaseOwner, maxLeases, maxTtlMs } from "../../domain/Lease.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { hasFeature } from "../../domain/Membership.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import type { Leases } from "../tables/Leases.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

const isOwner = Schema.is(LeaseOwner)

/** A credential must hold fewer leases than are free, so it always leaves room for others. Admins have no owner. */
const hasRoom = (leases: Leases, owner: string | null): boolean =>
  (owner === null ? 0 : leases.countOwnedBy(owner)) < maxLeases - leases.count

export const grantLease: Definition<CommandOf<"GrantLease">> = {
  ...ordinary,

  encode: ({ lease, owner, ttl }) => {
    const length = owner === null ? 0 : utf8Length(owner)
    const record = newRecord(18 + length)
    let at = putU64(record, recordHeaderBytes, lease)
    at = putU64(record, at, ttl)
    at = putU16(record, at, length)
    if (owner !== null) putText(record, at, owner, length)
    return record
  },

  read: (reader) => {
    const lease = reader.u64() as LeaseId
    const ttl = reader.u64()
    const owner = reader.text(reader.u16())
    if (lease === 0 || ttl === 0 || ttl > maxTtlMs) reader.reject("not a lease")
    if (owner !== "" && !isOwner(owner)) reader.reject("not an owner")
    return { _tag: "GrantLease", lease, ttl, owner: owner === "" ? null : owner }
  },

  apply: (_view, { revision }, { lease, owner, ttl }, { leases, membership }) => {
    if (leases.find(lease) !== undefined) return nothing({ _tag: "LeaseExists", revision })
    if (hasFeature(membership, "leaseLimit") && !hasRoom(leases, owner)) {
      return nothing({ _tag: "TooManyEntries", revision, limit: maxLeases })
    }
    leases.grant({ id: lease, ttl, owner })
    return nothing({ _tag: "Done", revision })
  },

  featureOf: () => "leases"
}

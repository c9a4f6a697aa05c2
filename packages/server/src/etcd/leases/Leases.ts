/** etcd's lease ids and times to live, in terms of ours. */
import { type Lease, type LeaseId, maxTtlMs, type WriteError } from "@distkv/core"
import type { Backend } from "@distkv/core/internal"
import { Effect } from "effect"
import { randomInt } from "node:crypto"
import type { Int64 } from "../wire/MessageTypes.ts"

/** Null if no lease can have this id. */
export const toLeaseId = (id: Int64): LeaseId | null => typeof id === "number" && id > 0 ? id as LeaseId : null

/** Bit 31 is set, because CoreDNS takes the low 32 bits for a time to live unless they are large. */
const drawId = (): number => randomInt(2 ** 21) * 2 ** 32 + 2 ** 31 + randomInt(2 ** 31)

/** The time to live to grant, in milliseconds: whole seconds within the node's limits. */
export const chooseTtl = ({ leastTtlMs }: Backend, seconds: number): number =>
  Math.min(maxTtlMs, 1000 * Math.max(1, seconds, Math.ceil(leastTtlMs / 1000)))

/** Rounds down, so that a client renews in time. It is never 0, which clients take for a lost lease. */
export const toSeconds = (ttlMs: number): number => Math.max(1, Math.floor(ttlMs / 1000))

/** Grants a lease with a new id. */
export const grantAnyId = (backend: Backend, ttl: number, timeout: number): Effect.Effect<Lease, WriteError> =>
  Effect.catchTag(
    Effect.suspend(() => backend.kv.leases.grant({ id: drawId(), ttl }, { timeout })),
    "LeaseExists",
    () => grantAnyId(backend, ttl, timeout)
  )

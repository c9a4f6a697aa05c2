/** The operations under `/v1/leases`. */
import {
  type GrantOptions,
  type IdempotencyKey,
  InvalidRequest,
  type Lease,
  type LeaseId,
  type LeaseListOptions,
  type LeaseState,
  Requests,
  type Revision
} from "@distkv/core/internal/contract"
import { Result, Schema } from "effect"
import { idempotencyHeaders } from "../contract/Idempotency.ts"
import {
  GrantJson,
  KeepAliveJson,
  LeaseJson,
  LeasesJson,
  LeaseStateJson,
  RenewedLeasesJson,
  RevokedJson
} from "../contract/LeaseWire.ts"
import { classifyWrite, decodeJson, jsonType, type Operation, timed, withQuery } from "./Operation.ts"

const encodeGrant = Schema.encodeSync(Schema.fromJsonString(GrantJson))
const encodeKeepAlive = Schema.encodeSync(Schema.fromJsonString(KeepAliveJson))
const decodeLease = decodeJson(LeaseJson)
const decodeRenewed = decodeJson(RenewedLeasesJson)
const decodeRevoked = decodeJson(RevokedJson)
const decodeState = decodeJson(LeaseStateJson)
const decodeLeases = decodeJson(LeasesJson)

export const grant = (lease: GrantOptions, once: IdempotencyKey | undefined): Operation<Lease> | InvalidRequest => {
  const checked = Requests.grantOf(lease)
  if (checked instanceof InvalidRequest) return checked
  const { id, ttl } = checked
  const body = encodeGrant(id === null ? { ttl } : { ttl, id })
  return {
    // A lease whose id is not known to anybody ends by itself, so granting one can be repeated.
    kind: id === null ? "keyed" : classifyWrite(once),
    call: timed({ method: "POST", target: "/v1/leases", headers: { ...jsonType, ...idempotencyHeaders(once) }, body }),
    decode: decodeLease
  }
}

export const keepAlive = (ids: ReadonlyArray<LeaseId>): Operation<ReadonlyArray<number | null>> => ({
  kind: "read",
  call: timed({ method: "POST", target: "/v1/leases/keepalive", headers: jsonType, body: encodeKeepAlive({ ids }) }),
  decode: (reply) => Result.map(decodeRenewed(reply), ({ leases }) => leases.map(({ ttl }) => ttl))
})

export const revoke = (
  given: number,
  once: IdempotencyKey | undefined
): Operation<{ readonly revision: Revision; readonly deleted: number }> | InvalidRequest => {
  const id = Requests.leaseOf(given)
  if (id instanceof InvalidRequest) return id
  return {
    kind: classifyWrite(once),
    call: timed({ method: "DELETE", target: `/v1/leases/${id}`, headers: idempotencyHeaders(once) }),
    decode: decodeRevoked
  }
}

export const get = (given: number): Operation<LeaseState> | InvalidRequest => {
  const id = Requests.leaseOf(given)
  if (id instanceof InvalidRequest) return id
  return { kind: "read", call: timed({ method: "GET", target: `/v1/leases/${id}` }), decode: decodeState }
}

export const list = ({ after, limit }: LeaseListOptions = {}): Operation<ReadonlyArray<Lease>> => ({
  kind: "read",
  call: timed({ method: "GET", target: withQuery("/v1/leases", { after, limit }) }),
  decode: (reply) => Result.map(decodeLeases(reply), ({ leases }) => leases)
})

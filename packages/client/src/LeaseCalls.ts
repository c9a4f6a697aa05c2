/** The calls under `/v1/leases`. */
import {
  type CallOptions,
  type DurationInput,
  type GrantOptions,
  InvalidRequest,
  type Lease,
  type LeaseExists,
  type LeaseId,
  type LeaseListOptions,
  type LeaseNotFound,
  type LeaseState,
  millisOf,
  Requests,
  type Revision,
  type ServiceError
} from "@distkv/core/internal/contract"
import { Effect, Schema } from "effect"
import {
  GrantJson,
  KeepAliveJson,
  LeaseJson,
  LeasesJson,
  LeaseStateJson,
  RenewedLeasesJson,
  RevokedJson
} from "./contract/LeaseWire.ts"
import type { ClientError } from "./DistKvClient.ts"
import type { Endpoints, Unreachable } from "./Endpoints.ts"
import { decodeBody, withQuery } from "./Replies.ts"

const json = { "content-type": "application/json" }
const encodeGrant = Schema.encodeSync(Schema.fromJsonString(GrantJson))
const encodeKeepAlive = Schema.encodeSync(Schema.fromJsonString(KeepAliveJson))

type Answer<A, E = never> = Effect.Effect<A, ClientError | E>

/** The calls of `DistKv.leases` over HTTP. */
export interface LeaseClient {
  readonly grant: (lease: GrantOptions, options?: CallOptions) => Answer<Lease, LeaseExists>
  /** The time to live of each lease, which begins anew; null for those that have ended. */
  readonly keepAlive: (ids: ReadonlyArray<LeaseId>, options?: CallOptions) => Answer<ReadonlyArray<number | null>>
  readonly revoke: (
    id: number,
    options?: CallOptions
  ) => Answer<{ readonly revision: Revision; readonly deleted: number }, LeaseNotFound>
  readonly get: (id: number, options?: CallOptions) => Answer<LeaseState, LeaseNotFound>
  readonly list: (options?: LeaseListOptions) => Answer<ReadonlyArray<Lease>>
}

const checkId = (id: number): Effect.Effect<LeaseId, InvalidRequest> => {
  const checked = Requests.leaseOf(id)
  return checked instanceof InvalidRequest ? Effect.fail(checked) : Effect.succeed(checked)
}

/** `LeaseClient.keepAlive`. It begins `skip` endpoints after the preferred one. */
export const sendKeepAlive = Effect.fnUntraced(function*(
  endpoints: Endpoints,
  ids: ReadonlyArray<LeaseId>,
  timeout: DurationInput | undefined,
  skip = 0
): Effect.fn.Return<ReadonlyArray<number | null>, ServiceError | Unreachable> {
  const body = encodeKeepAlive({ ids })
  // A short lease would end while its holder waits for a stopped node.
  const graceMs = timeout === undefined ? undefined : millisOf(timeout) / 2
  const reply = yield* endpoints.ask("read", timeout, (ms) => ({
    method: "POST",
    target: withQuery("/v1/leases/keepalive", { timeout: `${ms}ms` }),
    headers: json,
    body
  }), { graceMs, skip })
  return (yield* decodeBody("read", RenewedLeasesJson, reply)).leases.map(({ ttl }) => ttl)
})

export const leaseCalls = (endpoints: Endpoints): LeaseClient =>
  ({
    grant: Effect.fnUntraced(function*(lease: GrantOptions, options: CallOptions = {}) {
      const checked = Requests.grantOf(lease)
      if (checked instanceof InvalidRequest) return yield* checked
      const { id, ttl } = checked
      const body = encodeGrant(id === null ? { ttl } : { ttl, id })
      // A lease whose id is not known to anybody ends by itself, so granting one can be repeated.
      const reply = yield* endpoints.ask(id === null ? "keyed" : "write", options.timeout, (ms) => ({
        method: "POST",
        target: withQuery("/v1/leases", { timeout: `${ms}ms` }),
        headers: json,
        body
      }))
      return yield* decodeBody("write", LeaseJson, reply)
    }),
    keepAlive: (ids, options) => sendKeepAlive(endpoints, ids, options?.timeout),
    revoke: Effect.fnUntraced(function*(given: number, options: CallOptions = {}) {
      const id = yield* checkId(given)
      const reply = yield* endpoints.ask("write", options.timeout, (ms) => ({
        method: "DELETE",
        target: withQuery(`/v1/leases/${id}`, { timeout: `${ms}ms` })
      }))
      return yield* decodeBody("write", RevokedJson, reply)
    }),
    get: Effect.fnUntraced(function*(given: number, options: CallOptions = {}) {
      const id = yield* checkId(given)
      const reply = yield* endpoints.ask("read", options.timeout, (ms) => ({
        method: "GET",
        target: withQuery(`/v1/leases/${id}`, { timeout: `${ms}ms` })
      }))
      return yield* decodeBody("read", LeaseStateJson, reply)
    }),
    list: Effect.fnUntraced(function*({ after, limit, timeout }: LeaseListOptions = {}) {
      const reply = yield* endpoints.ask("read", timeout, (ms) => ({
        method: "GET",
        target: withQuery("/v1/leases", { after, limit, timeout: `${ms}ms` })
      }))
      return (yield* decodeBody("read", LeasesJson, reply)).leases
    })
  }) as LeaseClient

/** `DistKv.leases` over HTTP. Keep-alives that are due at the same time share a request. */
import {
  type CallOptions,
  checkLeaseList,
  type DistKv,
  InvalidRequest,
  KeepAliveBatch,
  monotonicMs,
  Requests,
  type ServiceError
} from "@distkv/core/internal/contract"
import { type Clock, Effect } from "effect"
import type { Endpoints, Unreachable } from "./Endpoints.ts"
import { leaseCalls, sendKeepAlive } from "./LeaseCalls.ts"
import { asReadError, asWriteError, orLeaseNotFound } from "./RemoteErrors.ts"

/** After this time without an answer, the next node is asked too, in milliseconds. */
const patienceMs = 1000

/** Makes the call if its options are valid. */
const checked = <A, E>(
  options: CallOptions | undefined,
  call: (options?: CallOptions) => Effect.Effect<A, E>
): Effect.Effect<A, E | InvalidRequest> => {
  const timeout = Requests.deadlineOf("call", options)
  return timeout instanceof InvalidRequest ? Effect.fail(timeout) : call({ timeout })
}

export const remoteLeases = (endpoints: Endpoints, clock: Clock.Clock): DistKv["Service"]["leases"] => {
  const client = leaseCalls(endpoints)
  const renewals = new KeepAliveBatch({
    now: () => monotonicMs(clock),
    patience: patienceMs,
    ask: (leases, timeout, overdue) => Effect.mapError(sendKeepAlive(endpoints, leases, timeout, overdue), asReadError)
  })
  return {
    grant: (lease, options) =>
      Effect.mapError(
        checked(options, (valid) => client.grant(lease, valid)),
        (error: ServiceError | Unreachable) => error._tag === "LeaseExists" ? error : asWriteError(error)
      ),
    keepAlive: (given, options) => {
      const id = Requests.leaseOf(given)
      if (id instanceof InvalidRequest) return Effect.fail(id)
      const timeout = Requests.deadlineOf("call", options)
      if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
      return Effect.map(renewals.ask(id, timeout), (ttl) => ({ ttl }))
    },
    revoke: (id, options) =>
      Effect.mapError(checked(options, (valid) => client.revoke(id, valid)), orLeaseNotFound(asWriteError)),
    get: (id, options) =>
      Effect.mapError(checked(options, (valid) => client.get(id, valid)), orLeaseNotFound(asReadError)),
    list: (options) => {
      const list = checkLeaseList(options)
      if (list instanceof InvalidRequest) return Effect.fail(list)
      return Effect.mapError(client.list({ ...list.page, timeout: list.timeout }), asReadError)
    }
  }
}

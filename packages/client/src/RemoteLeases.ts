/** `DistKv.leases` over HTTP. Keep-alives that are due at the same time share a request. */
import {
  type CallOptions,
  type DistKv,
  InvalidRequest,
  LeaseQuestions,
  Requests,
  type ServiceError
} from "@distkv/core/internal/contract"
import { type Clock, Effect } from "effect"
import type { Unreachable } from "./Endpoints.ts"
import type { LeaseClient } from "./LeaseCalls.ts"
import { asReadError, asWriteError, orLeaseNotFound } from "./RemoteErrors.ts"

/** A node that does not answer in this time is left for the next one, in milliseconds. */
const patienceMs = 1000

/** Makes the call if its options are valid. */
const checked = <A, E>(
  options: CallOptions | undefined,
  call: (options?: CallOptions) => Effect.Effect<A, E>
): Effect.Effect<A, E | InvalidRequest> => {
  const timeout = Requests.deadlineOf("call", options)
  return timeout instanceof InvalidRequest ? Effect.fail(timeout) : call({ timeout })
}

export const remoteLeases = (client: LeaseClient, clock: Clock.Clock): DistKv["Service"]["leases"] => {
  const renewals = new LeaseQuestions({
    now: () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6,
    patience: patienceMs,
    ask: (leases, timeout) => Effect.mapError(client.keepAlive(leases, { timeout }), asReadError)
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
    list: (options) => Effect.mapError(checked(options, client.list), asReadError)
  }
}

/** `DistKv.leases`. Keep-alives that are due at the same time share a call. */
import {
  checkLeaseList,
  type DistKv,
  InvalidRequest,
  KeepAliveBatch,
  monotonicMs,
  Requests
} from "@distkv/core/internal/contract"
import { type Clock, Effect } from "effect"
import type { Failure } from "../calls/Link.ts"
import { callChecked, findRefusal } from "./Checked.ts"
import { asReadError, asWriteError, orLeaseNotFound } from "./Errors.ts"
import type { Remote } from "./Remote.ts"

/** After this time without an answer, the keep-alive is sent again, in milliseconds. */
const patienceMs = 1000

const { deadlineOf, leaseOf, placeOf } = Requests

const toGrantError = (failure: Failure) => failure._tag === "LeaseExists" ? failure : asWriteError(failure)

export const makeLeases = (remote: Remote, clock: Clock.Clock): DistKv["Service"]["leases"] => {
  const renewals = new KeepAliveBatch({
    now: () => monotonicMs(clock),
    patience: patienceMs,
    ask: (ids, timeoutMs) => remote.call({ name: "keepAlive", args: [ids], options: undefined }, timeoutMs, asReadError)
  })
  return {
    grant: (lease, options) =>
      callChecked(
        remote,
        { name: "grantLease", args: [lease], options },
        findRefusal(Requests.grantOf(lease), placeOf(options)),
        deadlineOf("write", options),
        toGrantError
      ),
    keepAlive: (given, options) => {
      const id = leaseOf(given)
      if (id instanceof InvalidRequest) return Effect.fail(id)
      const timeout = deadlineOf("call", options)
      if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
      return Effect.map(renewals.ask(id, timeout), (ttl) => ({ ttl }))
    },
    revoke: (id, options) =>
      callChecked(
        remote,
        { name: "revokeLease", args: [id], options },
        findRefusal(leaseOf(id), placeOf(options)),
        deadlineOf("write", options),
        orLeaseNotFound(asWriteError)
      ),
    get: (id, options) =>
      callChecked(
        remote,
        { name: "getLease", args: [id], options },
        findRefusal(leaseOf(id)),
        deadlineOf("call", options),
        orLeaseNotFound(asReadError)
      ),
    list: (options) => {
      const list = checkLeaseList(options)
      if (list instanceof InvalidRequest) return Effect.fail(list)
      return remote.call({ name: "listLeases", args: [], options }, list.timeout, asReadError)
    }
  }
}

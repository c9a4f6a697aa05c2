/** `DistKv.leases`. Keep-alives that are due at the same time share a call. */
import { type DistKv, InvalidRequest, KeepAliveBatch, monotonicMs, Requests } from "@distkv/core/internal/contract"
import { type Clock, Effect } from "effect"
import { callRows } from "../calls/Rows.ts"
import { callChecked } from "./Checked.ts"
import type { Remote } from "./Remote.ts"

/** After this time without an answer, the keep-alive is sent again, in milliseconds. */
const patienceMs = 1000

const { deadlineOf, leaseOf } = Requests

export const makeLeases = (remote: Remote, clock: Clock.Clock): DistKv["Service"]["leases"] => {
  const renewals = new KeepAliveBatch({
    now: () => monotonicMs(clock),
    patience: patienceMs,
    ask: (ids, timeoutMs) =>
      remote.call({ name: "keepAlive", args: [ids], options: undefined }, timeoutMs, callRows.keepAlive.toError)
  })
  return {
    grant: (lease, options) => callChecked(remote, "grantLease", [lease], options),
    keepAlive: (given, options) => {
      const id = leaseOf(given)
      if (id instanceof InvalidRequest) return Effect.fail(id)
      const timeout = deadlineOf("call", options)
      if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
      return Effect.map(renewals.ask(id, timeout), (ttl) => ({ ttl }))
    },
    revoke: (id, options) => callChecked(remote, "revokeLease", [id], options),
    get: (id, options) => callChecked(remote, "getLease", [id], options),
    list: (options) => callChecked(remote, "listLeases", [], options)
  }
}

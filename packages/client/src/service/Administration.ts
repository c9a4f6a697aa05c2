/** The calls of `DistKv` on the cluster. */
import { type CallOptions, defaultTimeoutMs, type DistKv, Requests } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { Call } from "../calls/Call.ts"
import { callChecked } from "./Checked.ts"
import { asClusterError, asShutdown } from "./Errors.ts"
import type { Remote } from "./Remote.ts"

type Administration = Pick<DistKv["Service"], "status" | "metrics" | "join" | "members" | "transferLeadership">

export const makeAdministration = (remote: Remote): Administration => {
  const change = <C extends Call>(names: "call" | "change" | "join", call: C) =>
    callChecked(remote, call, undefined, Requests.deadlineOf(names, call.options as CallOptions), asClusterError)
  const status = remote.call({ name: "status", args: [], options: undefined }, defaultTimeoutMs, asShutdown)
  return {
    status,
    metrics: remote.call({ name: "metrics", args: [], options: undefined }, defaultTimeoutMs, asShutdown),
    join: (address, options) => change("join", { name: "join", args: [address], options }),
    members: {
      list: Effect.map(status, ({ members }) => members),
      add: (member, options) => change("call", { name: "addMember", args: [member], options }),
      remove: (id, options) => change("change", { name: "removeMember", args: [id], options }),
      promote: (id, options) => change("change", { name: "promoteMember", args: [id], options }),
      demote: (id, options) => change("change", { name: "demoteMember", args: [id], options }),
      updateAddress: (id, address, options) => change("call", { name: "updateAddress", args: [id, address], options })
    },
    transferLeadership: (to, options) => change("call", { name: "transferLeadership", args: [to], options })
  }
}

/** The calls of `DistKv` on the cluster. */
import { defaultTimeoutMs, type DistKv } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { callRows } from "../calls/Rows.ts"
import { callChecked } from "./Checked.ts"
import { askForMetrics } from "./NodeDetails.ts"
import type { Remote } from "./Remote.ts"

type Administration = Pick<DistKv["Service"], "status" | "metrics" | "join" | "members" | "transferLeadership">

export const makeAdministration = (remote: Remote): Administration => {
  const status = remote.call(
    { name: "status", args: [], options: undefined },
    defaultTimeoutMs,
    callRows.status.toError
  )
  return {
    status,
    metrics: askForMetrics(remote),
    join: (address, options) => callChecked(remote, "join", [address], options),
    members: {
      list: Effect.map(status, ({ members }) => members),
      add: (member, options) => callChecked(remote, "addMember", [member], options),
      remove: (id, options) => callChecked(remote, "removeMember", [id], options),
      promote: (id, options) => callChecked(remote, "promoteMember", [id], options),
      demote: (id, options) => callChecked(remote, "demoteMember", [id], options),
      updateAddress: (id, address, options) => callChecked(remote, "updateAddress", [id, address], options)
    },
    transferLeadership: (to, options) => callChecked(remote, "transferLeadership", [to], options)
  }
}

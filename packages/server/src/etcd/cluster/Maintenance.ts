/** A node's status and alarms. It answers these calls alone, so they work without a leader. */
import type { NodeMetrics, Status as NodeStatus } from "@distkv/core"
import { denyRole } from "@distkv/core/internal"
import { Effect } from "effect"
import { toNumericId } from "../calls/Ids.ts"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { Status, statuses, unimplemented } from "../calls/Status.ts"
import { enums } from "../wire/Messages.ts"
import type { Received } from "../wire/MessageTypes.ts"
import { etcdVersion } from "./Version.ts"

type Alarm = "NOSPACE" | "CORRUPT"

/** An alarm is not stored. It lasts as long as its cause. */
const findAlarm = (
  { disk, ready }: NodeStatus,
  { diskAvailableBytes, quotaBytes, stateUsedBytes }: NodeMetrics
): Alarm | null => {
  if (ready.storage) return null
  if ((diskAvailableBytes ?? 1) <= 0 || (stateUsedBytes ?? 0) >= (quotaBytes ?? Infinity)) return "NOSPACE"
  return disk?.state === "stalled" ? null : "CORRUPT"
}

const readStatus = Effect.fnUntraced(function*({ backend: { kv }, node }: Call<"StatusResponse">) {
  const [status, metrics] = [yield* kv.status, yield* kv.metrics]
  const alarm = findAlarm(status, metrics)
  // A store in memory has no file. Free pages are reused, and `Defragment` frees none, so all of them count as in use.
  const dbSize = metrics.stateBytes ?? metrics.overlayBytes + (metrics.store?.historyBytes ?? 0)
  return {
    header: node.header(status.revision),
    version: etcdVersion,
    dbSize,
    dbSizeInUse: dbSize,
    leader: status.leader === null ? 0 : toNumericId(status.leader),
    raftIndex: status.commit,
    raftTerm: status.term,
    raftAppliedIndex: status.applied,
    errors: [
      ...status.leader === null ? [statuses.noLeader.message] : [],
      ...alarm === null ? [] : [`memberID:${toNumericId(status.nodeId)} alarm:${alarm} `]
    ],
    isLearner: status.role === "learner"
  }
})

const cannotActivate = unimplemented(
  "alarms cannot be raised by hand; a node reports NOSPACE while its free disk space is below --disk-reserve " +
    "(diskReserveBytes in code)"
)
const unknownAction = new Status("InvalidArgument", "distkv: the action must be GET, ACTIVATE or DEACTIVATE")

const cannotDisarm: Record<Alarm, Status> = {
  NOSPACE: new Status(
    "FailedPrecondition",
    "distkv: the disk is still full; the alarm ends by itself once the free space is above --disk-reserve " +
      "(diskReserveBytes in code)"
  ),
  CORRUPT: new Status("FailedPrecondition", "distkv: this node's storage has failed; its log has the remedy")
}

/** The alarms that the action has found or changed. */
const actOnAlarms = Effect.fnUntraced(function*(call: Call<"AlarmResponse">, request: Received<"AlarmRequest">) {
  const { kv } = call.backend
  const action = enums.AlarmAction[request.action]
  if (action === undefined) return yield* Effect.fail(unknownAction)
  const denial = action === "GET" ? null : denyRole(call.caller.rights, "admin")
  if (denial !== null) return yield* denial
  const asked = enums.AlarmType[request.alarm]
  if (action === "ACTIVATE") return asked === "NONE" ? [] : yield* Effect.fail(cannotActivate)
  const status = yield* kv.status
  const alarm = findAlarm(status, yield* kv.metrics)
  const memberID = toNumericId(status.nodeId)
  if (alarm === null) return []
  if (action === "DEACTIVATE") {
    return asked === alarm && request.memberID === memberID ? yield* Effect.fail(cannotDisarm[alarm]) : []
  }
  return asked === "NONE" || asked === alarm ? [{ memberID, alarm: enums.AlarmType.indexOf(alarm) }] : []
})

export const maintenanceMethods: ReadonlyArray<Method> = [
  unary({
    path: "/etcdserverpb.Maintenance/Status",
    json: ["/maintenance/status"],
    request: "Empty",
    response: "StatusResponse",
    role: "read",
    pool: "localCalls",
    serve: (call) => call.fork(readStatus(call))
  }),
  unary({
    path: "/etcdserverpb.Maintenance/Alarm",
    json: ["/maintenance/alarm"],
    request: "AlarmRequest",
    response: "AlarmResponse",
    role: "read",
    pool: "localCalls",
    serve: (call, request) =>
      call.fork(Effect.map(actOnAlarms(call, request), (alarms) => ({ header: call.node.header(), alarms })))
  }),
  unary({
    path: "/etcdserverpb.Maintenance/Defragment",
    json: ["/maintenance/defragment"],
    request: "Empty",
    response: "HeaderResponse",
    role: "admin",
    pool: "localCalls",
    // The store reuses free pages, and only `distkv defrag` on a stopped node shrinks its file.
    serve: (call) => call.reply({})
  })
]

/** The members of the cluster, and the transfer of leadership. */
import type { Member } from "@distkv/core"
import { Effect } from "effect"
import { actions, audit } from "../../access/Audit.ts"
import { toNumericId } from "../calls/Ids.ts"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { statuses } from "../calls/Status.ts"
import type { Received, Sent } from "../wire/MessageTypes.ts"

const describeMember = ({ address, http, id, standing }: Member): Sent<"Member"> & { readonly ID: number } => ({
  ID: toNumericId(id),
  name: id,
  peerURLs: [`ssh://${address}`],
  clientURLs: http === null ? [] : [http],
  isLearner: standing !== "voter"
})

const listMembers = Effect.fnUntraced(function*(
  { backend: { kv }, node, ticket, timeout }: Call<"MemberListResponse">,
  { linearizable }: Received<"MemberListRequest">
) {
  if (linearizable) {
    // It may wait for a leader, and must not keep out the calls that need none.
    ticket.give("localCalls")
    yield* ticket.take("otherCalls", 1) ?? kv.txn({}, { timeout })
  }
  const members = (yield* kv.members.list).map(describeMember).sort((a, b) => a.ID - b.ID)
  // etcd gives no revision here.
  return { header: node.header(0), members }
})

const moveLeader = Effect.fnUntraced(function*(call: Call<"HeaderResponse">, request: Received<"MoveLeaderRequest">) {
  const { kv } = call.backend
  const { members, role } = yield* kv.status
  if (role !== "leader") return yield* Effect.fail(statuses.notLeader)
  const target = members.find(({ id }) => toNumericId(id) === request.targetID)
  if (target?.standing !== "voter") return yield* Effect.fail(statuses.badTransferee)
  yield* audit(call.caller, actions.transfer(target.id), kv.transferLeadership(target.id, { timeout: call.timeout }))
    .pipe(
      Effect.catchTag("NotFound", () => Effect.fail(statuses.badTransferee))
    )
  return {}
})

export const memberMethods: ReadonlyArray<Method> = [
  unary({
    path: "/etcdserverpb.Cluster/MemberList",
    json: ["/cluster/member/list"],
    request: "MemberListRequest",
    response: "MemberListResponse",
    role: "read",
    pool: "localCalls",
    serve: (call, request) => call.fork(listMembers(call, request))
  }),
  unary({
    path: "/etcdserverpb.Maintenance/MoveLeader",
    json: ["/maintenance/transfer-leadership"],
    request: "MoveLeaderRequest",
    response: "HeaderResponse",
    role: "admin",
    pool: "otherCalls",
    serve: (call, request) => call.fork(moveLeader(call, request))
  })
]

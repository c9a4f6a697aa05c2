/** The services `Lock` and `Election`: the recipes of etcd's Go client, run in the server. */
import { Guard, Op } from "@distkv/core"
import { Effect } from "effect"
import { type Call, type Method, serverStream, unary } from "../calls/Method.ts"
import { toKeyValue } from "../kv/KeyValues.ts"
import { toLeaseId } from "../leases/Leases.ts"
import type { Received } from "../wire/MessageTypes.ts"
import { contend } from "./Contend.ts"
import { observe } from "./Observe.ts"
import { findLeader } from "./Queue.ts"
import { checkKey, checkPrefix, refusals } from "./Refusals.ts"

const lock = (call: Call<"LockResponse">, { lease, name }: Received<"LockRequest">) =>
  Effect.map(
    contend(call, { name, lease, value: null, lost: refusals.sessionExpired }),
    ({ grantedAt, key }) => ({ header: call.node.header(grantedAt), key })
  )

const unlock = Effect.fnUntraced(function*(call: Call<"HeaderResponse">, request: Received<"UnlockRequest">) {
  const { revision } = yield* call.backend.kv.delete(yield* checkKey(request.key), { timeout: call.timeout })
  return { header: call.node.header(revision) }
})

const campaign = (call: Call<"CampaignResponse">, request: Received<"CampaignRequest">) =>
  Effect.map(
    contend(call, { ...request, lost: refusals.notLeader }),
    ({ createRevision, enteredAt, key, lease }) => ({
      header: call.node.header(enteredAt),
      leader: { name: request.name, key, rev: createRevision, lease }
    })
  )

/** The guard holds while the key is the one that the campaign created. */
const checkLeaderKey = Effect.fnUntraced(function*(leader: Received<"LeaderKey"> | undefined) {
  if (leader === undefined) return yield* Effect.fail(refusals.noLeaderKey)
  const key = yield* checkKey(leader.key)
  const isPossible = Number.isSafeInteger(leader.rev) && leader.rev > 0
  const guard = isPossible ? Guard.createRevision(key, "=", leader.rev) : Guard.createRevision(key, "<", 0)
  return { key, guard, lease: leader.lease }
})

const proclaim = Effect.fnUntraced(function*(call: Call<"HeaderResponse">, request: Received<"ProclaimRequest">) {
  const { guard, key, lease: given } = yield* checkLeaderKey(request.leader)
  const lease = toLeaseId(given)
  if (lease === null && given !== 0) return yield* Effect.fail(refusals.leaseNotFound)
  const set = Op.set(key, request.value, lease === null ? { keepLease: true } : { lease })
  const { revision, succeeded } = yield* call.backend.kv.txn({ if: [guard], then: [set] }, { timeout: call.timeout })
    .pipe(Effect.catchTag("LeaseNotFound", () => Effect.fail(refusals.leaseNotFound)))
  return succeeded ? { header: call.node.header(revision) } : yield* Effect.fail(refusals.notLeader)
})

const resign = Effect.fnUntraced(function*(call: Call<"HeaderResponse">, request: Received<"ResignRequest">) {
  const { guard, key } = yield* checkLeaderKey(request.leader)
  const { revision } = yield* call.backend.kv.txn({ if: [guard], then: [Op.delete(key)] }, { timeout: call.timeout })
  return { header: call.node.header(revision) }
})

const readLeader = Effect.fnUntraced(function*(call: Call<"LeaderResponse">, { name }: Received<"LeaderRequest">) {
  const { leader, revision } = yield* findLeader(call.backend.kv, yield* checkPrefix(name), call.timeout)
  if (leader === null) return yield* Effect.fail(refusals.noLeader)
  return { header: call.node.header(revision), kv: toKeyValue(leader) }
})

/** Waiters count as watches: as calls, many of them would leave no room for the release that they wait for. */
export const lockMethods: ReadonlyArray<Method> = [
  unary({
    path: "/v3lockpb.Lock/Lock",
    json: ["/lock/lock"],
    request: "LockRequest",
    response: "LockResponse",
    role: "write",
    pool: "watches",
    serve: (call, request) => call.fork(lock(call, request))
  }),
  unary({
    path: "/v3lockpb.Lock/Unlock",
    json: ["/lock/unlock"],
    request: "UnlockRequest",
    response: "HeaderResponse",
    role: "write",
    pool: "lightCalls",
    hasReserve: true,
    serve: (call, request) => call.fork(unlock(call, request))
  }),
  unary({
    path: "/v3electionpb.Election/Campaign",
    json: ["/election/campaign"],
    request: "CampaignRequest",
    response: "CampaignResponse",
    role: "write",
    pool: "watches",
    serve: (call, request) => call.fork(campaign(call, request))
  }),
  unary({
    path: "/v3electionpb.Election/Proclaim",
    json: ["/election/proclaim"],
    request: "ProclaimRequest",
    response: "HeaderResponse",
    role: "write",
    pool: "lightCalls",
    serve: (call, request) => call.fork(proclaim(call, request))
  }),
  unary({
    path: "/v3electionpb.Election/Leader",
    json: ["/election/leader"],
    request: "LeaderRequest",
    response: "LeaderResponse",
    role: "read",
    pool: "otherCalls",
    serve: (call, request) => call.fork(readLeader(call, request))
  }),
  serverStream({
    path: "/v3electionpb.Election/Observe",
    json: ["/election/observe"],
    request: "LeaderRequest",
    response: "LeaderResponse",
    role: "read",
    pool: "watches",
    serve: (call, { name }) => call.fork(Effect.flatMap(checkPrefix(name), (prefix) => observe(call, prefix)))
  }),
  unary({
    path: "/v3electionpb.Election/Resign",
    json: ["/election/resign"],
    request: "ResignRequest",
    response: "HeaderResponse",
    role: "write",
    pool: "lightCalls",
    hasReserve: true,
    serve: (call, request) => call.fork(resign(call, request))
  })
]

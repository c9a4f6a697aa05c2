/** The service `Lease`. */
import type { LeaseNotFound, Leases } from "@distkv/core"
import { denyKey } from "@distkv/core/internal"
import { Effect, Stream } from "effect"
import { type Call, duplex, type Method, unary } from "../calls/Method.ts"
import { beyondLimit, statuses } from "../calls/Status.ts"
import { encode } from "../wire/Encode.ts"
import type { Received } from "../wire/MessageTypes.ts"
import { KeepAliveStream } from "./KeepAliveStream.ts"
import { chooseTtl, grantAnyId, toLeaseId, toSeconds } from "./Leases.ts"

/** etcd's limit. A time to live above ours is shortened, and the answer says so. */
const maxTtlSeconds = 9_000_000_000

const impossibleId = beyondLimit("a lease id must be from 1 to 2^53 - 1; give 0 to have one drawn")

/** Encoding lets other work run after this many leases. */
const leasesPerTurn = 10_000

const isLeader = ({ backend }: Call<"LeaseGrantResponse">): boolean => {
  const summary = backend.summary()
  return summary !== null && summary.leader === summary.nodeId
}

const grant = Effect.fnUntraced(function*(call: Call<"LeaseGrantResponse">, request: Received<"LeaseGrantRequest">) {
  const { backend, node } = call
  if (request.TTL > maxTtlSeconds) return yield* Effect.fail(statuses.leaseTooLong)
  const chosen = toLeaseId(request.ID)
  if (chosen === null && request.ID !== 0) return yield* Effect.fail(impossibleId)
  const ttl = chooseTtl(backend, request.TTL)
  const lease = yield* chosen === null
    ? grantAnyId(backend, ttl, call.timeout)
    : backend.kv.leases.grant({ id: chosen, ttl }, { timeout: call.timeout })
  // A follower may get the result before it has applied earlier writes, which the header must include.
  const present = isLeader(call) ? null : yield* backend.kv.txn({}, { timeout: call.timeout }).pipe(
    // The lease exists, so no error may say that nothing was done.
    Effect.mapError(() => statuses.timedOut)
  )
  return { header: node.header(present?.revision), ID: lease.id, TTL: toSeconds(lease.ttl) }
})

/** Looks for a lease among those of all credentials. An admin has done so already. */
const findForeign = (
  { caller, node, timeout }: Pick<Call<"HeaderResponse">, "caller" | "node" | "timeout">,
  absent: LeaseNotFound
): ReturnType<Leases["get"]> =>
  caller.backend === node.backend ? Effect.fail(absent) : node.backend.kv.leases.get(absent.lease, { timeout })

const revoke = (call: Call<"HeaderResponse">, { ID }: Received<"LeaseRevokeRequest">): void => {
  const id = toLeaseId(ID)
  if (id === null) return call.fail(statuses.leaseNotFound)
  const revocation = call.backend.kv.leases.revoke(id, { timeout: call.timeout }).pipe(
    Effect.catchTag(
      "LeaseNotFound",
      (absent) => Effect.andThen(findForeign(call, absent), Effect.fail(statuses.permissionDenied))
    )
  )
  call.fork(Effect.map(revocation, ({ revision }) => ({ header: call.node.header(revision) })))
}

const describe = (call: Call<"LeaseTimeToLiveResponse">, { ID, keys }: Received<"LeaseTimeToLiveRequest">): void => {
  const unknown = () => ({ header: call.node.header(), ID, TTL: -1 })
  const id = toLeaseId(ID)
  if (id === null) return call.reply(unknown())
  call.fork(
    call.backend.kv.leases.get(id, { timeout: call.timeout }).pipe(
      // "Expired" would tell the client that another token's lock or registration has ended.
      Effect.catchTag("LeaseNotFound", (absent) => findForeign(call, absent)),
      Effect.filterOrFail(
        (lease) => lease.keys.every((key) => denyKey(call.caller.rights, key) === null),
        () => statuses.permissionDenied
      ),
      Effect.map((lease) => ({
        header: call.node.header(),
        ID,
        // As in etcd, a second that has begun does not count.
        TTL: Math.max(0, Math.ceil(lease.remainingMs / 1000) - 1),
        grantedTTL: toSeconds(lease.ttl),
        keys: keys ? lease.keys : []
      })),
      Effect.catchTag("LeaseNotFound", () => Effect.sync(unknown))
    )
  )
}

const encodeList = Effect.fnUntraced(function*(call: Call<"LeaseLeasesResponse">) {
  const all = yield* call.backend.kv.leases.list({ timeout: call.timeout })
  const pieces = [encode("LeaseLeasesResponse", { header: call.node.header() })]
  for (let from = 0; from < all.length; from += leasesPerTurn) {
    yield* Effect.yieldNow
    const leases = all.slice(from, from + leasesPerTurn).map(({ id }) => ({ ID: id }))
    pieces.push(encode("LeaseLeasesResponse", { leases }))
  }
  return pieces
})

const list = (call: Call<"LeaseLeasesResponse">): void =>
  call.fork(Effect.flatMap(
    encodeList(call),
    (pieces) => call.sendPieces(pieces.reduce((sum, { length }) => sum + length, 0), Stream.fromArray(pieces))
  ))

export const leaseMethods: ReadonlyArray<Method> = [
  unary({
    path: "/etcdserverpb.Lease/LeaseGrant",
    json: ["/lease/grant"],
    request: "LeaseGrantRequest",
    response: "LeaseGrantResponse",
    role: "write",
    pool: "lightCalls",
    serve: (call, request) => call.fork(grant(call, request))
  }),
  unary({
    path: "/etcdserverpb.Lease/LeaseRevoke",
    json: ["/lease/revoke", "/kv/lease/revoke"],
    request: "LeaseRevokeRequest",
    response: "HeaderResponse",
    role: "write",
    pool: "lightCalls",
    hasReserve: true,
    serve: revoke
  }),
  duplex({
    path: "/etcdserverpb.Lease/LeaseKeepAlive",
    json: ["/lease/keepalive"],
    request: "LeaseKeepAliveRequest",
    response: "LeaseKeepAliveResponse",
    role: "write",
    // Too many watches must not cost a client its leases.
    pool: "lightCalls",
    hasReserve: true,
    open: (call) => new KeepAliveStream(call)
  }),
  unary({
    path: "/etcdserverpb.Lease/LeaseTimeToLive",
    json: ["/lease/timetolive", "/kv/lease/timetolive"],
    request: "LeaseTimeToLiveRequest",
    response: "LeaseTimeToLiveResponse",
    role: "read",
    pool: "otherCalls",
    serve: describe
  }),
  unary({
    path: "/etcdserverpb.Lease/LeaseLeases",
    json: ["/lease/leases", "/kv/lease/leases"],
    request: "Empty",
    response: "LeaseLeasesResponse",
    role: "read",
    pool: "lists",
    serve: list
  })
]

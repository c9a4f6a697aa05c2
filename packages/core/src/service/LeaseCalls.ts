/** The calls for leases. */
import { Effect, Exit } from "effect"
import type { DirectCalls } from "../DirectCalls.ts"
import type { CallOptions, DistKv, Lease, WriteOptions } from "../DistKv.ts"
import { InvalidRequest, LeaseExists, LeaseNotFound, Overloaded, type ReadError } from "../DistKvError.ts"
import { avoidWorkerIds, type LeaseId, maxLeases } from "../domain/Lease.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { KeepAliveBatch } from "../recipes/leases/KeepAliveBatch.ts"
import { answered, refusedOutcome } from "../requests/Answers.ts"
import { checkTimeout, leaseOf } from "../requests/Checks.ts"
import { grantOf } from "../requests/GrantChecks.ts"
import { checkKeepAlives } from "../requests/KeepAliveChecks.ts"
import { checkLeaseList } from "../requests/LeaseListChecks.ts"
import { demandOf } from "../requests/Requests.ts"
import { type Place, placeOf } from "../requests/SessionChecks.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import type { Calls } from "./Calls.ts"
import { awaitFloor } from "./FloorWait.ts"
import { lookAtLeases } from "./LeaseList.ts"
import { makeLeaseQuestions } from "./LeaseQuestions.ts"
import { countingRefusal } from "./NodeStatus.ts"
import type { ToResult } from "./Writes.ts"

type Leases = DistKv["Service"]["leases"]

/** A shorter lease could end while a new leader is elected. */
const minTtlTimeouts = 1.5

export const leastTtl = (node: RaftNode): number => Math.ceil(minTtlTimeouts * node.state.parts.electionTimeout)

export const keepAllAlive = (node: RaftNode, renewals: KeepAliveBatch): DirectCalls["keepAlive"] => (ids, options) =>
  Effect.flatMap(
    awaitFloor(node, checkKeepAlives(ids, options)),
    (left) => countingRefusal(node, renewals.askAll(ids, left))
  )

export const tooManyLeases = (owner: string | null): Overloaded =>
  new Overloaded({
    message: `a cluster has at most ${maxLeases} leases` +
      (owner === null ? "" : ", and a credential gets no more once it holds as many as are free") +
      ". Revoke some or wait until they expire; keys can share a lease, or have a ttl of their own",
    reason: "limit",
    retryAfterMs: 1000
  })

const granted = (lease: Lease, owner: string | null): ToResult<Lease, LeaseExists> => (outcome, record) => {
  switch (outcome._tag) {
    case "Done":
      return Exit.succeed(lease)
    case "LeaseExists":
      return Exit.fail(new LeaseExists({ lease: lease.id }))
    case "TooManyEntries":
      return Exit.fail(answered(() => tooManyLeases(owner)))
    default:
      return refusedOutcome(outcome, record)
  }
}

const revoked =
  (lease: LeaseId): ToResult<Effect.Success<ReturnType<Leases["revoke"]>>, LeaseNotFound> => (outcome, record) =>
    outcome._tag === "Deleted"
      ? Exit.succeed({ revision: outcome.revision, deleted: outcome.deleted })
      : outcome._tag === "LeaseNotFound"
      ? Exit.fail(answered(() => new LeaseNotFound({ lease })))
      : refusedOutcome(outcome, record)

/**
 * The id for a grant with an idempotency key. Every node derives the same, so that a repeated grant is the same
 * command. It is the upper 53 bits of a 64-bit FNV-1a hash.
 */
const deriveId = (clusterId: string | null, owner: string | null, { sequence, session }: Place): LeaseId => {
  let hash = 0xcbf2_9ce4_8422_2325n
  for (const byte of new TextEncoder().encode(`${session}:${sequence}:${owner}:${clusterId}`)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n)
  }
  return (Number(hash >> 11n) || 1) as LeaseId
}

/** With an `owner`, new leases belong to that credential, and lists have only its leases. */
export const makeLeaseCalls = (
  node: RaftNode,
  calls: Calls,
  renewals: KeepAliveBatch,
  owner: string | null = null
): Leases => {
  const { machine, parts } = node.state
  const questions = makeLeaseQuestions(node, false)
  const awaitLeases = (options: CallOptions | undefined) => awaitFloor(node, checkTimeout(writeOptions.call, options))
  const write = <A, E>(
    options: WriteOptions | undefined,
    propose: (left: number, place: Place | null) => Effect.Effect<A, E>
  ): Effect.Effect<A, E | ReadError> => {
    const timeout = checkTimeout(writeOptions.write, options)
    const place = placeOf(options)
    if (place instanceof InvalidRequest) return Effect.fail(place)
    return Effect.flatMap(awaitFloor(node, timeout), (left) => propose(left, place))
  }
  const chooseId = (place: Place | null): LeaseId =>
    place === null
      ? 1 + Math.floor(parts.random() * Number.MAX_SAFE_INTEGER) as LeaseId
      : deriveId(node.state.clusterId, owner, place)

  return {
    grant: (lease, options) =>
      Effect.suspend(() => {
        const checked = grantOf(lease)
        if (checked instanceof InvalidRequest) return Effect.fail(checked)
        const ttl = Math.max(checked.ttl, leastTtl(node))
        return write(options, (left, place) => {
          const id = checked.id ?? avoidWorkerIds(chooseId(place))
          return calls.write({ _tag: "GrantLease", lease: id, ttl, owner }, left, granted({ id, ttl }, owner), place)
        })
      }),
    keepAlive: (given, options) => {
      const id = leaseOf(given)
      if (id instanceof InvalidRequest) return Effect.fail(id)
      return Effect.map(
        Effect.flatMap(awaitLeases(options), (left) => countingRefusal(node, renewals.ask(id, left))),
        (ttl) => ({ ttl })
      )
    },
    revoke: (given, options) => {
      const id = leaseOf(given)
      if (id instanceof InvalidRequest) return Effect.fail(id)
      const command = { _tag: "EndLease", lease: id, expired: false } as const
      return write(options, (left, place) => calls.write(command, left, revoked(id), place))
    },
    get: Effect.fnUntraced(function*(given, options) {
      const id = leaseOf(given)
      if (id instanceof InvalidRequest) return yield* id
      const deadline = parts.clock() + (yield* awaitLeases(options))
      const left = () => Math.max(1, deadline - parts.clock())
      const { keys, ttl } = yield* calls.read(demandOf({}), left(), () => {
        const lease = machine.leases.find(id)
        if (lease === undefined) return Exit.fail(answered(() => new LeaseNotFound({ lease: id })))
        return Exit.succeed({ ttl: lease.ttl, keys: machine.ends.keysOf(id) })
      })
      return { id, ttl, remainingMs: yield* questions.ask(id, left()), keys }
    }),
    list: (options) => {
      const checked = checkLeaseList(options)
      if (checked instanceof InvalidRequest) return Effect.fail(checked)
      return Effect.flatMap(
        awaitFloor(node, checked.timeout),
        (left) => calls.read(demandOf({}), left, lookAtLeases(node.state, checked.page, owner))
      )
    }
  }
}

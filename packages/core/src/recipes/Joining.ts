/**
 * Joining a cluster: a node asks one member after the other until it is admitted or permanently refused.
 *
 * A node that knows its cluster is not necessarily a member. It receives the log as soon as its admission is appended,
 * and that entry may still be truncated.
 */
import { Duration, Effect, Result } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ClusterError } from "../DistKvError.ts"
import type { Member } from "../domain/Membership.ts"

/** The time limit for one member, which may have to find its leader first. */
const attemptTimeout = Duration.seconds(10)

const isFinal = (error: ClusterError): boolean =>
  error._tag === "InvalidRequest" || error._tag === "StorageFailed" || error._tag === "Shutdown" ||
  (error._tag === "MembershipRejected" && error.final)

/** The warning if a member is told to join at unknown addresses, which may be those of another cluster. */
const notAsked = (addresses: ReadonlyArray<string>, clusterId: string | null, members: ReadonlyArray<Member>): string =>
  `not joining ${addresses.join(", ")}: this node already belongs to cluster ${clusterId}, whose members are at ${
    members.map(({ address }) => address).join(", ")
  }. To join another cluster, start a new node with an empty data directory`

/** Asks the members at `addresses` in turn. Fails with the first error that another attempt cannot change. */
export const joinOneOf = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  addresses: ReadonlyArray<string>,
  pause: Duration.Duration
): Effect.fn.Return<void, ClusterError> {
  const said = new Map<string, string>()
  for (let attempt = 0; addresses.length > 0; attempt++) {
    // An earlier attempt may have succeeded although its answer was lost.
    const { clusterId, members, ready, refused } = yield* kv.status
    if (refused !== null) return
    if (ready.member) {
      const isKnown = members.some((member) => addresses.includes(member.address))
      if (attempt === 0 && !isKnown) yield* Effect.logWarning(notAsked(addresses, clusterId, members))
      return
    }
    const address = addresses[attempt % addresses.length]!
    const answer = yield* Effect.result(kv.join(address, { timeout: attemptTimeout }))
    if (Result.isSuccess(answer)) {
      const { id, standing } = answer.success
      return yield* Effect.logInfo(`admitted to the cluster as ${standing} ${id}`)
    }
    const { failure } = answer
    if (isFinal(failure)) {
      yield* Effect.logError(`${address} permanently refused to admit this node: ${failure.message}`)
      return yield* failure
    }
    // Each answer is logged once, not with every attempt.
    if (said.get(address) !== failure.message) {
      yield* Effect.logWarning(`${address} has not admitted this node yet, trying again: ${failure.message}`)
    }
    said.set(address, failure.message)
    yield* Effect.sleep(pause)
  }
})

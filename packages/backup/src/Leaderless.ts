/**
 * A member without a leader looks at the chain, to learn if its cluster has ended. An ephemeral cluster that has lost
 * its quorum never gets it back, so with `takeoverAfter` a member declares it dead, and the replicas start again from
 * the bucket. A member with `voter: false` writes nothing there, and only gives up its own data (I229).
 */
import type { RaftNode } from "@distkv/core/internal/backup"
import { Effect } from "effect"
import type { Chain, ChainError } from "./chain/Chain.ts"
import { headAfter } from "./chain/Record.ts"
import type { Problem } from "./Problem.ts"
import { findReplacement, Replaced } from "./Replacement.ts"
import { findTakeoverMs, howToDeclareDead, lookEveryMs, Silence } from "./Silence.ts"

export interface LeaderlessParts {
  readonly node: RaftNode
  readonly chain: Chain
  readonly takeoverMs: number | null
  readonly isEphemeral: boolean
}

/** In election timeouts. An ordinary election is over sooner. */
const quietFor = 3

const isLeaderless = ({ state: { election, ownMembership, parts, role } }: RaftNode): boolean =>
  role !== "Leader" && !ownMembership.isSoleVoter &&
  parts.clock() - Math.max(election.leaderContactAt, election.startedAt) >= quietFor * parts.electionTimeout

/** Returns a hint for the operator. */
const look = Effect.fnUntraced(function*(
  { chain, isEphemeral, node, takeoverMs }: LeaderlessParts,
  silence: Silence
): Effect.fn.Return<string | null, ChainError | Replaced> {
  const { clusterId, parts: { clock } } = node.state
  const before = clock()
  const tail = yield* chain.readTail
  if (tail === null) return null
  const replaced = findReplacement(chain, tail, clusterId)
  if (replaced !== null) return yield* replaced
  const isNonVoter = node.state.replica?.voter === false && !node.state.isVoter
  if (tail.clusterId !== clusterId || !(isEphemeral || isNonVoter) || !isLeaderless(node)) return null
  if (tail.standing === "sealed") {
    return yield* new Replaced({ message: `the last voter of this cluster has sealed ${chain.bucket.url}` })
  }
  if (!isEphemeral) return null
  const agreedMs = findTakeoverMs(tail, takeoverMs)
  if (agreedMs === null) return `this cluster has no leader. ${howToDeclareDead(chain.bucket)}`
  if (silence.note(tail, before, clock()) >= agreedMs) {
    if (isNonVoter) return yield* new Replaced({ message: `this cluster was silent for ${agreedMs / 1000} s` })
    yield* chain.append({ ...headAfter(tail), standing: "dead" })
  }
  return `this cluster has no leader, and starts again from its backup after ${agreedMs / 1000} s of silence`
})

export const watchWithoutLeader = Effect.fnUntraced(function*(
  parts: LeaderlessParts,
  problem: Problem
): Effect.fn.Return<never, Replaced> {
  const { node } = parts
  while (true) {
    yield* Effect.sleep(node.state.parts.electionTimeout)
    const silence = new Silence()
    while (isLeaderless(node)) {
      const looked = yield* Effect.result(look(parts, silence))
      if (looked._tag === "Success") problem.text = looked.success
      else if (looked.failure._tag === "Replaced") return yield* looked.failure
      else problem.text = `the backup cannot be read: ${looked.failure.message}`
      yield* Effect.sleep(lookEveryMs)
    }
    problem.text = null
  }
})

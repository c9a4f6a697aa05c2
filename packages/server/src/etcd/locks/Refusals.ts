/** The errors of locks and elections. etcd runs them in a client of its own, so their code is `Unknown`. */
import { keyRule } from "@distkv/core/internal"
import { Effect } from "effect"
import { beyondLimit, Status, statuses } from "../calls/Status.ts"
import { decodeKey } from "../kv/Keys.ts"

export const refusals = {
  emptyKey: new Status("Unknown", statuses.emptyKey.message),
  leaseNotFound: new Status("Unknown", statuses.leaseNotFound.message),
  sessionExpired: new Status("Unknown", "mutex: session is expired"),
  noLeader: new Status("Unknown", "election: no leader"),
  notLeader: new Status("Unknown", "election: not leader"),
  noLeaderKey: new Status("Unknown", '"leader" field must be provided')
} as const

const impossibleKey = beyondLimit(keyRule)
const slash = Buffer.from("/")

export const checkKey = (bytes: Uint8Array): Effect.Effect<string, Status> => {
  const key = decodeKey(bytes)
  return key !== null ? Effect.succeed(key) : Effect.fail(bytes.length === 0 ? refusals.emptyKey : impossibleKey)
}

/** The prefix of the contenders for a name. */
export const checkPrefix = (name: Uint8Array): Effect.Effect<string, Status> => checkKey(Buffer.concat([name, slash]))

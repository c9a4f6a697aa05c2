/** The parts of a node's start in which a replica differs. */
import { type Clock, Effect } from "effect"
import { InvalidRequest, type StartError } from "../DistKvError.ts"
import type { Settings } from "../DistKvSettings.ts"
import { isWildcardAddress } from "../domain/HostPort.ts"
import { type Address, type Identity, noPledge } from "../domain/Identity.ts"
import { LogStore } from "../ports/LogStore.ts"
import type { OpenTransport } from "../ports/Transport.ts"
import { RecentPeers } from "../raft/membership/RecentPeers.ts"
import type { ReplicaSettings, ReplicaState } from "../raft/membership/ReplicaState.ts"

const invalid = (message: string): Effect.Effect<never, InvalidRequest> => Effect.fail(new InvalidRequest({ message }))

/** Tells the transport this node's address, and returns it. A replica on all interfaces finds its address later. */
export const introduce = (
  { advertise, http }: Settings,
  replica: ReplicaSettings | null,
  transport: OpenTransport
): Effect.Effect<Address, InvalidRequest> => {
  const address = advertise ?? transport.address
  if (replica !== null && transport.meetings === undefined) {
    return invalid("peers need a transport that lets replicas meet: give the SSH transport a secret")
  }
  if (replica === null || !isWildcardAddress(address)) transport.introduce({ address, http })
  else if (replica.peers.length === 0) {
    return invalid(`to listen on all interfaces (${address}), set advertise, or start with peers or join`)
  }
  return Effect.succeed(address)
}

/** Gives an empty replica its first pledge, and checks that the store keeps it. A user's own may drop the field. */
export const beginPledge = Effect.fnUntraced(function*(
  identity: Identity
): Effect.fn.Return<Identity, StartError, LogStore> {
  if (identity.clusterId !== null || identity.founding || identity.pledge !== undefined) return identity
  const store = yield* LogStore
  const pledged = { ...identity, pledge: noPledge(identity.incarnation) }
  yield* store.saveIdentity(pledged)
  return (yield* store.recover).identity?.pledge !== undefined
    ? pledged
    : yield* invalid("peers need a LogStore whose saveIdentity keeps all fields of an Identity, including pledge")
})

export const makeReplicaState = (settings: ReplicaSettings, identity: Identity, clock: Clock.Clock): ReplicaState => ({
  ...settings,
  wallClock: () => clock.currentTimeMillisUnsafe(),
  declinedVote: identity.declinedVote === true,
  disks: new Map(),
  firstLed: null,
  recentPeers: new RecentPeers(),
  isLeaving: false,
  reasonsToLeave: 0,
  returned: [],
  told: null,
  reply: null,
  isLast: false,
  hasPlace: false,
  hasSurveyed: settings.peers.length === 0,
  report: { waiting: null, missing: [], otherClusters: [] }
})

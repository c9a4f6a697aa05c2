/** A node's identity. It is drawn at the first start, and durable before the node sends anything. */
import { Effect, Option } from "effect"
import { SecureRandom } from "effect/crypto"
import { InvalidRequest, type StorageFailed } from "../DistKvError.ts"
import type { Settings } from "../DistKvSettings.ts"
import type { ClusterId, Identity, Incarnation, NodeId } from "../domain/Identity.ts"
import { LogStore, type RecoveredLog } from "../ports/LogStore.ts"
import { Transport } from "../ports/Transport.ts"
import { lostByLeader } from "../raft/log/LostByLeader.ts"
import { forkedData } from "./OutdatedData.ts"

/** `count` random bytes as lower-case hexadecimal digits, from the `SecureRandom` in the context if there is one. */
const randomHex = Effect.fnUntraced(function*(count: number): Effect.fn.Return<string> {
  const source = yield* Effect.serviceOption(SecureRandom.SecureRandom)
  const bytes = Option.isSome(source)
    ? yield* source.value.randomBytes(count)
    : SecureRandom.randomBytesUnsafe(count)
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("")
})

export const drawClusterId: Effect.Effect<ClusterId> = Effect.map(randomHex(16), (hex) => hex as ClusterId)

export const drawIncarnation: Effect.Effect<Incarnation> = Effect.map(randomHex(16), (hex) => hex as Incarnation)

export const drawNodeId: Effect.Effect<NodeId> = Effect.map(randomHex(4), (hex) => `n-${hex}` as NodeId)

/** A host that returns with an empty disk is a new node, with a readable name. */
const drawReplicaId = (hostName: string | undefined): Effect.Effect<NodeId> => {
  const name = hostName?.replace(/\..*/s, "").replaceAll(/[^\w-]/g, "").replace(/^-+/, "").slice(0, 56) ?? ""
  return name === "" ? drawNodeId : Effect.map(randomHex(3), (hex) => `${name}-${hex}` as NodeId)
}

/** A number from 0 (inclusive) to 1 (exclusive) with 52 random bits. */
export const drawChance: Effect.Effect<number> = Effect.map(
  randomHex(7),
  (hex) => Number.parseInt(hex.slice(0, 13), 16) / 2 ** 52
)

/** A replica that has waited for peers, and has agreed to no cluster, may still bootstrap as a new node does. */
const stopWaitingForPeers = (identity: Identity): Effect.Effect<Identity, StorageFailed, LogStore> => {
  const { pledge, ...alone } = { ...identity, founding: true }
  if (pledge?.accepted !== null) return Effect.succeed(identity)
  return LogStore.use((store) => Effect.as(store.saveIdentity(alone), alone))
}

/**
 * The identity of this directory. For a new directory, it is drawn and saved. With `start: "bootstrap"`, it is marked
 * as founding until the log has its first entry. A node id that differs from the directory's is refused.
 */
export const identify = Effect.fnUntraced(function*(
  settings: Settings,
  recovered: RecoveredLog,
  isReplica: boolean
): Effect.fn.Return<Identity, InvalidRequest | StorageFailed, LogStore | Transport> {
  const { identity } = recovered
  if (identity !== null) {
    if (identity.replacedBy === identity.clusterId) return yield* lostByLeader(null)
    if (identity.replacedBy !== undefined) return yield* forkedData(identity.replacedBy)
    if (settings.nodeId === null || settings.nodeId === identity.nodeId) {
      return settings.start === "bootstrap" && recovered.last === 0 ? yield* stopWaitingForPeers(identity) : identity
    }
    return yield* new InvalidRequest({
      message: `this directory belongs to node ${identity.nodeId}, not to ${settings.nodeId}: ` +
        "omit the node id, or use another directory"
    })
  }
  const drawn: Identity = {
    nodeId: settings.nodeId ?? (yield* isReplica ? drawReplicaId((yield* Transport).hostName) : drawNodeId),
    incarnation: yield* drawIncarnation,
    clusterId: null,
    founding: settings.start === "bootstrap",
    raftPort: null
  }
  const store = yield* LogStore
  yield* store.saveIdentity(drawn)
  return drawn
})

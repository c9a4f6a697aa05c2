/** The tokens and owners with which a server checks its callers. Calls inside the node's own process need no rights. */
import type { Effect } from "effect"
import type { CallOptions, DistKv } from "../../DistKv.ts"
import type { ReadError } from "../../DistKvError.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { RaftNode } from "../../node/RaftNode.ts"
import type { KeepAliveBatch } from "../../recipes/leases/KeepAliveBatch.ts"
import type { Calls } from "../Calls.ts"
import { finishUpgrade } from "../FinishUpgrade.ts"
import { leastTtl } from "../LeaseCalls.ts"
import { accessKey } from "./AccessKey.ts"
import type { KnownTokens } from "./KnownTokens.ts"
import { type Owner, Ownership } from "./Ownership.ts"
import { makeTokenCalls, type TokenCalls } from "./TokenCalls.ts"

export interface Access {
  readonly tokens: TokenCalls
  readonly known: Pick<KnownTokens, keyof KnownTokens>
  /** The leases and sessions of the credential with this id. */
  readonly ownership: (owner: string) => Owner
  /** The name of the token, or the fingerprint of the SSH key, that owns a lease. Null if none does any more. */
  readonly ownerName: (lease: LeaseId) => string | null
  /** The node's limit for the size of a value. */
  readonly maxValueBytes: number
  /** The shortest time to live that the node grants to a lease. */
  readonly leastTtlMs: number
  /** True if the user has given this node a password for Redis. The server that adds that protocol sets it. */
  hasPassword: boolean
  /** Raises the cluster to the level of this program. Like the calls on tokens, it is only for admins. */
  readonly finishUpgrade: (options?: CallOptions) => Effect.Effect<void, ReadError>
}

/** Undefined for a service that does not belong to a node. */
export const accessOf = (service: DistKv["Service"]): Access | undefined => Reflect.get(service, accessKey)

export const addAccess = (
  service: DistKv["Service"],
  node: RaftNode,
  calls: Calls,
  renewals: KeepAliveBatch,
  known: KnownTokens
): void => {
  const access: Access = {
    tokens: makeTokenCalls(node, calls),
    maxValueBytes: node.state.parts.limits.valueBytes,
    leastTtlMs: leastTtl(node),
    hasPassword: false,
    known,
    finishUpgrade: (options) => finishUpgrade(node, options),
    ownership: (owner) => new Ownership(node, calls, renewals, owner),
    ownerName: (lease) => {
      const owner = node.state.machine.leases.find(lease)?.owner ?? null
      return owner === null || owner.startsWith("SHA256:") ? owner : known.find(owner)?.name ?? null
    }
  }
  Reflect.set(service, accessKey, access)
}

/** What a server needs from its node to decide who may call. Calls inside the node's own process need no rights. */
import type { DistKv } from "../../DistKv.ts"
import type { Calls } from "../Calls.ts"
import type { LeaseQuestions } from "../LeaseQuestions.ts"
import type { RaftNode } from "../RaftNode.ts"
import { KnownTokens } from "./KnownTokens.ts"
import { Ownership } from "./Ownership.ts"
import { type TokenCalls, tokenCallsOf } from "./TokenCalls.ts"

export interface Access {
  readonly tokens: TokenCalls
  readonly known: KnownTokens
  /** The leases and sessions of the credential with this id. */
  readonly ownership: (owner: string) => Ownership
}

/** A property, so that a copy like `{ ...kv, get }` has it too, and its server still asks for tokens. */
const key = Symbol.for("@distkv/core/Access")

/** Undefined for a service that does not belong to a node. */
export const accessOf = (service: DistKv["Service"]): Access | undefined => Reflect.get(service, key)

export const addAccess = (service: DistKv["Service"], node: RaftNode, calls: Calls, renewals: LeaseQuestions): void => {
  const access: Access = {
    tokens: tokenCallsOf(node, calls),
    known: new KnownTokens(node.state, calls),
    ownership: (owner) => new Ownership(node, calls, renewals, owner)
  }
  Reflect.set(service, key, access)
}

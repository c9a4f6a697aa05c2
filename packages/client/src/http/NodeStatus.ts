/** Converts the reply of `/v1/cluster` to the status that `DistKv` returns. */
import { type MemberStatus, Shutdown, type Status } from "@distkv/core/internal/contract"
import type { ClusterJson, MemberJson } from "../contract/Wire.ts"

const older = "the node's version is too old to report its status to a remote client; upgrade the node"

const memberOf = (member: MemberJson): MemberStatus | null => {
  const { address, fingerprint: _, incarnation, publicKey, role: __, rolledBack, standing, voter: ___, ...rest } =
    member
  return publicKey === undefined || incarnation === undefined || rolledBack === undefined || standing === undefined
    ? null
    : { ...rest, address: address as MemberStatus["address"], incarnation, publicKey, rolledBack, standing }
}

export const toStatus = (json: ClusterJson): Status | Shutdown => {
  const { address, encryption: _, members, publicKey, ready, refused = null, revision, ...rest } = json
  const known = members.map(memberOf).filter((member) => member !== null)
  return address === undefined || publicKey === undefined || ready === undefined || revision === undefined ||
      known.length < members.length
    ? new Shutdown({ detail: older })
    : { ...rest, address, members: known, publicKey, ready, refused, revision }
}

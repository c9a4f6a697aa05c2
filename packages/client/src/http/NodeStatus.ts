/** Converts the reply of `/v1/cluster` to the status that `DistKv` returns. */
import type { MemberStatus, Status } from "@distkv/core/internal/contract"
import type { ClusterJson, MemberJson } from "../contract/Wire.ts"

const memberOf = ({ address, fingerprint: _, role: __, voter: ___, ...rest }: MemberJson): MemberStatus => ({
  ...rest,
  address: address as MemberStatus["address"]
})

export const toStatus = ({ encryption: _, members, refused, ...rest }: ClusterJson): Status => ({
  ...rest,
  members: members.map(memberOf),
  refused: refused ?? null
})

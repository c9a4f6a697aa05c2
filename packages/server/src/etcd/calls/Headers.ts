/** The header of each response. */
import type { Backend } from "@distkv/core/internal"
import { encode } from "../wire/Encode.ts"
import type { EtcdNode } from "./EtcdNode.ts"
import { toNumericId } from "./Ids.ts"

/** Remembers the latest id, because it hardly ever changes. */
const convertingIds = (): (id: string | null | undefined) => number => {
  let latest: string | undefined
  let converted = 0
  return (id) => {
    if (id == null) return 0
    if (id !== latest) converted = toNumericId(latest = id)
    return converted
  }
}

export const makeHeaders = (summary: Backend["summary"]): EtcdNode["header"] => {
  const [convertCluster, convertMember] = [convertingIds(), convertingIds()]
  let latest = { cluster_id: 0, member_id: 0, revision: 0, raft_term: 0 }
  let bytes: Uint8Array = new Uint8Array(0)
  return (given) => {
    const now = summary()
    const revision = given ?? now?.revision ?? 0
    const term = now?.term ?? 0
    const cluster = convertCluster(now?.clusterId)
    if (revision !== latest.revision || term !== latest.raft_term || cluster !== latest.cluster_id) {
      latest = { cluster_id: cluster, member_id: convertMember(now?.nodeId), revision, raft_term: term }
      bytes = encode("ResponseHeader", latest)
    }
    return bytes
  }
}

/** The parts of the model that apply only to identical replicas. */
import { bad, type Finding, warn } from "./Finding.ts"
import type { Terms } from "./Terms.ts"
import type { Cluster, Member, MemberChange } from "./Wire.ts"

/** True if the cluster keeps its number of voters by itself. */
export const keepsVoters = ({ replica }: Cluster): boolean => typeof replica?.expect === "number"

/** A standby learner may take a voter's place. One that is a learner on purpose never does. */
export const nameRole = ({ role, standing }: Member, cluster: Cluster): string =>
  role === "learner" && standing === "joining" && keepsVoters(cluster) ? "standby" : role

const verbs: Readonly<Record<MemberChange["action"], string>> = {
  promoted: "became a voter",
  demoted: "became a learner",
  forgotten: "was dropped"
}

export const describeChange = ({ action, member }: MemberChange): string => `${member} ${verbs[action]}`

export function* findOtherClusters({ clusterId, nodeId, replica }: Cluster, terms: Terms): Generator<Finding> {
  const others = replica?.otherClusters ?? []
  if (others.length === 0) return
  yield bad(
    `${nodeId} has met another cluster`,
    "Clusters never merge: each has its own data, and grants its own locks. Decide which one to keep. Then stop the " +
      `replicas of the other and empty their directories, or give them other ${terms.peers}.`,
    `this is cluster ${clusterId}, but ${
      others.map((other) => `${other.address} belongs to cluster ${other.clusterId}`).join(", and ")
    }`
  )
}

export function* findCriticalZones({ replica }: Cluster): Generator<Finding> {
  const zones = replica?.criticalZones ?? []
  if (zones.length === 0) return
  yield warn(
    "One zone can take the quorum with it",
    "Run replicas in at least three zones. The leader then spreads the votes by itself.",
    `the loss of ${zones.join(" or ")} would end the quorum`
  )
}

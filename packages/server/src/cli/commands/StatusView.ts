/** The status of a cluster as text for a terminal. */
import type { ClusterJson, MemberJson } from "@distkv/client/internal"
import { describeChange, describeOtherCluster, snapshotText } from "@distkv/core/internal"
import { styled, table } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

const orDash = (value: string | number | null): string => value === null ? "-" : String(value)

/** Neither the leader nor the contacted node is in contact with the member. */
const isUnreachable = (member: MemberJson): boolean => member.connected === false && member.healthy !== true

/** The members, one per row. Unknown values are dashes. */
export const memberTable = (cluster: Pick<ClusterJson, "members">): ReadonlyArray<string> =>
  table([
    ["MEMBER", "ROLE", "VOTER", "HEALTHY", "LAG", "CONTACT", "RAFT", "HTTP", "VERSION", "MISSING KEYS"],
    ...cluster.members.map((member) => [
      member.id,
      isUnreachable(member) ? "unreachable" : member.role,
      member.voter ? "yes" : "no",
      isUnreachable(member) ? "NO" : member.healthy === null ? "-" : member.healthy ? "yes" : "NO",
      orDash(member.lag),
      member.lastContactMs === null ? "-" : `${Math.round(member.lastContactMs)}ms`,
      member.address,
      orDash(member.http),
      orDash(member.version),
      member.missingKeys === null || member.missingKeys.length === 0 ? "-" : member.missingKeys.join(",")
    ])
  ])

const listVoters = ({ members }: ClusterJson): ReadonlyArray<MemberJson> => members.filter((member) => member.voter)

const quorumSize = (cluster: ClusterJson): number => Math.floor(listVoters(cluster).length / 2) + 1

const countReachable = (cluster: ClusterJson): number =>
  listVoters(cluster).filter((member) => member.connected !== false).length

/** True if the contacted node has no leader, and reaches too few voters to elect one. */
const hasLostQuorum = (cluster: ClusterJson): boolean =>
  cluster.failureTolerance === null && cluster.refused === undefined && cluster.members.length > 0 &&
  countReachable(cluster) < quorumSize(cluster)

const tolerance = (cluster: ClusterJson): string => {
  const voters = listVoters(cluster).length
  if (hasLostQuorum(cluster)) {
    return styled("red", `lost: only ${countReachable(cluster)} of ${voters} voters can be reached`)
  }
  if (cluster.failureTolerance !== null) return `${cluster.failureTolerance} of ${voters} voters may fail`
  return `${voters} voters; how many may fail is unknown, because ${
    cluster.leader === null ? "there is no known leader" : "the leader did not answer"
  }`
}

/** If the cluster accepts no writes, the reason and the remedy come first. */
const alarm = (cluster: ClusterJson): ReadonlyArray<string> => {
  if (!hasLostQuorum(cluster)) return []
  const missing = listVoters(cluster).filter((member) => member.connected === false)
  return [
    styled(
      "red",
      `QUORUM LOST: ${cluster.nodeId} can reach only ${countReachable(cluster)} of ${
        listVoters(cluster).length
      } voters, but ` +
        `${quorumSize(cluster)} are needed. Writes fail, and so do all reads except stale ones.`
    ),
    `Unreachable: ${missing.map(({ address, id }) => `${id} (${address})`).join(", ")}`,
    "Restart these nodes, or repair the network between them and this node. No acknowledged write is lost.",
    ...cluster.replica === undefined
      ? ["If their addresses have changed, restart all nodes with one secret, and with --peers for the new addresses."]
      : [],
    "Only if most voters are permanently lost: stop all nodes, and run distkv recover --force-new-cluster on the " +
    "most up-to-date one. That loses all writes that it lacks, even acknowledged ones.",
    ""
  ]
}

const refusals = {
  removed: "permanently removed from the cluster",
  rolledBack: "its directory is an older copy: remove the node, then join as a new one"
} as const

/** The members that are receiving a snapshot, including the contacted node. */
const snapshots = (cluster: ClusterJson): ReadonlyArray<string> => {
  const others = cluster.members.filter((member) => member.id !== cluster.nodeId && member.snapshot !== undefined)
  return [
    ...(cluster.snapshot === undefined
      ? []
      : [
        `snapshot  ${
          styled(
            "yellow",
            `being received: ${snapshotText(cluster.snapshot)}; this node is not ready until it is installed`
          )
        }`
      ]),
    ...others.map((member) => `snapshot  for ${member.id}: ${snapshotText(member.snapshot!)}`)
  ]
}

/** What a replica waits for, and the other clusters that it has met. */
const replicaLines = ({ replica }: ClusterJson): ReadonlyArray<string> =>
  replica === undefined ? [] : [
    ...(replica.expect === null ? [] : [`expect    ${replica.expect} ${replica.expect === 1 ? "voter" : "voters"}`]),
    ...(replica.waiting === null ? [] : [`waiting   ${styled("yellow", escapeField(replica.waiting))}`]),
    ...(replica.criticalZones === undefined ? [] : [`zones     ${describeZones(replica.criticalZones)}`]),
    ...replica.missing.map(({ address, reason }) => `missing   ${escapeField(`${address}: ${reason}`)}`),
    ...replica.otherClusters.map((other) => `SPLIT     ${styled("red", escapeField(describeOtherCluster(other)))}`)
  ]

const describeZones = (critical: ReadonlyArray<string>): string =>
  critical.length === 0
    ? "the quorum survives the loss of any one zone"
    : styled("yellow", escapeField(`the loss of ${critical.join(" or ")} would end the quorum`))

/** The changes that the cluster has made by itself. */
const changeLines = ({ replica }: ClusterJson): ReadonlyArray<string> =>
  replica === undefined || replica.changes.length === 0 ? [] : [
    "",
    ...table([
      ["TIME", "CHANGE"],
      ...replica.changes.map((change) => [new Date(change.at).toISOString(), describeChange(change)])
    ])
  ]

const diskLines = ({ disk }: ClusterJson): ReadonlyArray<string> =>
  disk === undefined ? [] : [`disk      ${styled(disk.state === "slow" ? "yellow" : "red", escapeField(disk.problem))}`]

const backupLines = ({ backup }: ClusterJson): ReadonlyArray<string> => {
  if (backup === undefined) return []
  const { ageMs, problem, revision, url } = backup
  const age = ageMs === 0 ? "up to date" : `${((ageMs ?? 0) / 1000).toFixed(1)} s behind`
  const held = revision === null ? "no revision is known to be there" : `has revision ${revision}, ${age}`
  return [
    `backup    ${escapeField(url)}: ${ageMs === null ? "only the leader knows its age" : held}`,
    ...(problem === null ? [] : [`          ${styled("yellow", escapeField(problem))}`])
  ]
}

const findingStyles = { critical: "red", warning: "yellow", info: "bold" } as const

const redisLines = ({ redis }: ClusterJson): ReadonlyArray<string> => {
  if (redis === undefined) return []
  const { commands, connections, findings = [], keys, maxMemory, owner, problem, url, usedMemory } = redis
  const inMiB = (bytes: number): string => (bytes / 2 ** 20).toFixed(1)
  return [
    `redis     ${escapeField(`${url}, owner ${orDash(owner)}`)}, ${connections} clients, ${commands} commands`,
    ...(usedMemory === null ? [] : [`          ${keys} keys in ${inMiB(usedMemory)} of ${inMiB(maxMemory)} MiB`]),
    ...(problem === null || findings.some(({ title }) => title === problem)
      ? []
      : [`          ${styled("yellow", escapeField(problem))}`]),
    ...findings.flatMap(({ remedy, severity, title }) => [
      `          ${styled(findingStyles[severity], escapeField(title))}`,
      `            ${escapeField(remedy)}`
    ])
  ]
}

export const describeUpgrade = ({ upgrade }: Pick<ClusterJson, "upgrade">): string => {
  if (upgrade === undefined) return "no upgrade is pending, so there is none to roll back"
  const end = upgrade.finishesAt === null
    ? "24 hours after all members are upgraded"
    : new Date(upgrade.finishesAt).toISOString()
  return `a rollback to ${escapeField(upgrade.rollbackTo)} is possible until ${end}, or until distkv upgrade --finish`
}

/** The status of the contacted node, its cluster and the members. */
export const statusLines = (cluster: ClusterJson): ReadonlyArray<string> => [
  ...alarm(cluster),
  `cluster   ${cluster.clusterId ?? "none yet: this node has not joined one"}`,
  `node      ${styled("bold", cluster.nodeId)} (${cluster.refused === "removed" ? "removed" : cluster.role})`,
  ...(cluster.refused === undefined ? [] : [`refused   ${styled("red", refusals[cluster.refused])}`]),
  `leader    ${
    cluster.leader === null ? styled("red", "none known") : styled("green", cluster.leader)
  }, term ${cluster.term}`,
  `log       committed ${cluster.commit}, applied ${cluster.applied}`,
  ...diskLines(cluster),
  ...snapshots(cluster),
  ...replicaLines(cluster),
  ...backupLines(cluster),
  ...redisLines(cluster),
  ...(cluster.upgrade === undefined ? [] : [`upgrade   ${describeUpgrade(cluster)}`]),
  ...(cluster.members.length === 0 ? [] : [`quorum    ${tolerance(cluster)}`, "", ...memberTable(cluster)]),
  ...changeLines(cluster)
]

/** Finds what is wrong with a cluster, and says what to do. */
import { findBackupTrouble } from "./Backup.ts"
import { advice, bad, type Finding, warn } from "./Finding.ts"
import { duration, plural, size } from "./Format.ts"
import { type Health, healthOf } from "./Health.ts"
import { describeOverload } from "./Overload.ts"
import { findOtherProblem } from "./Redis.ts"
import { findCriticalZones, findOtherClusters, keepsVoters } from "./Replicas.ts"
import { type Terms, termsFor } from "./Terms.ts"
import type { Cluster, Counters, Member } from "./Wire.ts"

const replace = (id: string): string => `\`distkv member remove ${id}\`, and join a new node with an empty directory.`

const regainQuorum = "Restart the missing nodes or repair the network: no acknowledged write is lost. Only if most " +
  "voters are gone for good, stop all nodes, and run `distkv recover --force-new-cluster` on the most up-to-date one. " +
  "That loses all writes that that node lacks, even acknowledged ones."

const shouldSurviveFailure = ({ members, replica }: Cluster): boolean =>
  Math.max(members.filter((member) => member.voter).length, replica?.expect ?? 0) >= 3

function* ofQuorum(cluster: Cluster, terms: Terms): Generator<Finding> {
  const { failureTolerance, leader, members, nodeId, replica } = cluster
  const waiting = leader === null ? replica?.waiting : null
  const voters = members.filter((member) => member.voter)
  const reached = voters.filter((member) => member.connected !== false).length
  if (failureTolerance === null && reached <= voters.length / 2) {
    yield bad(
      `Quorum lost: ${nodeId} reaches only ${reached} of ${voters.length} voters`,
      `Writes fail, and keys shown here may be out of date.${typeof waiting === "string" ? "" : ` ${regainQuorum}`}`,
      waiting
    )
  } else if (leader === null) {
    yield bad(
      "There is no leader",
      "Writes wait for the election, and keys shown here may be out of date. If this lasts more than a few " +
        "seconds, check the network and the nodes' logs.",
      waiting
    )
  } else if (failureTolerance === null) {
    yield warn(`The leader ${leader} does not report`, "If this lasts, check its load, its version and the network.")
  } else if (!shouldSurviveFailure(cluster)) {
    yield advice(
      `With ${plural(voters.length, "voter")}, the cluster survives no failure`,
      keepsVoters(cluster)
        ? `Run three replicas with ${terms.expectThree} to survive the loss of one.`
        : `Run three voters to survive the loss of one. ${terms.addVoters}`
    )
  }
}

function* ofMember(member: Member, cluster: Cluster): Generator<Finding> {
  const { address, id, lag, missingKeys, snapshot } = member
  const health = healthOf(member, cluster)
  if (health === "refused") {
    yield bad(`${id} runs on an older copy of its directory`, `Run ${replace(id)}`)
  } else if (health === "unreachable") {
    const otherwise = cluster.leader === null || keepsVoters(cluster)
      ? ""
      : ` If it is gone for good, run ${replace(id)}`
    yield warn(`${id} is unreachable`, `Start it again, or check the network to ${address}.${otherwise}`)
  } else if (health === "behind") {
    const entries = lag === null ? "" : ` by ${plural(lag, "entry", "entries")}`
    yield warn(`${id} is behind${entries}`, "If the lag does not shrink, check its disk, processor and network.")
  } else if (snapshot !== undefined) {
    const progress = snapshot.sizeBytes === null
      ? "The leader is building it"
      : `It has ${size(snapshot.receivedBytes)} of ${size(snapshot.sizeBytes)}`
    yield warn(`${id} is receiving a snapshot`, `${progress}. Leave both nodes running.`)
  }
  if (missingKeys !== null && missingKeys.length > 0) {
    yield warn(
      `${id} does not trust or cannot reach ${missingKeys.join(", ")}`,
      cluster.replica === undefined
        ? `Add their public keys to \`authorized.keys\` on ${id}, and check the network between them.`
        : "Check the network between them, and their logs."
    )
  }
}

const lastFailure = "One more failure stops the cluster"
const spareVoters = "Do not restart or upgrade a healthy voter until the others are back."

/**
 * One cause gives one finding. So what a replica lacks, and that no more voter may fail, are added to the finding of an
 * unhealthy voter, if there is one. Without a leader, the finding of the quorum has the replica's report.
 */
function* ofMembers(members: ReadonlyArray<Member>, cluster: Cluster): Generator<Finding> {
  const { failureTolerance, leader, nodeId, ready, replica } = cluster
  const waiting = leader === null ? undefined : replica?.waiting ?? undefined
  const isJoining = waiting !== undefined && !ready.member
  if (isJoining) yield warn(`${nodeId} is waiting`, "", waiting)
  const lack = isJoining ? undefined : waiting
  const isAtRisk = leader !== null && failureTolerance === 0 && shouldSurviveFailure(cluster)
  const risk = isAtRisk ? ` ${lastFailure}. ${spareVoters}` : ""
  const findVoter = (...states: ReadonlyArray<Health>): Member | undefined =>
    members.find((member) => member.voter && states.includes(healthOf(member, cluster)))
  const cause = findVoter("unreachable") ??
    (lack === undefined ? findVoter("refused", "behind", "catching up") : undefined)
  for (const member of members) {
    const [first, ...others] = ofMember(member, cluster)
    if (first !== undefined) yield member === cause ? { ...first, remedy: first.remedy + risk, report: lack } : first
    yield* others
  }
  if (cause !== undefined) return
  if (isAtRisk) yield warn(lastFailure, spareVoters, lack)
  else if (lack !== undefined) yield warn("Not all voters are in place", "", lack)
}

function* ofCluster(cluster: Cluster, terms: Terms): Generator<Finding> {
  const { members, nodeId, ready, refused, replica } = cluster
  yield* findOtherClusters(cluster, terms)
  yield* findCriticalZones(cluster)
  if (refused === "removed") {
    return yield bad(`${nodeId} was removed from the cluster`, "Stop it, delete its directory, and use another node.")
  }
  if (refused !== undefined) {
    return yield bad(`${nodeId} runs on an older copy of its directory`, `Run ${replace(nodeId)}`)
  }
  if (members.length === 0 && replica !== undefined) {
    const title = `${nodeId} is waiting for a cluster`
    return yield bad(title, "It serves no calls until it has founded or joined one.", replica.waiting)
  }
  if (members.length === 0) {
    return yield bad(
      `${nodeId} has not joined a cluster`,
      `${terms.findCluster} Its log says what it waits for.`
    )
  }
  // The leader's data on a silent learner is outdated.
  const current = members.filter((member) => healthOf(member, cluster) !== "silent")
  yield* ofMembers(current, cluster)
  yield* ofQuorum(cluster, terms)
  yield* findBackupTrouble(cluster)
  const redisProblem = findOtherProblem(cluster)
  if (cluster.leader !== null && redisProblem !== null) {
    yield warn(`${cluster.nodeId} has a problem with Redis' keys`, "", redisProblem)
  }
  if (cluster.disk?.state === "slow") yield warn(`${nodeId} reports a slow disk`, "", cluster.disk.problem)
  if (cluster.disk?.state === "stalled") {
    yield bad(`The disk of ${nodeId} has stalled`, "Check its volume. The node goes on when the disk does.")
  } else if (!ready.storage) {
    yield bad(`The disk of ${nodeId} is full or has failed`, "Free space on it, and read the node's log.")
  }
  if (!ready.applied && cluster.snapshot === undefined) {
    yield warn(
      `${nodeId} has a backlog of entries to apply`,
      "If this lasts, check its processor and disk, or write less."
    )
  }
  const versions = new Set(current.flatMap(({ version }) => version ?? []))
  if (versions.size > 1) {
    yield advice(
      `Members run different versions: ${[...versions].join(", ")}`,
      "Finish the upgrade, one node at a time."
    )
  }
}

function* ofCounters(
  id: string,
  { node: first }: Counters,
  { node: last }: Counters,
  terms: Terms
): Generator<Finding> {
  if (last.disagreements > 0) {
    yield bad("The members' states have differed", "Check the memory and disks of all nodes, and read their logs.")
  }
  if (last.overloaded > first.overloaded) yield warn(...describeOverload(id, first, last))
  if (last.snapshotsFailed > first.snapshotsFailed) {
    yield warn(`A snapshot failed on ${id}`, "Its log says why. A snapshot needs free space of twice its size.")
  }
  if (last.leaderPauses > first.leaderPauses) {
    yield warn(
      `${id} stalled while it was the leader`,
      `Give its process more processor time, or raise ${terms.electionTimeout}.`
    )
  }
  if (last.leaderChanges - first.leaderChanges > 4) {
    yield warn("The leader changes often", `Check the network and the nodes' load, or raise ${terms.electionTimeout}.`)
  }
  const commits = last.logCommits - first.logCommits
  const commitMs = 1000 * (last.logCommitSeconds - first.logCommitSeconds) / commits
  if (commits >= 10 && commitMs > 100) {
    yield warn(
      `A log write on ${id} takes ${duration(commitMs)}`,
      "Move its data directory to a faster or less busy disk."
    )
  }
}

const order: ReadonlyArray<Finding["tone"]> = ["bad", "warn", "plain"]

/** The most urgent come first. `recent` are samples of the node's counters, oldest first. */
export const findingsOf = (cluster: Cluster, recent: ReadonlyArray<Counters>): ReadonlyArray<Finding> => {
  const [first, last] = [recent[0], recent.at(-1)]
  const terms = termsFor[last?.startedWith ?? "flags"]
  return [
    ...ofCluster(cluster, terms),
    ...first === undefined || last === undefined ? [] : ofCounters(cluster.nodeId, first, last, terms)
  ]
    .sort((a, b) => order.indexOf(a.tone) - order.indexOf(b.tone))
}

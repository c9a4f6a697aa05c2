/** The health of a member, and the events between two views of a cluster. */
import { duration } from "./Format.ts"
import { keepsVoters } from "./Replicas.ts"
import type { Cluster, Member } from "./Wire.ts"

export type Tone = "good" | "warn" | "bad" | "plain" | "accent"
export type Health = "healthy" | "behind" | "catching up" | "unreachable" | "silent" | "refused" | "unknown"

export const toneOf: Readonly<Record<Health, Tone>> = {
  "healthy": "good",
  "behind": "warn",
  "catching up": "warn",
  "unreachable": "bad",
  "silent": "plain",
  "refused": "bad",
  "unknown": "plain"
}

/** The connection of a frozen or cut-off member stays open for a while, so silence counts too. */
const silentMs = 2000

const judge = (member: Member): Health => {
  if (member.rolledBack === true) return "refused"
  if (member.connected === false && member.healthy !== true) return "unreachable"
  if (member.snapshot !== undefined) return "catching up"
  if (member.healthy !== false) return member.healthy === null ? "unknown" : "healthy"
  return member.lastContactMs === null || member.lastContactMs > silentMs || member.lag === 0 ? "unreachable" : "behind"
}

/** A replica that was replaced stays a learner until the leader drops it. That is no fault, so it is only `silent`. */
export const healthOf = (member: Member, cluster: Cluster): Health => {
  const health = judge(member)
  const isSpare = keepsVoters(cluster) && !member.voter && member.id !== cluster.nodeId
  return health === "unreachable" && isSpare ? "silent" : health
}

/** Only a leader measures the time since a member's last answer, and only within its own term. */
export const describeContact = ({ healthy, id, lastContactMs, role }: Member, { leader, nodeId }: Cluster): string => {
  if (role === "leader") return "–"
  if (lastContactMs !== null) return `${duration(lastContactMs)} ago`
  if (leader !== null && healthy === false) return "not since the election"
  return id === nodeId ? "–" : "unknown"
}

export interface ClusterEvent {
  readonly tone: Tone
  readonly text: string
  readonly isElection?: boolean
}

/** Turns successive views into events. It remembers each member's health through elections, when that is unknown. */
export class EventFinder {
  #last: Cluster | null = null
  readonly #health = new Map<string, Health>()

  next(cluster: Cluster): ReadonlyArray<ClusterEvent> {
    const { leader, members, term } = cluster
    const last = this.#last
    this.#last = cluster
    const events: Array<ClusterEvent> = []
    for (const member of members) {
      const { id, voter } = member
      const before = (last ?? cluster).members.find((one) => one.id === id)
      if (before?.voter !== voter) {
        const verb = before === undefined ? "joined as" : "became"
        events.push({ tone: "plain", text: `${id} ${verb} a ${voter ? "voter" : "learner"}` })
      }
      const health = healthOf(member, cluster)
      if (health === "unknown" || health === (this.#health.get(id) ?? "healthy")) continue
      this.#health.set(id, health)
      events.push({ tone: toneOf[health], text: `${id} is ${health}` })
    }
    for (const { id } of last?.members ?? []) {
      if (members.some((one) => one.id === id)) continue
      this.#health.delete(id)
      events.push({ tone: "plain", text: `${id} was removed` })
    }
    if (leader === null) {
      if (last?.leader !== null) events.push({ tone: "bad", text: "No leader is known" })
    } else if (last?.leader !== leader || last.term !== term) {
      events.push({
        tone: "accent",
        text: `${leader} ${last === null ? "is" : "became"} the leader in term ${term}`,
        isElection: last !== null
      })
    }
    return events
  }
}

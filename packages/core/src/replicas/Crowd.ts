/**
 * Each meeting costs an SSH handshake. If all replicas of a large cluster asked all others when they start or lack a
 * leader, the handshakes would take the CPU time that an election needs. So among many, a replica keeps up with two
 * members, and asks the others a few at a time (I89).
 */
import type { Address } from "../domain/Identity.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { hasLeader, readClusterId } from "./Presence.ts"
import type { Answer, Survey } from "./Survey.ts"

/** Up to this many replicas ask each other whenever a result is old. */
const fewReplicas = 8
const informantCount = 2
/** While a replica searches, it has this many meetings at once. One that takes an election timeout no longer counts. */
const searchesAtOnce = 3
/** In election timeouts: the pause between two meetings that are not urgent. */
const pause = { led: 5, leaderless: 1 }

export class Crowd {
  private readonly node: NodeState
  /** When each address was last chosen (milliseconds, monotonic). */
  private readonly askedAt = new Map<Address, number>()
  private wasLed = false

  constructor(node: NodeState) {
    this.node = node
  }

  /** Of the addresses that are due, the ones to ask now. */
  choose(survey: Survey, due: ReadonlyArray<Address>): ReadonlyArray<Address> {
    const { askedAt, node } = this
    const { addresses } = survey
    for (const address of askedAt.keys()) if (!addresses.includes(address)) askedAt.delete(address)
    this.wasLed ||= hasLeader(node)
    if (addresses.length <= fewReplicas) return due
    const { clock, electionTimeout, incarnation } = node.parts
    const informants = this.findInformants(survey)
    // The address from which it reaches others is probably its own, which only a meeting with itself confirms.
    const isUrgent = (address: Address): boolean =>
      informants.some((one) => one.address === address || one.ownAddress === address)
    const ageOf = (address: Address): number =>
      (clock() - (askedAt.get(address) ?? -Number.MAX_VALUE)) / electionTimeout
    const others = due.filter((address) => !isUrgent(address))
    // Each replica begins elsewhere.
    const start = Number.parseInt(incarnation.slice(-4), 16) % Math.max(1, others.length)
    const queue = [...others.slice(start), ...others.slice(0, start)].sort((a, b) => ageOf(b) - ageOf(a))
    const isMember = node.membership.members.length > 0
    const isLed = isMember ? hasLeader(node) : informants.some(({ from }) => from.hasLeader)
    // After a restart, the voters may be at any of the addresses.
    const count = informants.length === 0 || (isMember && !this.wasLed && !survey.hasTriedAll)
      ? searchesAtOnce - addresses.filter((address) => survey.isAsking(address) && ageOf(address) < 1).length
      : Number(addresses.every((address) => ageOf(address) >= (isLed ? pause.led : pause.leaderless)))
    const chosen = queue.slice(0, Math.max(0, count))
    for (const address of chosen) askedAt.set(address, clock())
    return [...due.filter(isUrgent), ...chosen]
  }

  /** The next members in a ring, so that none is asked by all. */
  private findInformants({ answers }: Survey): ReadonlyArray<Answer> {
    const { id } = this.node
    const own = readClusterId(this.node)
    const members = answers.filter(({ from: { clusterId } }) => clusterId !== null && clusterId === (own ?? clusterId))
      .sort((a, b) => a.from.id < b.from.id ? -1 : 1)
    return [...members.filter(({ from }) => from.id > id), ...members.filter(({ from }) => from.id < id)]
      .slice(0, informantCount)
  }
}

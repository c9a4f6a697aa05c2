/** The state of one link to one address, shared by all calls. All times are monotonic milliseconds. */
import type { Failure, NodeListener, NodeRole } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Address, Probed, StreamCounts, Timers } from "./Job.ts"

/** The bounds of the time that an answer may take before the node is probed. */
export const leastPatienceMs = 150
const mostPatienceMs = 1000
/** A node whose calls were served elsewhere is avoided for this long, doubled with each repetition. */
const firstAvoidMs = 2000
const mostAvoidMs = 30_000
/** A busy leader may serve nothing for this long, as while its writes wait for a checkpoint. */
const mostPauseMs = 5000
/** A connection that is silent for this long counts as lost. An election takes less, and a default deadline more. */
const lostAfterMs = 2000
/** A report is recent enough for a write that cannot be repeated. */
const recentMs = 500
/** Another node needs longer than this to take over an address and to found a cluster there. */
const sameNodeMs = 2000
/** After a report of no leader, other requests through the same proxy may still wait at that node. */
const leaderlessEchoMs = 2000
/** After a request was overtaken by its repetition, the proxy may swallow others for this long. */
const overtakenEchoMs = 10_000
/** Each sweep notes an overdue request again, so the note can expire soon. */
const overdueEchoMs = 200

export interface NodeEvents {
  /** The node's state has changed, so that waiting calls may go on. */
  changed(): void
  /** The node has named its cluster. Returns the cluster that the client uses, once it has one. */
  names(clusterId: string, serves: boolean): string | undefined
}

export class KnownNode<L extends Probed> implements StreamCounts {
  readonly address: Address<L>
  /** A further link to an address that has one already. A proxy may connect it to another node. */
  readonly isSpare: boolean
  link: L
  /** Null until the node reports, and after the connection is lost. */
  role: NodeRole | null = null
  /** When the node first reported its present role, and when it last replaced one role with another. */
  roleSince = -Infinity
  roleChangedAt = -Infinity
  /** The cluster that the node has last named. */
  clusterId: string | undefined = undefined
  /** True if that is not the cluster that the client uses. The node then counts as down. */
  isForeign = false
  /** The reason why the node is down; null while it is not. */
  failure: Failure | null = null
  /** The number of failures since the node last answered. */
  failures = 0
  /** True if the link has ever heard from the node. */
  isConnected = false
  /** True if the name no longer has this address. */
  isUnlisted = false
  /** True if the node has served a call since `noteLoad`. */
  hasServed = false
  attempts = 0
  streams = 0
  pinned = 0
  /** The start of the unanswered probe, or infinity. */
  probedAt = Infinity
  /** The end of the last probe, or the last report. */
  checkedAt = -Infinity
  patienceMs = leastPatienceMs
  #heardAt = -Infinity
  #busyUntil = -Infinity
  #pausesUntil = -Infinity
  #leaderlessAt = -Infinity
  #wasLeaderless = false
  #overtakenAt = -Infinity
  #overdueAt = -Infinity
  #avoidUntil = -Infinity
  #avoidMs = firstAvoidMs
  readonly #timers: Timers
  readonly #events: NodeEvents
  /** Only the listener of the current link may change this state. */
  #listener: NodeListener | null = null

  constructor(address: Address<L>, isSpare: boolean, timers: Timers, events: NodeEvents) {
    this.address = address
    this.isSpare = isSpare
    this.#timers = timers
    this.#events = events
    this.link = this.#makeLink()
  }

  get isProbing(): boolean {
    return this.probedAt !== Infinity
  }

  /** True if the node belongs to another cluster, and holds calls because it has no leader. */
  get isForeignAndLeaderless(): boolean {
    return this.isForeign && this.#wasLeaderless
  }

  /** The time for which the node has owed the answer to a probe, and sent nothing. */
  measureSilence(now: number): number {
    return now - Math.max(this.probedAt, this.#heardAt)
  }

  isSilent(now: number): boolean {
    return this.measureSilence(now) > this.patienceMs && !this.isBusy(now)
  }

  /** True if the node is working off this client's queue. Copies of its calls would only add to the overload. */
  isBusy(now: number): boolean {
    return now < this.#busyUntil
  }

  noteLoad(hasLongQueue: boolean, now: number): void {
    if (hasLongQueue && this.hasServed) {
      this.#busyUntil = now + mostPatienceMs
      this.#pausesUntil = now + mostPauseMs
    } else if (hasLongQueue && this.role === "leader" && now < this.#pausesUntil) {
      // The followers would forward all copies to this node. So it stays busy for as long as it answers probes.
      this.#busyUntil = Math.max(this.#busyUntil, this.#heardAt + mostPatienceMs)
    }
    this.hasServed = false
  }

  /** True if the node was busy a moment ago, and is now silent or has no leader. */
  isStalled(now: number): boolean {
    return now < this.#pausesUntil && this.failure === null && !this.canServe(true, now)
  }

  /** Another node serves the calls of this stalled one. */
  noteReplaced(): void {
    this.#pausesUntil = -Infinity
  }

  /** True if nothing speaks against the node. */
  canServe(needsLeader: boolean, now: number): boolean {
    return this.failure === null && !(needsLeader && this.role === "leaderless") && !this.isSilent(now)
  }

  /** True if the node has reported a leader, and was heard just now. */
  isConfirmed(now: number): boolean {
    return (this.role === "leader" || this.role === "follower") && now - this.#heardAt < recentMs
  }

  /** True if the next call reaches the node that has last reported: on the same connection, or soon after it. */
  isIdentified(now: number): boolean {
    return this.role !== null && (this.link.sendsSeparately ? now - this.#heardAt < sameNodeMs : this.isConnected)
  }

  isAvoided(now: number): boolean {
    return now < this.#avoidUntil
  }

  /** True if only some requests seem to get stuck, as behind a proxy with one bad node. Another one may get through. */
  isPatchy(now: number): boolean {
    return this.link.sendsSeparately &&
      (now - this.probedAt > 3 * this.patienceMs || now - this.#overtakenAt < overtakenEchoMs ||
        (this.role !== "leaderless" && now - this.#leaderlessAt < leaderlessEchoMs))
  }

  /** True if a request is overdue on a connection of its own. Behind a balancer, probes may reach another node. */
  hasOverdueRequest(now: number): boolean {
    return now - this.#overdueAt < overdueEchoMs
  }

  noteOverdue(now: number): void {
    this.#overdueAt = now
  }

  /** Probes the node, unless a probe is under way or has ended within `pauseMs`. */
  probe(now: number, pauseMs: number): void {
    if (this.isProbing || now - this.checkedAt < pauseMs) return
    this.probedAt = now
    this.link.probe()
  }

  /** The client itself was paused, so the node is not to blame for this much silence. */
  excuse(ms: number): void {
    this.probedAt += ms
  }

  /** A later attempt at the same address has served a call. The probes may all have reached a good node. */
  noteOvertaken(now: number): void {
    this.#overtakenAt = now
  }

  /** Another node has served a call that this one did not. */
  avoid(now: number): void {
    if (this.isAvoided(now) || this.isBusy(now)) return
    if (now - this.#avoidUntil > mostAvoidMs) this.#avoidMs = firstAvoidMs
    this.#avoidUntil = now + this.#avoidMs
    this.#avoidMs = Math.min(mostAvoidMs, 2 * this.#avoidMs)
  }

  markDown(failure: Failure): void {
    if (this.failure === null || this.isProbing) this.failures++
    this.failure = failure
    this.role = null
    this.checkedAt = this.#timers.now()
  }

  /** Keeps calls away from the node if it has last named another cluster than the chosen one. */
  compareCluster(chosen: string | undefined): void {
    const { clusterId = chosen, link } = this
    if (this.isForeign && this.isConnected) this.failure = null
    this.isForeign = chosen !== undefined && clusterId !== chosen
    if (!this.isForeign) return
    this.markDown(new Unreachable({ message: `${link.url} belongs to cluster ${clusterId} instead of ${chosen}` }))
  }

  /**
   * Closes a silent connection whose writes must not be copied, if another node could serve them. They are then sent
   * again in their order. The link's own limit for silence would come after their deadline.
   */
  giveUpIfSilent(other: KnownNode<L>, now: number): void {
    if (this.measureSilence(now) < lostAfterMs || this.pinned > 0) return
    if (other.role === null || !other.canServe(true, now)) return
    this.reset(new Unreachable({ message: `${this.link.url} does not respond` }))
  }

  /** Replaces a link that hangs. Its streams fail, and continue at another node. */
  reset(failure: Failure): void {
    this.close()
    this.markDown(failure)
    this.probedAt = Infinity
    this.isConnected = false
    this.link = this.#makeLink()
  }

  close(): void {
    this.#listener = null
    this.link.close()
  }

  #makeLink(): L {
    const listener: NodeListener = {
      heard: () => {
        if (this.#listener === listener) this.#hear()
      },
      reported: (role, clusterId, isAside) => {
        if (this.#listener === listener) this.#report(role, clusterId, isAside === true)
      },
      lost: (failure) => {
        if (this.#listener !== listener) return
        this.markDown(failure)
        this.probedAt = Infinity
        this.isConnected = false
        this.#events.changed()
      },
      idled: () => {
        if (this.#listener !== listener) return
        this.probedAt = Infinity
        this.isConnected = false
      }
    }
    this.#listener = listener
    return this.address.link(listener)
  }

  #hear(): void {
    this.#heardAt = this.#timers.now()
    this.isConnected = true
    if (!this.isForeign) this.failure = null
  }

  #report(role: NodeRole, clusterId: string | undefined, isAside: boolean): void {
    const { isConnected, probedAt } = this
    this.#hear()
    const now = this.#heardAt
    // The first probe includes the handshakes.
    if (!isAside && isConnected && probedAt <= now) {
      const wanted = Math.min(mostPatienceMs, Math.max(leastPatienceMs, 2 * (now - probedAt)))
      this.patienceMs = (this.patienceMs + wanted) / 2
    }
    this.#wasLeaderless = role === "leaderless"
    if (this.#wasLeaderless) this.#leaderlessAt = now
    if (clusterId !== undefined) {
      this.clusterId = clusterId
      this.compareCluster(this.#events.names(clusterId, role !== "leaderless"))
    }
    if (!isAside) {
      this.probedAt = Infinity
      this.checkedAt = now
    }
    if (!this.isForeign) {
      this.failures = 0
      if (role !== this.role) this.roleSince = now
      if (role !== this.role && this.role !== null) this.roleChangedAt = now
      this.role = role
    }
    this.#events.changed()
  }
}

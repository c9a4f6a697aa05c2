/** The nodes behind a client's endpoints: which is best, and which to probe, look up again or give up. */
import { Unreachable } from "../calls/Unreachable.ts"
import type { Address, Probed, Resolve, Timers } from "./Job.ts"
import { KnownNode, leastPatienceMs, type NodeEvents } from "./KnownNode.ts"

/** While no leader is known, each node is asked for its role this often. */
const surveyMs = 2000
/** The bounds of the pause between probes of a node that is down, and the longest one while calls wait for a node. */
const firstRetryMs = 25
const mostRetryMs = 2000
const urgentRetryMs = 250
/** A link that has been silent for this long is closed if it is not needed. A handshake gets longer. */
const silenceLimitMs = 1000
const handshakeLimitMs = 10_000
/** A name is looked up again at most this often while one of its nodes fails, and this often otherwise. */
const urgentLookupMs = 1000
const lookupMs = 30_000
const maxSpares = 3
const mostSparePauseMs = 5000

interface Source<L extends Probed> {
  readonly resolve: Resolve<L>
  nodes: Array<KnownNode<L>>
  isResolving: boolean
  /** The start of the last lookup. */
  resolvedAt: number
}

/** The activity of the client, which decides how much is worth knowing. */
export interface Demand {
  /** A call has begun within the last second, or is in progress. */
  readonly isActive: boolean
  /** The client has made more than one call. */
  readonly livesOn: boolean
  /** A call waits because no node can serve it. */
  readonly lacksNode: boolean
}

const servesAll = (node: KnownNode<Probed>, now: number): boolean =>
  node.canServe(true, now) && !node.hasOverdueRequest(now)

/** One address for each node behind a name: those of the IP version over which more have answered. */
const listOnce = <L extends Probed>(nodes: ReadonlyArray<KnownNode<L>>): ReadonlyArray<KnownNode<L>> => {
  const listed = nodes.filter(({ isUnlisted }) => !isUnlisted)
  const [v4, v6] = [false, true].map((wanted) => listed.filter(({ address }) => (address.isIpv6 === true) === wanted))
  const countAnswers = (some: typeof listed): number => some.filter(({ clusterId }) => clusterId !== undefined).length
  return v4!.length === 0 || countAnswers(v6!) > countAnswers(v4!) ? v6! : v4!
}

export class Nodes<L extends Probed> {
  /** In the order of the endpoints, and then the spares. */
  all: ReadonlyArray<KnownNode<L>> = []
  readonly #sources: ReadonlyArray<Source<L>>
  readonly #timers: Timers
  readonly #events: NodeEvents
  #spares: Array<KnownNode<L>> = []
  #spareDueAt = -Infinity
  #sparePauseMs = leastPatienceMs
  #spareTurn = 0
  /** A name may list only the replicas that are ready. Those that it has dropped during an outage still count. */
  #countBeforeOutage = 0
  #isClosed = false

  constructor(endpoints: ReadonlyArray<Resolve<L>>, timers: Timers, events: NodeEvents) {
    this.#sources = endpoints.map((resolve) => ({ resolve, nodes: [], isResolving: false, resolvedAt: -Infinity }))
    this.#timers = timers
    this.#events = events
  }

  /** True while an endpoint has no addresses yet. */
  get isIncomplete(): boolean {
    return this.#sources.some(({ nodes }) => nodes.length === 0)
  }

  /** True while a probe could keep the process alive. */
  get isConnecting(): boolean {
    return this.all.some((node) => node.isProbing && !node.isConnected)
  }

  /** True if there is only one address, and each connection of this link may lead to another node behind it. */
  mayHideOthers(node: KnownNode<L>): boolean {
    return node.link.sendsSeparately && this.all.length === this.#spares.length + 1
  }

  /** True if more than half of the endpoints' addresses have last named this cluster. */
  areMostlyOf(clusterId: string): boolean {
    const counted = this.#listCounted()
    const total = Math.max(counted.length, this.#countBeforeOutage)
    return !this.isIncomplete && 2 * counted.filter((node) => node.clusterId === clusterId).length > total
  }

  /** Looks up all endpoints for the first time. */
  begin(now: number): void {
    for (const source of this.#sources) this.#lookUp(source, now)
  }

  /** True for a moment after the start, so that the endpoints are tried in their order. */
  awaitsFirst(now: number): boolean {
    const first = this.#sources[0]!
    return first.nodes.length === 0 && now - first.resolvedAt < leastPatienceMs
  }

  /** Lower is better. From `unfit` on, the node cannot serve the call now. */
  static rank(node: KnownNode<Probed>, needsLeader: boolean, now: number): number {
    if (node.failure !== null) return unfit + 2
    if (node.isSilent(now)) return unfit + 1
    const { role } = node
    if (role === "leaderless" && needsLeader) return unfit
    if (role === null && node.isSpare) return unfit + 1
    const rank = role === null ? 2 : role === "leaderless" ? 3 : role === "leader" || !needsLeader ? 0 : 1
    return node.isAvoided(now) ? rank + 4 : rank
  }

  /** Keeps the knowledge current, as far as there is demand for it. */
  tend(now: number, demand: Demand): void {
    const serving = this.all.filter((node) => node.isConnected && node.canServe(true, now))
    for (const node of this.all) this.#giveUpIfStuck(node, now, demand.isActive, serving.length > 0)
    this.#dropUnused(now)
    if (!demand.isActive) return
    if (demand.lacksNode) this.#addSpare(now)
    else if (serving.length > 0) this.#sparePauseMs = leastPatienceMs
    if (!demand.livesOn && !demand.lacksNode) return
    const leader = serving.find((node) => node.role === "leader" && !node.isAvoided(now))
    // A busy leader's reads go to the followers too, so those must be known.
    if (leader === undefined || leader.isBusy(now)) this.#survey(now, demand.lacksNode)
    // Over HTTP, a node does not say by itself that it no longer leads.
    else if (this.all.length > 1) leader.probe(now, surveyMs)
    for (const source of this.#sources) {
      const isFailing = leader === undefined && source.nodes.some((node) => !node.canServe(true, now))
      if (now - source.resolvedAt >= (isFailing ? urgentLookupMs : lookupMs)) this.#lookUp(source, now)
    }
  }

  close(): void {
    this.#isClosed = true
    for (const node of this.all) node.close()
  }

  #survey(now: number, lacksNode: boolean): void {
    for (const node of this.all) {
      const retryMs = Math.min(lacksNode ? urgentRetryMs : mostRetryMs, firstRetryMs * 2 ** (node.failures - 1))
      if (node.failure !== null) node.probe(now, retryMs)
      else if (node.role === "leaderless") node.probe(now, lacksNode ? node.patienceMs : urgentRetryMs)
      else if (this.all.length > 1) node.probe(now, surveyMs)
    }
  }

  #giveUpIfStuck(node: KnownNode<L>, now: number, isActive: boolean, isServed: boolean): void {
    if (node.attempts > 0 || node.pinned > 0) return
    const limitMs = node.isConnected
      ? isServed ? silenceLimitMs + node.patienceMs : handshakeLimitMs
      : isActive
      ? handshakeLimitMs
      : silenceLimitMs
    if (node.measureSilence(now) > limitMs) {
      node.reset(new Unreachable({ message: `${node.link.url} does not respond` }))
    }
  }

  /** Closes spares and former addresses that fail or are not needed. */
  #dropUnused(now: number): void {
    const isListedServing = this.all.some((node) => !isExtra(node) && node.isConfirmed(now) && servesAll(node, now))
    const isUnused = (node: KnownNode<L>): boolean =>
      isExtra(node) && node.attempts === 0 && (node.failure !== null || (isListedServing && node.streams === 0))
    this.#drop(this.all.filter(isUnused))
  }

  #drop(nodes: ReadonlyArray<KnownNode<L>>): void {
    if (nodes.length === 0) return
    for (const source of this.#sources) source.nodes = source.nodes.filter((node) => !nodes.includes(node))
    this.#spares = this.#spares.filter((node) => !nodes.includes(node))
    this.#list()
    for (const node of nodes) node.close()
  }

  /** An endpoint may be a proxy, whose next connection leads to a node that serves. */
  #addSpare(now: number): void {
    if (now < this.#spareDueAt || this.all.some((node) => servesAll(node, now))) return
    const stuck = this.all.filter((node) =>
      !node.isSpare && (node.failure === null || node.isSilent(now) || node.isForeignAndLeaderless)
    )
    if (stuck.length === 0) return
    if (this.#spares.length === maxSpares) {
      const oldest = this.#spares.find((node) => node.attempts === 0 && node.pinned === 0)
      if (oldest === undefined) return
      this.#drop([oldest])
    }
    this.#spareDueAt = now + this.#sparePauseMs
    this.#sparePauseMs = Math.min(mostSparePauseMs, 1.25 * this.#sparePauseMs)
    const spare = new KnownNode(stuck[this.#spareTurn++ % stuck.length]!.address, true, this.#timers, this.#events)
    this.#spares.push(spare)
    this.#list()
    spare.probe(now, 0)
  }

  #lookUp(source: Source<L>, now: number): void {
    if (source.isResolving) return
    source.isResolving = true
    source.resolvedAt = now
    source.resolve((addresses) => {
      source.isResolving = false
      if (!this.#isClosed) this.#update(source, addresses)
    })
  }

  /** A node that still serves is kept even if its address is gone: a name may list only the replicas that are ready. */
  #update(source: Source<L>, addresses: ReadonlyArray<Address<L>>): void {
    const isServed = this.all.some((node) => node.role !== null && node.canServe(true, this.#timers.now()))
    this.#countBeforeOutage = Math.max(isServed ? 0 : this.#countBeforeOutage, this.#listCounted().length)
    for (const node of source.nodes) node.isUnlisted = !addresses.some(({ id }) => id === node.address.id)
    for (const address of addresses) {
      if (source.nodes.some((node) => node.address.id === address.id)) continue
      source.nodes.push(new KnownNode(address, false, this.#timers, this.#events))
    }
    this.#list()
    this.#events.changed()
  }

  #listCounted(): ReadonlyArray<KnownNode<L>> {
    return this.#sources.flatMap(({ nodes }) => listOnce(nodes))
  }

  #list(): void {
    this.all = [...this.#sources.flatMap(({ nodes }) => nodes), ...this.#spares]
  }
}

export const unfit = 8

/** True for a node that is closed once it is not needed. */
export const isExtra = ({ isSpare, isUnlisted }: KnownNode<Probed>): boolean => isSpare || isUnlisted

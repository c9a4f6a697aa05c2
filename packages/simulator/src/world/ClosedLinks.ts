/**
 * Closes connections, because a process has ended or something between two nodes has reset them. Unlike a cut, that is
 * reported to the nodes.
 */
import type { NodeId } from "@distkv/core"
import type { LinkState } from "./LinkState.ts"
import type { Prng } from "./Prng.ts"
import type { Endpoint } from "./SimEndpoint.ts"
import type { SimNetwork } from "./SimNetwork.ts"

type FindLink = (from: string, to: string) => LinkState

export class ClosedLinks {
  /** The share of crashes that end only the process, so that its system closes the connections. */
  killShare = 0
  /** False for a node whose transport reports no closed links, which the port allows. */
  isReportedTo: (node: string) => boolean = () => true
  private readonly network: SimNetwork
  private readonly endpoints: ReadonlyMap<string, Endpoint>
  private readonly link: FindLink
  private readonly random: Prng

  constructor(network: SimNetwork, endpoints: ReadonlyMap<string, Endpoint>, link: FindLink) {
    this.network = network
    this.endpoints = endpoints
    this.link = link
    this.random = network.world.random.fork("closed links")
  }

  /** For random runs: half of all crashes close their links, and in some runs, some nodes are never told. */
  vary(): void {
    const untoldShare = this.random.pick([0, 0, 0.4])
    this.killShare = 0.5
    this.isReportedTo = (node) => !this.random.fork(node).chance(untoldShare)
  }

  crashed(node: string): void {
    if (this.random.chance(this.killShare)) this.closeAll(node)
  }

  /** A process has ended. Each peer notices that after the last message from it. */
  closeAll(node: string): void {
    for (const peer of this.endpoints.keys()) {
      if (peer === node) continue
      const { clogUntil, lastArrival } = this.link(node, peer)
      this.report(node, peer, Math.max(clogUntil, ...Object.values(lastArrival)))
    }
  }

  /** Resets a connection. Its messages in flight are lost, and a new one stands after `downMs`. */
  reset(a: string, b: string, downMs: number): void {
    for (const [from, to] of [[a, b], [b, a]] as const) {
      this.link(from, to).closedUntil = this.network.world.now + downMs
      this.report(from, to, 0)
    }
  }

  /** Resets all connections of a node. Each is down for a random time of at most `longestMs`. */
  resetAll(node: string, longestMs: number): void {
    for (const peer of this.endpoints.keys()) {
      if (peer !== node) this.reset(node, peer, this.random.between(0, longestMs))
    }
  }

  private report(from: string, to: string, notBefore: number): void {
    const { faults, world } = this.network
    const [receiver, link] = [this.endpoints.get(to), this.link(from, to)]
    if (receiver === undefined || link.isCut) return
    const forget = (): void => this.network.starvedPeers.closed(receiver, from)
    if (!this.isReportedTo(to)) return forget()
    const travelMs = Math.max(link.extraMs + faults.minDelayMs, notBefore - world.now)
    world.after(travelMs + this.random.exponential(faults.meanDelayMs), () => {
      receiver.host.arrive(() => {
        world.timeline.record(world.now, to, `the link to ${from} has closed`)
        forget()
        receiver.linkClosed?.(from as NodeId)
      })
      world.drain()
    })
  }
}

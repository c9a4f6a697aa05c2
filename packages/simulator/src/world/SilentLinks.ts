/** Tells nodes for how long no byte has come from a peer, as the SSH transport does. */
import type { NodeId } from "@distkv/core"
import type { LinkState } from "./LinkState.ts"
import type { Endpoint } from "./SimEndpoint.ts"
import type { SimNetwork } from "./SimNetwork.ts"

type FindLink = (from: string, to: string) => LinkState

export class SilentLinks {
  /** While this is false, no link counts as silent, so that no leader is suspected. */
  isReported = true
  private readonly network: SimNetwork
  private readonly link: FindLink

  constructor(network: SimNetwork, link: FindLink) {
    this.network = network
    this.link = link
  }

  /** `heardAt` is the world's time of the last whole message. On a saturated link, bytes of the next one arrive. */
  measure({ host, identity }: Endpoint, peer: NodeId, heardAt: number): number {
    if (!this.isReported) return 0
    const { now } = this.network.world
    const { clogUntil, isCut, saturatedUntil } = this.link(peer, identity.nodeId)
    const flowedAt = isCut || now < clogUntil ? heardAt : Math.min(now, saturatedUntil)
    return (now - Math.max(heardAt, flowedAt)) * host.rate
  }
}

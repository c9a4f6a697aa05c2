/** Lanes with random delays, which count their packets. */
import type { SimCluster } from "@distkv/simulator"
import { MemberLanes } from "@distkv/simulator/internal"

type Cluster = Pick<SimCluster, "world" | "network">
export type Host = Cluster["world"]["root"]

/** The kind of the frame that ends a packet. */
const lastPart = 3

export class SimLanes extends MemberLanes {
  /** The mean delay of a frame, in milliseconds. */
  delayMs = 1
  /** The packets between replicas and owners on other nodes. */
  packets = 0

  constructor(cluster: Cluster) {
    const random = cluster.world.random.fork("lanes")
    super(cluster, {
      delayFrame: (frame) => {
        if (frame[0] === lastPart) this.packets++
        return random.exponential(this.delayMs)
      },
      delayClose: () => random.between(0, 100)
    })
  }
}

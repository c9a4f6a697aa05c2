/** A cluster with the default timing, whose disks can be throttled under a steady stream of changes. */
import type { SetOptions, Status } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, leaderOf, set, status, tagOf } from "@distkv/simulator/internal/calls"

export type Tally = Record<string, number>

export class DiskLoad {
  readonly cluster: SimCluster
  /** The first leader. */
  readonly leader: string
  private readonly firstElections: number
  private keys = 0

  constructor(nodes: number, seed = 1) {
    this.cluster = SimCluster.make({ nodes, seed, settings: defaultTiming })
    // The models of these invariants copy all keys at every revision.
    for (const id of ["I17", "I37", "I38", "I39", "I40", "I46", "I47"] as const) this.cluster.view.omit(id)
    this.leader = leaderOf(this.cluster)
    for (const id of this.cluster.ids) this.cluster.call(id, set("k", "v"))
    this.cluster.run(12_000)
    this.firstElections = this.cluster.view.elections
  }

  get elections(): number {
    return this.cluster.view.elections - this.firstElections
  }

  throttle(operationsPerSecond: number, ids: ReadonlyArray<string> = this.cluster.ids): void {
    for (const id of ids) this.cluster.node(id).disk.logDevice.throttle.operationsPerSecond = operationsPerSecond
  }

  /** The longest wait of a write behind others on any disk, since the last call. */
  takeLongestWaitMs(): number {
    const throttles = this.cluster.ids.map((id) => this.cluster.node(id).disk.logDevice.throttle)
    const ms = Math.max(...throttles.map(({ longestWaitMs }) => longestWaitMs))
    for (const throttle of throttles) throttle.longestWaitMs = 0
    return ms
  }

  /** Writes new keys through all nodes, ten times a second. The tally also counts the outcomes that come later. */
  write(perSecond: number, seconds: number, options?: SetOptions): Tally {
    const { cluster } = this
    const tally: Tally = {}
    for (let step = 0; step < 10 * seconds; step++) {
      for (let i = 0; i < perSecond / 10; i++) {
        cluster.fork(cluster.ids[step % cluster.ids.length]!, set(`k${this.keys++}`, "v", options))
          .addObserver((exit) => tally[tagOf(exit)] = (tally[tagOf(exit)] ?? 0) + 1)
      }
      cluster.run(100)
    }
    return tally
  }

  status(id: string = this.leader): Status {
    return this.cluster.call(id, status)
  }
}

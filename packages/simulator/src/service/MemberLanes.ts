/** The lanes between simulated nodes. Like SSH, they stall while a link is cut, and close if that lasts. */
import type { LaneReceiver, TakeLane } from "@distkv/core/internal/simulator"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimHost } from "../world/SimHost.ts"

type Cluster = Pick<SimCluster, "world" | "network">

/** One run of a node. */
interface Process {
  readonly id: string
  readonly host: SimHost
  readonly takeLane: TakeLane
}

const checkMs = 50

/** Its times are milliseconds. */
export interface LaneTiming {
  /** The delay of a frame that is sent now. */
  readonly delayFrame: (frame: Uint8Array, from: string, to: string) => number
  /** The time until one end notices that its lane has closed. */
  readonly delayClose: () => number
}

export class MemberLanes {
  /** A lane closes after this much silence. A real one takes an election timeout. */
  silenceMs = 300
  /** The nodes that get no frames, while those that they send arrive. */
  readonly deaf: Set<string> = new Set()
  readonly #cluster: Cluster
  readonly #timing: LaneTiming
  readonly #processes = new Map<string, Process>()
  readonly #open = new Map<string, { readonly ends: ReadonlyArray<Process>; heardAt: number; close: () => void }>()

  constructor(cluster: Cluster, timing: LaneTiming) {
    this.#cluster = cluster
    this.#timing = timing
    this.#check()
  }

  add(process: Process): void {
    this.#processes.set(process.id, process)
  }

  /** Resets the lanes of a node, while Raft goes on. Frames on their way are lost. */
  reset(id: string): void {
    for (const { close, ends } of this.#open.values()) if (ends.some((end) => end.id === id)) close()
  }

  #works([one, other]: ReadonlyArray<Process>): boolean {
    return [one!, other!].every(({ host }) => !host.isDead && !host.isPaused) &&
      this.#cluster.network.isConnected(one!.id, other!.id)
  }

  #check(): void {
    const { world } = this.#cluster
    for (const lane of this.#open.values()) {
      if (this.#works(lane.ends)) lane.heardAt = world.now
      else if (world.now - lane.heardAt > this.silenceMs || lane.ends.some(({ host }) => host.isDead)) lane.close()
    }
    for (const one of this.#processes.values()) {
      for (const other of this.#processes.values()) {
        const name = `${one.id} ${other.id}`
        if (one.id < other.id && !this.#open.has(name) && this.#works([one, other])) this.#connect(name, [one, other])
      }
    }
    world.after(checkMs, () => this.#check())
  }

  #connect(name: string, ends: ReadonlyArray<Process>): void {
    const { world } = this.#cluster
    let isOpen = true
    const receivers: ReadonlyArray<LaneReceiver> = ends.map(({ id, takeLane }, i) => {
      const [peer, frames] = [ends[1 - i]!, [] as Array<Uint8Array>]
      const deliver = (): void => {
        if (!isOpen) return
        if (!this.#works(ends) || this.deaf.has(peer.id)) return void world.after(checkMs, deliver)
        const frame = frames.shift()!
        peer.host.arrive(() => receivers[1 - i]!.receive(frame))
      }
      return takeLane(peer.id, (frame) => {
        frames.push(frame)
        world.after(this.#timing.delayFrame(frame, id, peer.id), deliver)
      })
    })
    const close = (): void => {
      isOpen = false
      this.#open.delete(name)
      // Either side may notice first.
      ends.forEach(({ host }, i) => world.after(this.#timing.delayClose(), () => host.arrive(receivers[i]!.closed)))
    }
    this.#open.set(name, { ends, heardAt: world.now, close })
  }
}

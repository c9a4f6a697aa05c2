/** The lanes between simulated nodes. Like SSH, they stall while a link is cut, and close if that lasts. */
import type { LaneReceiver, TakeLane } from "@distkv/core/internal"
import type { Prng, SimCluster } from "@distkv/simulator"

type Cluster = Pick<SimCluster, "world" | "network">
export type Host = Cluster["world"]["root"]

/** One run of a node. */
interface Process {
  readonly id: string
  readonly host: Host
  readonly takeLane: TakeLane
}

const checkMs = 50
/** The kind of the frame that ends a packet. */
const lastPart = 3

export class SimLanes {
  /** The mean delay of a frame, in milliseconds. */
  delayMs = 1
  /** A lane closes after this much silence. A real one takes an election timeout. */
  silenceMs = 300
  /** The packets between replicas and owners on other nodes. */
  packets = 0
  /** The nodes that get no frames, while those that they send arrive. */
  readonly deaf = new Set<string>()
  readonly #cluster: Cluster
  readonly #random: Prng
  readonly #processes = new Map<string, Process>()
  readonly #open = new Map<string, { readonly ends: ReadonlyArray<Process>; heardAt: number; close: () => void }>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#random = cluster.world.random.fork("lanes")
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
    const receivers: ReadonlyArray<LaneReceiver> = ends.map(({ takeLane }, i) => {
      const [peer, frames] = [ends[1 - i]!, [] as Array<Uint8Array>]
      const deliver = (): void => {
        if (!isOpen) return
        if (!this.#works(ends) || this.deaf.has(peer.id)) return void world.after(checkMs, deliver)
        const frame = frames.shift()!
        peer.host.arrive(() => receivers[1 - i]!.receive(frame))
      }
      return takeLane(peer.id, (frame) => {
        frames.push(frame)
        if (frame[0] === lastPart) this.packets++
        world.after(this.#random.exponential(this.delayMs), deliver)
      })
    })
    const close = (): void => {
      isOpen = false
      this.#open.delete(name)
      // Either side may notice first.
      ends.forEach(({ host }, i) => world.after(this.#random.between(0, 100), () => host.arrive(receivers[i]!.closed)))
    }
    this.#open.set(name, { ends, heardAt: world.now, close })
  }
}

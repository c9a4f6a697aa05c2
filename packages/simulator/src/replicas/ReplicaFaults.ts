/** The faults of a storm among replicas. A disk is lost only if a majority of voters keeps its disks. */
import type { Membership } from "@distkv/core"
import { voterIds } from "@distkv/core/internal/simulator"
import type { CrashPoint } from "../world/CrashPoint.ts"
import { calmNetwork } from "../world/NetworkFaults.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimNode } from "../world/SimNode.ts"
import { type ReplicaWorld, T } from "./ReplicaWorld.ts"

export const replicaFaults = [
  "crash",
  "crashPoint",
  "crashInMeeting",
  "close",
  "absence",
  "pause",
  "partition",
  "lossyLinks",
  "slowLinks",
  "move",
  "moveAll",
  "loseDisk",
  "scaleUp",
  "scaleDown",
  "fullDisk",
  "hangDisk",
  "stranger",
  "resetLinks"
] as const
export type ReplicaFault = (typeof replicaFaults)[number]

/** The steps of founding and joining that write to the disk. */
const points: ReadonlyArray<CrashPoint> = [
  "identity issued",
  "identity done",
  "log write issued",
  "term or vote written",
  "configuration appended",
  "elected"
]

const mostReplicas = 15

export class ReplicaFaults {
  /** How often each fault has happened. */
  readonly counts = new Map<string, number>()
  private readonly replicas: ReplicaWorld
  private readonly anchor: SimNode
  private readonly random: Prng
  /** Rises when all faults end, so that their later steps are dropped. */
  private storm = 0
  /** When disks were lost. */
  private readonly losses: Array<number> = []
  /** The last time at which each replica was down, paused or cut off. */
  private readonly troubledAt = new Map<string, number>()

  constructor(replicas: ReplicaWorld, anchor: SimNode) {
    this.replicas = replicas
    this.anchor = anchor
    this.random = replicas.world.random.fork("faults")
    replicas.network.closedLinks.vary()
  }

  /** Ends all faults, and starts all replicas. */
  mend(): void {
    const { all, network } = this.replicas
    this.storm++
    Object.assign(network.faults, calmNetwork())
    network.heal()
    network.dropsMeeting = null
    for (const node of all) {
      node.host?.trap.disarm()
      node.resume()
      node.disk.spaceLeft = node.disk.spaceLeft === null ? null : 1e9
      node.disk.logDevice.resume()
      node.keepUp()
    }
  }

  make(fault: ReplicaFault): void {
    const { random, replicas } = this
    this.noteTrouble()
    const leader = replicas.replicas.get(replicas.leader?.id ?? "")
    const node = leader !== undefined && random.chance(0.3) ? leader : random.pick(replicas.all)
    replicas.world.timeline.record(replicas.now, null, `${fault} (${node.id})`)
    if (this.faults[fault](node) !== false) this.counts.set(fault, (this.counts.get(fault) ?? 0) + 1)
  }

  /** Each returns false if it cannot happen now. */
  private readonly faults: Readonly<Record<ReplicaFault, (node: SimNode) => false | void>> = {
    crash: (node) => this.crash(node),
    crashPoint: (node) => node.armCrash(this.random.pick(points), this.random.int(1, 3), () => this.restart(node)),
    crashInMeeting: () => this.crashInMeeting(),
    close: (node) => {
      node.close()
      this.restart(node)
    },
    absence: (node) => this.crash(node, this.random.between(10 * T, 50 * T)),
    pause: (node) => {
      node.pause()
      this.later(4 * T, () => node.resume())
    },
    partition: () => {
      const { all, network } = this.replicas
      const ids = this.random.shuffle(all.map(({ id }) => id))
      const size = this.random.int(1, Math.max(1, ids.length >> 1))
      network.partition(ids.slice(0, size), ids.slice(size))
      this.later(8 * T, () => network.heal())
    },
    lossyLinks: () => this.degrade({ dropChance: 0.15, duplicateChance: 0.05, reorders: true }),
    slowLinks: () => this.degrade({ minDelayMs: this.random.pick([15, 35, 100]), spikeChance: 0.02, spikeMs: T }),
    move: (node) => this.move([node]),
    moveAll: () => this.move(this.replicas.all),
    loseDisk: (node) => {
      if (!this.lose(node)) return false
      return this.restart(this.replicas.create(this.random.chance(0.5) ? node.address : undefined))
    },
    scaleUp: () => this.replicas.all.length < mostReplicas ? void this.replicas.add() : false,
    scaleDown: (node) => {
      node.close()
      this.later(2 * T, () => {
        const isSpare = !node.isRunning && this.replicas.all.length > this.replicas.expect
        if (!isSpare || !this.lose(node)) node.keepUp()
      })
    },
    fullDisk: ({ disk }) => {
      disk.spaceLeft = -1
      this.later(8 * T, () => void (disk.spaceLeft = 1e9))
    },
    hangDisk: (node) => {
      node.disk.logDevice.hang()
      this.later(6 * T, () => {
        node.disk.logDevice.resume()
        node.keepUp()
      })
    },
    stranger: () => this.replicas.network.intrude(),
    resetLinks: ({ id }) => this.replicas.network.closedLinks.resetAll(id, this.random.pick([T / 20, T]))
  }

  private later(meanMs: number, action: () => void): void {
    this.after(this.random.exponential(meanMs), action)
  }

  private after(ms: number, action: () => void): void {
    const { storm } = this
    this.replicas.world.after(ms, () => {
      if (this.storm !== storm) return
      this.noteTrouble()
      action()
    })
  }

  private restart(node: SimNode, afterMs = this.random.exponential(2 * T)): void {
    this.after(afterMs, () => node.keepUp())
  }

  private crash(node: SimNode, forMs?: number): void {
    node.crash()
    this.restart(node, forMs)
  }

  /** The sender or receiver of one of the next steps of founding loses power, or its disk. */
  private crashInMeeting(): void {
    const { random, replicas } = this
    const step = random.pick(['"Prepare"', '"Accept"', '"Founded"', '"accepted":{'])
    let left = random.int(1, 4)
    replicas.network.dropsMeeting = (from, to, text) => {
      if (!text.includes(step) || --left !== 0) return false
      this.after(random.between(0, 3), () => {
        const node = replicas.replicas.get(random.pick([from, from, to]))
        if (node !== undefined && (random.chance(0.5) || this.faults.loseDisk(node) === false)) this.crash(node)
        this.counts.set("crash in founding", (this.counts.get("crash in founding") ?? 0) + 1)
      })
      return random.chance(0.5)
    }
  }

  private degrade(faults: Partial<ReturnType<typeof calmNetwork>>): void {
    const { network } = this.replicas
    Object.assign(network.faults, faults)
    this.later(6 * T, () => Object.assign(network.faults, calmNetwork()))
  }

  /** They start again at new addresses, or at each other's. No replica takes one that the anchor has had. */
  private move(nodes: ReadonlyArray<SimNode>): void {
    const { anchor, random, replicas } = this
    const free = random.shuffle(nodes.filter((node) => node !== anchor).map(({ address }) => address))
    for (const node of nodes) this.crash(node)
    for (const node of nodes) {
      node.address = (node !== anchor && random.chance(0.5) ? free.pop() : undefined) ?? replicas.newAddress()
    }
  }

  private noteTrouble(): void {
    const { all, leader, network, now } = this.replicas
    for (const { id, isPaused, isRunning } of all) {
      if (!isRunning || isPaused || leader === undefined || !network.reaches(id, leader.id)) {
        this.troubledAt.set(id, now)
      }
    }
  }

  private lose(node: SimNode): boolean {
    if (node === this.anchor || node.isGone || !this.mayLose(node.id)) return false
    this.losses.push(this.replicas.now)
    this.replicas.lose(node.id)
    return true
  }

  /**
   * A founder or leader may be about to give a vote to a replica that was just lost, or to take one from a replica that
   * it cannot reach. So these count as lost voters too.
   */
  private mayLose(id: string): boolean {
    const { all, expect, now, replicas, view } = this.replicas
    if (view.committed.length === 0) return this.losses.length < Math.floor((expect - 1) / 2)
    const recent = this.losses.filter((at) => now - at < 10 * T).length
    const committed = view.committed.findLast(({ membership }) => membership !== null)?.membership
    const ahead = all.flatMap((node) => view.node(node.id).log.slice(view.committed.length))
    const possible = [committed, ...ahead.map(({ membership }) => membership)].filter((one): one is Membership => !!one)
    const isDoubtful = (voter: string) =>
      voter === id || !replicas.has(voter) || now - (this.troubledAt.get(voter) ?? Number.NEGATIVE_INFINITY) < 2 * T
    return possible.every((membership) => {
      const voters = voterIds(membership)
      return voters.filter(isDoubtful).length + recent + (voters.some((voter) => voter === id) ? 0 : 1) <
        voters.length / 2
    })
  }
}

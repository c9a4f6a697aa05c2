/**
 * A platform without lasting disks: it asks replicas to close, kills them after a grace period, and takes their disks.
 */
import type { Membership } from "@distkv/core"
import { voterIds } from "@distkv/core/internal/simulator"
import type { SimNode } from "../world/SimNode.ts"
import { type ReplicaWorld, T } from "./ReplicaWorld.ts"

/** As on Kubernetes and ECS. */
export const graceMs = 30 * T

export class Platform {
  /** The replicas that were asked to close. */
  readonly stopping = new Set<string>()
  private readonly replicas: ReplicaWorld

  constructor(replicas: ReplicaWorld) {
    this.replicas = replicas
  }

  get staying(): ReadonlyArray<SimNode> {
    return this.replicas.all.filter(({ id }) => !this.stopping.has(id))
  }

  /** Asks a replica to close after some time. */
  stop(node: SimNode, afterMs = 0): void {
    const { replicas } = this
    const { onEnd } = node
    const take = () => replicas.replicas.has(node.id) && replicas.lose(node.id)
    this.stopping.add(node.id)
    replicas.world.after(afterMs, () => {
      node.onEnd = () => {
        onEnd(node)
        replicas.world.after(0, take)
      }
      replicas.world.after(node.isRunning ? graceMs : 0, take)
      node.close()
    })
  }

  /** Waits until those that were asked to close are gone. Returns the time that this took. */
  awaitStopped(): number {
    const { replicas } = this
    const began = replicas.now
    replicas.until("the end of the close", () => this.staying.length === replicas.all.length, 3 * graceMs)
    return replicas.now - began
  }

  /** Closes replicas at the same time. Returns the time until they were gone. */
  close(ids: ReadonlyArray<string>): number {
    for (const id of ids) this.stop(this.replicas.node(id))
    return this.awaitStopped()
  }

  /** Fails if an ephemeral replica has taken a vote along. */
  checkVotes(): void {
    const { replicas: { replicas, view, world } } = this
    const committed: Membership | null | undefined = view.committed.findLast(({ membership }) => membership)?.membership
    const gone = committed ? voterIds(committed).filter((id) => view.going.has(id) && !replicas.has(id)) : []
    if (gone.length > 0) world.violate("I90", `${gone.join()} has closed for good, but still votes`)
    this.replicas.check()
  }
}

/**
 * A simulated operator, who changes the cluster during the faults: adds and removes members, replaces lost ones,
 * promotes and demotes, through any running node. Whatever the result of a command, the cluster must stay consistent.
 */
import { type Address, DistKv, type NodeId } from "@distkv/core"
import { Effect } from "effect"
import type { FaultClass, SimPlan } from "../SimPlan.ts"
import { addressOf } from "../world/Founding.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import { publicKeyOf } from "../world/SimEndpoint.ts"
import type { SimNode } from "../world/SimNode.ts"

/** Maximum number of additional nodes: this many, plus one for each removed node … */
const extraNodes = 2
/** … but at most this many per run. */
const maxNewNodes = 12

/** Timeout of a command, in simulated milliseconds. */
export const commandTimeoutMs = 3000

export class Operator<App = never> {
  private readonly cluster: SimCluster<App>
  private readonly plan: SimPlan
  private readonly random: Prng
  private readonly prepare: (node: SimNode<App>) => void
  private added = 0
  private readonly removedIds = new Set<NodeId>()
  /** Nodes that replaced another one, and the name under which that is counted. */
  private readonly successors = new Map<NodeId, string>()

  /** `prepare` is called for each new node before it starts. */
  constructor(cluster: SimCluster<App>, plan: SimPlan, random: Prng, prepare: (node: SimNode<App>) => void) {
    this.cluster = cluster
    this.plan = plan
    this.random = random
    this.prepare = prepare
  }

  acts(): Partial<Record<FaultClass, () => boolean>> {
    return {
      join: () => this.join(),
      remove: () => this.remove(),
      standing: () => this.stand(),
      address: () => this.move(),
      replace: () => this.replace()
    }
  }

  /** Sends a random command of this run to this node. */
  command(node: SimNode<App>): void {
    const orders = [() => this.remove(node), () => this.stand(node), () => this.move(node)]
    const names = ["remove", "standing", "address"] as const
    const given = orders.filter((_, i) => this.plan.classes.has(names[i]!))
    if (given.length > 0) this.random.pick(given)()
  }

  private note(text: string): void {
    this.cluster.world.timeline.record(this.cluster.now, null, text)
  }

  /** Sends a command through this node or any running one. False if there is none. */
  private ask(order: (kv: DistKv["Service"]) => Effect.Effect<unknown, unknown>, at?: SimNode<App>): boolean {
    if (at !== undefined) return at.fork(Effect.ignore(Effect.flatMap(DistKv, order))) !== null
    const running = [...this.cluster.nodes.values()].filter((node) => node.services !== null)
    if (running.length === 0) return false
    return this.random.pick(running).fork(Effect.ignore(Effect.flatMap(DistKv, order))) !== null
  }

  /** A random member of the last committed membership; the leader more often than others. */
  private anyMember(): NodeId | null {
    const leader = this.cluster.leader()
    if (leader !== null && this.random.chance(0.3)) return leader
    const members = this.cluster.ids.filter((id) => this.cluster.isMember(id))
    return members.length === 0 ? null : this.random.pick(members)
  }

  /** A new node asks the known members to join, or waits until a command adds it. */
  private join(): boolean {
    if (this.added >= Math.min(maxNewNodes, extraNodes + this.removedIds.size)) return false
    this.admit()
    return true
  }

  /** Adds a node at the given address, or at a new one. */
  private admit(where?: Address): SimNode<App> {
    const id = `n${this.plan.nodes + ++this.added}`
    const address = where ?? addressOf(id)
    const isAdded = this.random.chance(0.3)
    const learner = this.random.chance(0.2)
    const place = where === undefined ? "" : ` at ${where}`
    this.note(isAdded ? `${id} is added${place}` : `${id} asks to join${place}`)
    const node = this.cluster.addNode(id, isAdded ? "await" : undefined, address)
    this.prepare(node)
    node.start()
    if (isAdded) {
      const member = { id, address, publicKey: publicKeyOf(id), learner }
      this.ask((kv) => kv.members.add(member, { timeout: commandTimeoutMs }))
    }
    return node
  }

  /**
   * Replaces a removed node, or one with a lost disk, with a new node at the same address. A lost node is removed from
   * the membership before or after that.
   */
  private replace(): boolean {
    if (this.added >= maxNewNodes) return false
    const isRemoved = ({ id }: SimNode<App>) => this.cluster.view.everMembers.has(id) && !this.cluster.isMember(id)
    const isLost = ({ disk }: SimNode<App>) => disk.isLost && !disk.isRolledBack
    const free = [...this.cluster.nodes.values()].filter((node) => !node.isGone && (isRemoved(node) || isLost(node)))
    if (free.length === 0) return false
    const old = this.random.pick(free)
    const wasRemoved = isRemoved(old)
    old.retire()
    this.note(`${old.id} is taken away`)
    const remove = () => {
      if (wasRemoved || this.removedIds.has(old.id)) return
      this.note(`${old.id} is to be removed`)
      this.removedIds.add(old.id)
      this.ask((kv) => kv.members.remove(old.id, { timeout: commandTimeoutMs }))
    }
    const isRemovedFirst = this.random.chance(0.5)
    if (isRemovedFirst) remove()
    const node = this.admit(old.address)
    this.successors.set(node.id, wasRemoved ? "came where a removed one was" : "came for a lost one")
    if (!isRemovedFirst) remove()
    return true
  }

  /** Reports the results of the commands by name. */
  report(count: (name: string) => void): void {
    const { everMembers } = this.cluster.view
    for (let i = 1; i <= this.added; i++) {
      const id = `n${this.plan.nodes + i}` as NodeId
      if (!everMembers.has(id)) continue
      count("joined")
      const how = this.successors.get(id)
      if (how !== undefined) count(how)
    }
    for (const id of this.removedIds) if (!this.cluster.isMember(id)) count("removed")
  }

  private remove(at?: SimNode<App>): boolean {
    const id = this.anyMember()
    const members = this.cluster.ids.filter((one) => this.cluster.isMember(one) && !this.removedIds.has(one))
    if (id === null || members.length <= 1) return false
    this.note(`${id} is to be removed`)
    this.removedIds.add(id)
    return this.ask((kv) => kv.members.remove(id, { timeout: commandTimeoutMs }), at)
  }

  private stand(at?: SimNode<App>): boolean {
    const isPromotion = this.random.chance(0.5)
    const learners = this.cluster.ids.filter((one) => this.cluster.view.standingOf(one) === "learner")
    const id = isPromotion && learners.length > 0 ? this.random.pick(learners) : this.anyMember()
    if (id === null) return false
    this.note(`${id} is to be ${isPromotion ? "promoted" : "demoted"}`)
    return this.ask((kv) => kv.members[isPromotion ? "promote" : "demote"](id, { timeout: commandTimeoutMs }), at)
  }

  /** Announces a new address for a member. */
  private move(at?: SimNode<App>): boolean {
    const id = this.anyMember()
    if (id === null) return false
    this.note(`${id} is said to have moved`)
    const address = `${id}:${this.random.int(7001, 7999)}`
    return this.ask((kv) => kv.members.updateAddress(id, address, { timeout: commandTimeoutMs }), at)
  }
}

/** The invariants of replicas, beside those of Raft. */
import {
  emptyMembership,
  type LogEntry,
  type LogId,
  type Membership,
  type NodeId,
  type Outcome,
  type PeerMessage
} from "@distkv/core"
import { commandKind, findMember, type NodeView, voterIds } from "@distkv/core/internal/simulator"
import { GlobalView, majority } from "../invariants/GlobalView.ts"
import { allInvariants } from "../invariants/index.ts"
import type { SimWorld } from "../world/SimWorld.ts"

export interface ReplicaViewOptions {
  /** False if the run is too long for Raft's invariants, which keep all logs, or has several clusters on purpose. */
  readonly checksRaft: boolean
  readonly expect: number
  /** True if voters with lasting disks may give up their votes without a successor. */
  readonly mayShrink: boolean
  /** True if one replica may found the cluster. */
  readonly hasBucket: boolean
  /** The longest time from the arrival of a member's answer to a change of the voters that relies on it. */
  readonly freshMs: number
}

export class ReplicaView extends GlobalView {
  /** The views of the running replicas. */
  readonly views = new Map<NodeId, NodeView>()
  /** The largest number of members in any membership. */
  mostMembers = 0
  /** The ephemeral replicas that have begun to close. */
  readonly going = new Set<string>()
  /** The other replicas that have begun to close. A run may take out those that are known to be back. */
  readonly closed = new Set<string>()
  /** The replicas that run with `voter: false`. */
  readonly nonVoters = new Set<string>()
  /** The replicas whose disks are known to be fleeting, in a world in which all others are known to last. */
  readonly fleeting = new Set<string>()
  /** Called when a leader has appended a change of its own. */
  onChange: (view: NodeView) => void = () => {}
  onApplied: (view: NodeView, entry: LogEntry) => void = () => {}
  private readonly options: ReplicaViewOptions
  private first: string | null = null
  private readonly before = new Map<NodeId, Membership>()
  /** For each running replica, when the last acknowledgement of each other one has reached it. */
  private readonly heard = new Map<NodeId, Map<NodeId, number>>()
  /** For each running replica, the members whose last report to it says that they close, with its term. */
  private readonly closing = new Map<NodeId, Map<NodeId, number>>()
  private readonly senders = new WeakMap<PeerMessage, NodeId>()

  constructor(world: SimWorld, options: ReplicaViewOptions) {
    super(world)
    this.options = options
    if (options.checksRaft) { for (const invariant of allInvariants) this.add(invariant(this)) }
  }

  override started(id: NodeId): void {
    if (this.options.checksRaft) super.started(id)
  }

  override ended(id: NodeId): void {
    for (const known of [this.views, this.before, this.heard, this.closing]) known.delete(id)
    if (this.options.checksRaft) super.ended(id)
  }

  override installed(view: NodeView, last: LogId, keepsLog: boolean): void {
    if (this.options.checksRaft) super.installed(view, last, keepsLog)
  }

  override appliedEntry(view: NodeView, entry: LogEntry, outcome: Outcome): void {
    this.onApplied(view, entry)
    if (this.options.checksRaft) super.appliedEntry(view, entry, outcome)
  }

  override stepped(view: NodeView): void {
    this.views.set(view.id, view)
    this.before.set(view.id, view.membership)
    if (this.options.checksRaft) super.stepped(view)
  }

  override sent(...args: Parameters<GlobalView["sent"]>): void {
    const [from, , message]: [NodeId, NodeId, PeerMessage, unknown] = args
    if (message._tag === "AppendReply" || message._tag === "LinkReport") this.senders.set(message, from)
    super.sent(...args)
  }

  override received(to: NodeId, message: PeerMessage): void {
    const from = this.senders.get(message)
    if (from !== undefined && message._tag === "LinkReport") {
      this.closing.set(to, (this.closing.get(to) ?? new Map()).set(from, message.leaving === true ? message.term : -1))
    } else if (from !== undefined) this.heard.set(to, (this.heard.get(to) ?? new Map()).set(from, this.world.now))
    super.received(to, message)
  }

  override appended(view: NodeView, entries: ReadonlyArray<LogEntry>): void {
    if (entries[0]?.index === 1) this.checkFirst(view, entries[0])
    if (this.options.checksRaft) super.appended(view, entries)
    if (view.role !== "Leader" || !entries.some(({ kind }) => kind === commandKind.Configure)) return
    const before = this.before.get(view.id) ?? emptyMembership
    this.before.set(view.id, view.membership)
    this.mostMembers = Math.max(this.mostMembers, view.membership.members.length)
    if (view.membership.upkeep?.changeCount === before.upkeep?.changeCount) return
    this.checkChange(view, before)
    this.checkFitness(view, before)
    this.onChange(view)
  }

  private checkFirst({ id, last, membership }: NodeView, entry: LogEntry): void {
    const text = Buffer.from(entry.record).toString("latin1")
    this.first ??= text
    if (this.options.checksRaft && text !== this.first) this.violate("I61", `${id} begins the log of a second cluster`)
    const founder = voterIds(membership).find((one) => this.nonVoters.has(one))
    if (last === 1 && founder !== undefined) this.violate("I229", `${founder} founds a cluster with voter: false`)
    const voters = voterIds(membership).length
    if (this.options.hasBucket && voters === 1) return
    if (last === 1 && voters !== this.options.expect) this.violate("I62", `${id} founds a cluster of ${voters} voters`)
  }

  private checkChange({ id: leader, membership, term }: NodeView, before: Membership): void {
    const { action, member } = membership.upkeep?.changes.at(-1) ?? {}
    if (action === undefined || member === undefined) return
    const fail = (what: string) => this.violate("I63", `${leader} has ${action} ${member}, ${what}`)
    const [standing, voters] = [findMember(before, member)?.standing, voterIds(membership)]
    if (action === "forgotten") {
      if (standing === "voter" || membership.tombstones.length > before.tombstones.length) fail("a voter, or for good")
      return
    }
    const heard = this.heard.get(leader) ?? new Map<NodeId, number>()
    const isLive = (id: NodeId) =>
      id === leader || this.world.now - (heard.get(id) ?? Number.NEGATIVE_INFINITY) <= this.options.freshMs
    const { expect = 0 } = membership.upkeep ?? {}
    if (voters.filter(isLive).length < majority(voters)) fail(`but most of ${voters.join()} have not answered lately`)
    else if (action === "promoted" && (standing !== "joining" || !isLive(member))) fail("which was not standing by")
    else if (voters.length > expect + 1) fail(`and has ${voters.length} voters`)
    else if (action === "promoted" && this.closing.get(leader)?.get(member) === term) {
      this.violate("I91", `${leader} has promoted ${member}, which has told it that it closes`)
    } else if (action === "demoted" && voters.length < expect && !voterIds(before).some((id) => this.going.has(id))) {
      const spares = before.members.filter(({ id, standing }) => standing === "joining" && heard.has(id))
      if (spares.length >= expect - voters.length) return
      if (this.options.mayShrink) this.checkShrinking(leader, member, voterIds(before))
      else fail("but no learner can take its place")
    }
  }

  private checkFitness({ id: leader, membership }: NodeView, before: Membership): void {
    const [earlier, voters] = [voterIds(before), voterIds(membership)]
    const promoted = voters.find((id) => !earlier.includes(id)) ?? ""
    if (this.nonVoters.has(promoted)) this.violate("I228", `${leader} has promoted ${promoted}, which must not vote`)
    const isFleeting = (id: string): boolean => this.fleeting.has(id)
    if (earlier.every(isFleeting)) return
    const replacesItsKind = earlier.some(isFleeting) && earlier.length === membership.upkeep?.expect
    if (voters.every(isFleeting) || (isFleeting(promoted) && !replacesItsKind)) {
      this.violate("I231", `${leader} has moved a vote to a fleeting disk: ${earlier.join()} became ${voters.join()}`)
    }
  }

  private checkShrinking(leader: NodeId, member: NodeId, voters: ReadonlyArray<NodeId>): void {
    const fail = (what: string) => this.violate("I145", `${leader} has taken the vote of ${member}, ${what}`)
    if (!this.closed.has(member)) fail("which has not closed in order")
    else if (voters.filter((id) => !this.closed.has(id)).length >= majority(voters)) fail("but the others had a quorum")
  }
}

/**
 * Decides which followers hear of new entries, rounds and commits at once (`rules/Deferral.ts`). In each turn, call
 * `begin`, then send to each follower that `mayWait` refuses, and then call `completeQuorum`.
 */
import { commandKind } from "../../domain/Command.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { isWithin, type KeyInterval } from "../../domain/KeyInterval.ts"
import { voterIds } from "../../domain/Membership.ts"
import { insertInOrder } from "../../domain/order/insertInOrder.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { commandIn, definitionOf } from "../../store/Commands.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { AnswerTime } from "../rules/AnswerTime.ts"
import { isFaster, maxDeferredBytes, serveQuorum, type Voter } from "../rules/Deferral.ts"
import type { Progress } from "../rules/Progress.ts"
import { isQuorum, majority } from "../rules/Quorum.ts"

/** A leader's first entry, and those on which members act as soon as they have them, before the commit. */
const urgentKinds: ReadonlySet<number> = new Set([
  commandKind.NoOp,
  commandKind.Configure,
  commandKind.CreateToken,
  commandKind.RevokeToken
])
/** More new entries in one turn count as watched, because comparing them would cost more than a message. */
const maxCompared = 32

export class Recipients {
  /** The highest round that a quorum has answered. */
  confirmedRound = 0
  /** The last entry that all members must get at once. */
  urgentIndex = 0 as LogIndex
  private readonly node: NodeState
  private readonly progress: ReadonlyMap<NodeId, Progress>
  private readonly ownDisk = new AnswerTime()
  private examined: LogIndex
  /** The oldest entry and round that lack a quorum while a voter was spared, and when they are late. */
  private unanswered: { readonly index: LogIndex; readonly round: number; readonly lateAt: number } | null = null

  constructor(node: NodeState, progress: ReadonlyMap<NodeId, Progress>) {
    this.node = node
    this.progress = progress
    this.examined = node.log.last
  }

  /** When the spared voters must be asked too (milliseconds, monotonic); infinite if nothing waits. */
  get lateAt(): number {
    return this.unanswered?.lateAt ?? Number.POSITIVE_INFINITY
  }

  /** `round` is the leader's latest. */
  begin(round: number): void {
    const { node, unanswered } = this
    this.confirm(round)
    this.ownDisk.noteAnswer(node.durable.index, node.now)
    this.ownDisk.noteSent(node.log.last, node.now)
    if (this.examined < node.log.last) this.examineEntries()
    if (unanswered === null) return
    this.confirm(unanswered.round)
    if (node.commit >= unanswered.index && this.confirmedRound >= unanswered.round) this.unanswered = null
  }

  /** True if the follower's append may wait, unless the quorum needs it. */
  mayWait({ awaited, next, state, watched }: Progress): boolean {
    const { commit, log } = this.node
    return state === "Replicate" && watched !== null && next > this.urgentIndex &&
      (awaited < next || commit < awaited) && log.endsWithin(next, maxDeferredBytes)
  }

  /** Calls `send` for those of the deferred voters that the uncommitted entries, or the unanswered round, need. */
  completeQuorum(round: number, send: (id: NodeId, progress: Progress) => void): void {
    const { commit, id: own, log, membership, now, parts } = this.node
    const needsEntries = commit < log.last
    const needsRound = this.confirmedRound < round
    if (!needsEntries && !needsRound) return
    const isServed = ({ next, roundTime }: Progress): boolean =>
      (!needsEntries || next > log.last) && (!needsRound || roundTime.sent === round)
    const ids = voterIds(membership)
    const voters: Array<Voter> = []
    const isLate = now >= this.lateAt
    for (const id of ids) {
      if (id === own) {
        const expectedMs = needsEntries ? this.ownDisk.estimate(now) : 0
        insertInOrder(voters, { id, expectedMs, isServed: true, isWaiting: false }, isFaster)
      }
      const progress = this.progress.get(id)
      if (progress === undefined || progress.forgot) continue
      if (isLate && progress.isDeferred) send(id, progress)
      const expectedMs = Math.max(progress.roundTime.estimate(now), needsEntries ? progress.entryTime.estimate(now) : 0)
      const isWaiting = progress.awaited >= progress.next
      insertInOrder(voters, { id, expectedMs, isServed: isServed(progress), isWaiting }, isFaster)
    }
    const waitMs = serveQuorum(majority(ids.length), voters, (id) => {
      const progress = this.progress.get(id)!
      if (progress.isDeferred) send(id, progress)
      return isServed(progress)
    })
    if (!ids.some(this.isDeferred)) this.unanswered = null
    else this.unanswered ??= { index: log.last, round, lateAt: now + Math.min(waitMs, parts.heartbeat) }
  }

  private readonly isDeferred = (id: NodeId): boolean => this.progress.get(id)?.isDeferred === true

  private confirm(round: number): void {
    if (round <= this.confirmedRound) return
    const { node, progress } = this
    if (isQuorum(node.membership, (id) => id === node.id || (progress.get(id)?.round ?? 0) >= round)) {
      this.confirmedRound = round
    }
  }

  /** Finds the new entries that all members need, and those that a follower's watches wait for. */
  private examineEntries(): void {
    const { log } = this.node
    const first = (this.examined + 1) as LogIndex
    this.examined = log.last
    for (let index = first; index <= log.last; index++) {
      if (urgentKinds.has(log.entryAt(index)!.kind)) this.urgentIndex = index
    }
    for (const progress of this.progress.values()) {
      const { awaited, watched } = progress
      if (watched === null || watched.length === 0 || awaited >= log.last) continue
      if (log.last - first >= maxCompared || this.mayChange(watched, first)) progress.awaitCommit(log.last)
    }
  }

  private mayChange(ranges: ReadonlyArray<KeyInterval>, first: LogIndex): boolean {
    const { log } = this.node
    const isWatched = (key: string): boolean => ranges.some((range) => isWithin(range, key))
    for (let index = first; index <= log.last; index++) {
      const command = commandIn(log.entryAt(index)!.record)
      if (command === null || definitionOf(command).mayChange(command, isWatched)) return true
    }
    return false
  }
}

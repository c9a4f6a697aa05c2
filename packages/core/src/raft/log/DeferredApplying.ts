/**
 * Lets a follower apply entries in batches, which costs much less than one at a time. It applies them when a follower
 * that the leader spares would get them: with the next heartbeat, or after 32 KiB (decision 0030).
 *
 * Invariant: applying is deferred only while no caller and no watch waits, and never beyond a new round of contact.
 * Each heartbeat begins one, so stale reads are at most one heartbeat behind.
 */
import type { LogIndex } from "../../domain/Position.ts"
import type { NodeMessage } from "../roles/NodeMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { maxDeferredBytes } from "../rules/Deferral.ts"
import { urgentKinds } from "./Recipients.ts"

export class DeferredApplying {
  private readonly node: NodeState
  /** True if this turn has had anything but new entries and their completed writes. */
  private isDue = false
  /** The last entry that changes members or tokens. It never waits. */
  private urgentIndex = 0

  constructor(node: NodeState) {
    this.node = node
  }

  /** Call it before the follower handles the message. `round` is the highest one that it has received. */
  note(message: NodeMessage, round: number): void {
    if (message._tag === "Persisted") return
    const sent = message._tag === "Peer" ? message.envelope.message : null
    if (sent?._tag !== "AppendRequest") return void (this.isDue = true)
    this.isDue ||= sent.entries.length === 0 || sent.term !== this.node.term || sent.round > round
    for (const { index, kind } of sent.entries) {
      if (urgentKinds.has(kind) && index > this.urgentIndex) this.urgentIndex = index
    }
  }

  /** Ends the turn. Returns true if applying may wait for a later one. */
  endTurn(isWatched: boolean): boolean {
    const { isDue, node } = this
    this.isDue = false
    const { applied } = node.machine
    return !isDue && !isWatched && node.isIdle && applied >= this.urgentIndex && node.commit < node.log.last &&
      node.log.endsWithin((applied + 1) as LogIndex, maxDeferredBytes)
  }
}

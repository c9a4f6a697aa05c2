/**
 * The time by which one read of the present judges keys.
 *
 * Invariant (I310): a read shows no key whose time had passed at its first look. A stale read hides such a key. Any
 * other waits until it is deleted, because a node whose clock is a little behind could still show it.
 */
import { EndedKeys } from "../../store/expiry/EndedKeys.ts"
import { type ReadableNode, readStoreTime } from "../TimeLeft.ts"

export class ReadTime {
  private readonly node: ReadableNode
  /** It does not rise with later looks, or keys that keep ending would hold the read for ever. */
  private ms = Number.POSITIVE_INFINITY

  constructor(node: ReadableNode) {
    this.node = node
  }

  /** Begins the search of one look. Null if no key of the store has ended. */
  search(): EndedKeys | null {
    const { machine } = this.node.state
    if (machine.ends.timedCount === 0) return null
    this.ms = Math.min(this.ms, readStoreTime(this.node))
    return machine.ends.nextEnd > this.ms ? null : new EndedKeys(machine, this.ms)
  }
}

/**
 * Limits the work that a leader does on its state before writes enter the log, such as the search for an empty claim.
 * Otherwise a few hundred writes that arrive together would hold up its heartbeats. Writes wait while it is spent.
 *
 * The budget is renewed only together with a pause for sockets and timers, not with each turn: a caller in the same
 * process can start turn after turn without one.
 */
import type { NodeState } from "../roles/NodeState.ts"

export class IntakeBudget {
  private readonly node: NodeState
  private spent = 0

  constructor(node: NodeState) {
    this.node = node
  }

  get isSpent(): boolean {
    return this.spent >= this.node.parts.turnWork / 2
  }

  /** Runs `look`, and counts its work. */
  spend<A>(look: () => A): A {
    const { machine } = this.node
    const before = machine.work
    const result = look()
    this.spent += machine.work - before
    return result
  }

  /** Called at the end of each turn, after the last write was taken. */
  renew(): void {
    if (!this.isSpent) return
    this.spent = 0
    this.node.turn.goOn()
  }
}

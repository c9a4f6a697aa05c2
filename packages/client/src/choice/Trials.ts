/**
 * Limits the calls that go to other nodes when a node falls silent under this client's load. It is probably just slow,
 * and the others would forward thousands of copies to it. A trial is a single call that goes to another node, to find
 * out whether the silent one has been replaced.
 */
import type { Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"
import type { Pending } from "./Pending.ts"

export class Trials<L extends Probed> {
  #stalled: KnownNode<L> | undefined
  readonly #calls = new Set<Pending<L>>()
  #hasRoom = false

  /** True while a node is stalled, and no other has replaced it. */
  get areUnderWay(): boolean {
    return this.#stalled !== undefined
  }

  /** False if the call must not go to this node yet. Renewals and stale reads always may. */
  admit(call: Pending<L>, node: KnownNode<L>): boolean {
    if (this.#stalled === undefined || node === this.#stalled) return true
    if (!call.isWrite && (call.backlog === null || !call.job.needsLeader)) return true
    if (!this.#hasRoom) return false
    this.#hasRoom = false
    this.#calls.add(call)
    return true
  }

  /** Each sweep makes room for one trial. */
  sweep(nodes: ReadonlyArray<KnownNode<L>>, now: number): void {
    if (this.#stalled?.isStalled(now) === true && this.#isReplaced(nodes, now)) this.#stalled.noteReplaced()
    const stalled = nodes.find((node) => node.isStalled(now))
    if (stalled !== this.#stalled) this.#calls.clear()
    this.#stalled = stalled
    this.#hasRoom = true
  }

  /** A new leader's report counts too. Trials are the oldest calls, which may all expire before their answers. */
  #isReplaced(nodes: ReadonlyArray<KnownNode<L>>, now: number): boolean {
    return [...this.#calls].some((call) => call.wasServed) ||
      nodes.some((node) => node.role === "leader" && node.isConfirmed(now) && node.address !== this.#stalled?.address)
  }
}

/**
 * The tokens in this node's state, and whether a server may rely on them. Normally it may, and checks a token without
 * asking other nodes. It must first catch up with the leader
 *
 * - after the node's start, because tokens may have changed while it was away;
 * - while its log has a change of tokens that is not applied. So a change holds on every node that has acknowledged
 *   its entry, even after a crash;
 * - while it has no leader or is stalled, for calls that would wait for a leader anyway.
 */
import { Effect } from "effect"
import type { ReadError } from "../../DistKvError.ts"
import type { Token } from "../../domain/Token.ts"
import type { NodeState } from "../../raft/roles/NodeState.ts"
import type { Calls } from "../Calls.ts"

/** The requirement of a call: the leader, no entries at all, or this node's entries with at least a revision. */
export type Need = "leader" | "status" | { readonly revision: number }

/** After a start, calls that work without a leader wait this many election timeouts for one. */
const graceTimeouts = 2
const pollIntervalMs = 20

export class KnownTokens {
  private readonly state: NodeState
  private readonly calls: Calls
  private readonly lastAtStart: number
  private hasCaughtUp = false
  /** Null until the node belongs to a cluster. */
  private graceUntil: number | null = null

  constructor(state: NodeState, calls: Calls) {
    this.state = state
    this.calls = calls
    this.lastAtStart = state.log.last
  }

  get isEmpty(): boolean {
    return this.state.machine.tables.tokens.count === 0
  }

  all(): ReadonlyArray<Token> {
    return this.state.machine.tables.tokens.all()
  }

  find(hash: string): Token | undefined {
    return this.state.machine.tables.tokens.find(hash)
  }

  findByName(name: string): Token | undefined {
    return this.state.machine.tables.tokens.findByName(name)
  }

  /** Calls `listener` after each change, before any later entry is applied. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    const { listeners } = this.state.machine.tokenChanges
    listeners.add(listener)
    return () => void listeners.delete(listener)
  }

  /** If this is false, `confirm` must succeed before a call is admitted. */
  get isCurrent(): boolean {
    const follows = this.state.leader !== null && !this.state.isStalled
    return this.hasCaughtUp && !this.isChanging && (follows || this.isEmpty)
  }

  /** Waits until the tokens are recent enough for a call. */
  confirm(need: Need, timeoutMs: number): Effect.Effect<void, ReadError> {
    return Effect.suspend(() => {
      if (!this.mayServeAlone(need)) return this.catchUp(timeoutMs)
      const graceMs = this.hasCaughtUp ? 0 : Math.min(this.graceLeft(), timeoutMs)
      return graceMs < 1
        ? Effect.void
        : Effect.catch(this.catchUp(graceMs), (error) => this.mayServeAlone(need) ? Effect.void : Effect.fail(error))
    })
  }

  /** Catches up as soon as there is a leader, so that the node can serve stale reads if it loses that leader again. */
  readonly catchUpOnce: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    while (!this.hasCaughtUp) {
      this.graceLeft()
      // After a failure, the next round tries again.
      if (this.state.leader !== null) yield* Effect.ignore(this.catchUp(this.state.parts.electionTimeout))
      yield* Effect.sleep(pollIntervalMs)
    }
  })

  private get isChanging(): boolean {
    const { log, machine } = this.state
    return machine.tokenChanges.lastLogged > machine.applied && log.last > machine.applied
  }

  /** Before it has caught up, a node shows only entries that it had before its start. */
  private mayServeAlone(need: Need): boolean {
    if (need === "leader" || this.isChanging) return false
    if (need === "status") return true
    const { applied, isReplacing, revision } = this.state.machine
    return need.revision <= revision && (this.hasCaughtUp || (applied <= this.lastAtStart && !isReplacing))
  }

  /** The grace period begins with the first call in a cluster. */
  private graceLeft(): number {
    const { clusterId, parts: { clock, electionTimeout } } = this.state
    if (clusterId === null) return 0
    this.graceUntil ??= clock() + graceTimeouts * electionTimeout
    return this.graceUntil - clock()
  }

  private catchUp(timeoutMs: number): Effect.Effect<void, ReadError> {
    return Effect.map(this.calls.applied(timeoutMs), () => {
      this.hasCaughtUp = true
    })
  }
}

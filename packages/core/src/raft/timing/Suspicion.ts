/**
 * Treats a leader's silence like a closed link, once it has lasted as long as the leader itself has allowed
 * (`SilenceLimit.ts`, decision 0037). All times are milliseconds of the monotonic clock.
 *
 * Invariant (I262): this is only a hint. It makes a voter forget its leader and ask for pre-votes, so a voter that
 * still hears the leader refuses. Bytes from the leader postpone the suspicion, but not the election timeout.
 */
import { Clock, Duration, Effect } from "effect"
import type { NodeId } from "../../domain/Identity.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** In election timeouts: a node that was elected after a suspicion names no limit for so long. */
const recentTimeouts = 10
/** The last part of the wait, in which the sockets are read. It is repeated if this process was paused in it. */
const lookMs = 10

type Node = Pick<NodeState, "earlyElection" | "election" | "id" | "isVoter" | "leader" | "now" | "parts">

export class Suspicion {
  /** What the leader's last append has named; 0 for no limit. */
  limitMs = 0
  private readonly node: Node
  /** The last leader that was suspected, which may be this node, and when. */
  private last: { readonly id: NodeId; readonly at: number } | null = null

  constructor(node: Node) {
    this.node = node
  }

  get isWatching(): boolean {
    const { isVoter, leader, parts } = this.node
    return this.limitMs > 0 && leader !== null && isVoter && parts.transport.silentMs !== undefined
  }

  get isRecent(): boolean {
    const { last, node } = this
    return last !== null && node.now - last.at < recentTimeouts * node.parts.electionTimeout
  }

  /** The time from `now` until the leader may be suspected. It needs `isWatching`, and may be called between turns. */
  findWait(now: number): number {
    const { election, leader, parts: { cpu, transport } } = this.node
    // Under a shortage of CPU time, every peer seems slow.
    if (cpu.isStarved || transport.isStarved?.(leader!) === true) return this.limitMs
    return this.limitMs - Math.min(now - election.leaderContactAt, transport.silentMs!(leader!))
  }

  suspectIfDue(): void {
    const { earlyElection, leader, now } = this.node
    if (!this.isWatching || this.findWait(now) > 0) return
    this.last = { id: leader!, at: now }
    earlyElection.forgetLeader()
  }

  /** A reply has deposed this leader, which had named a limit. Its rival may get no votes, now that it is back. */
  deposed(): void {
    const { earlyElection, id, now } = this.node
    this.last = { id, at: now }
    earlyElection.forgetLeader()
  }

  /** True if this node has lately suspected that leader, and has not got a byte from it since. */
  isStillSilent(id: string, now: number): boolean {
    const { last, node: { id: own, parts } } = this
    if (last === null || last.id !== id || id === own || !this.isRecent) return false
    return (parts.transport.silentMs?.(last.id) ?? 0) >= now - last.at
  }
}

/** Posts `SilenceDue` when the leader has been silent for too long, and the sockets have been read. */
export const suspicionTimer = Effect.fnUntraced(function*(
  { conditions, parts, suspicion }: Pick<NodeState, "conditions" | "parts" | "suspicion">
): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  while (true) {
    if (!suspicion.isWatching) yield* conditions.until(() => suspicion.isWatching)
    const began = parts.clock()
    const waitMs = suspicion.isWatching ? Math.ceil(suspicion.findWait(began)) : 0
    yield* clock.sleep(Duration.millis(Math.max(lookMs, waitMs - lookMs)))
    const now = parts.clock()
    const hasLooked = waitMs <= 2 * lookMs && now - began <= 3 * lookMs
    if (hasLooked && suspicion.isWatching && suspicion.findWait(now) <= 0) parts.offer({ _tag: "SilenceDue" })
  }
})

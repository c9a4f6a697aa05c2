/**
 * A turn: one role handles a batch of messages by plain synchronous code. All messages of a turn see the same time.
 *
 * A role calls `become` to change the role, which ends the turn early, and `goOn` if it has work left for another turn.
 * Messages that a turn leaves unread go to the next turn.
 */
import type { Role } from "../../domain/Role.ts"
import type { RaftLog } from "../log/RaftLog.ts"
import type { NodeMessage } from "./NodeMessage.ts"

/** A role, as seen by the code that plays it. */
export interface RoleBehaviour {
  readonly step: (message: NodeMessage) => void
  readonly endTurn: () => void
}

export interface TurnParts {
  readonly log: RaftLog
  readonly offer: (message: NodeMessage) => void
  /** Milliseconds, monotonic. */
  readonly clock: () => number
}

/** The most messages handled in one turn. Sockets and timers run before the rest is handled. */
const messagesPerTurn = 4096
/** A turn ends once it has added this many log entries. A few messages can bring tens of thousands. */
const appendedPerTurn = 8192

export class Turn {
  /** Milliseconds (monotonic) at the beginning of the turn. */
  now: number
  /** The next role; null if the current one continues. */
  next: Role | null = null
  /** True if the next role is a candidate because the leader told this node to campaign (thesis §3.10). */
  byOrder = false
  /** True if the next role is a candidate before its election timeout (`EarlyElection.ts`). */
  isEarly = false
  private readonly parts: TurnParts
  /** True if the next role must handle the current message again. */
  private redelivers = false
  /** The messages of this turn. If the program fails during it, requests among them must still be answered. */
  private batch: ReadonlyArray<NodeMessage> = []
  /** Unread messages of earlier batches. */
  private rest: Array<NodeMessage> = []
  private hasAskedForMore = false

  constructor(parts: TurnParts) {
    this.parts = parts
    this.now = parts.clock()
  }

  /** Ends the current role. The next one begins with the next message or, if it `redelivers`, with the current one. */
  become(role: Role, how: Partial<Record<"redelivers" | "byOrder" | "isEarly", boolean>> = {}): void {
    this.next = role
    this.redelivers = how.redelivers ?? false
    this.byOrder = how.byOrder ?? false
    this.isEarly = how.isEarly ?? false
  }

  /** Returns the next role, and resets it. */
  takeNext(): Role | null {
    const { next } = this
    this.next = null
    return next
  }

  /** Asks for another turn, which begins after sockets and timers have run. */
  goOn(): void {
    if (!this.hasAskedForMore) this.parts.offer({ _tag: "GoOn" })
    this.hasAskedForMore = true
  }

  /** The requested turn has begun. */
  wentOn(): void {
    this.hasAskedForMore = false
  }

  /** True if the role has work left, even without new messages. */
  get hasMore(): boolean {
    return this.next === null && (this.rest.length > 0 || this.hasAskedForMore)
  }

  /** Takes the messages that earlier turns left unread. */
  takeRest(): ReadonlyArray<NodeMessage> {
    const { rest } = this
    if (rest.length > 0) this.rest = []
    return rest
  }

  /** Takes all messages that may still need an answer when the node stops. */
  takeUnanswered(): ReadonlyArray<NodeMessage> {
    const messages = [...this.batch, ...this.rest]
    this.batch = []
    this.rest = []
    return messages
  }

  /** Runs one turn: the role handles messages until it changes or the turn is long enough. */
  run(role: RoleBehaviour, messages: ReadonlyArray<NodeMessage>): void {
    const { clock, log } = this.parts
    let batch = messages
    if (batch.length > messagesPerTurn) {
      this.rest = batch.slice(messagesPerTurn)
      batch = batch.slice(0, messagesPerTurn)
    }
    this.now = clock()
    this.batch = batch
    const most = log.last + appendedPerTurn
    for (let i = 0; i < batch.length; i++) {
      role.step(batch[i]!)
      if (this.next === null && log.last < most) continue
      this.rest = [...batch.slice(this.redelivers ? i : i + 1), ...this.rest]
      this.redelivers = false
      break
    }
    role.endTurn()
    this.batch = []
  }
}

/** A call in progress, and its attempts. All times are monotonic milliseconds. */
import {
  type Backlog,
  DeadlineExceeded,
  type IdempotencyKey,
  OutcomeUnknown,
  type ServiceError,
  type Turn
} from "@distkv/core/internal/contract"
import type { Attempt, Failure } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Job, Kind, Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"

export interface AttemptEvents<L extends Probed> {
  succeeded(attempt: NodeAttempt<L>, result: unknown): void
  failed(attempt: NodeAttempt<L>, failure: Failure): void
}

/** A session of this client, as its writes see it. */
export interface NumberSource {
  /** The highest number whose write was followed by a write to the same keys that has no number of this session. */
  followedFromOutside: number
  settle(sequence: number): void
}

export class NodeAttempt<L extends Probed> implements Attempt {
  readonly call: Pending<L>
  readonly node: KnownNode<L>
  readonly startedAt: number
  readonly timeoutMs: number
  readonly idempotencyKey: IdempotencyKey | undefined
  readonly session: NumberSource | null
  readonly traceparent: undefined = undefined
  /** True if later writes on the same link cannot overtake it. */
  readonly keepsOrder: boolean
  /** The generation of the credentials at its start. */
  generation = 0
  isSent = false
  abandon: (() => void) | null = null
  isOver = false
  /** The node's error, or the loss of the connection. */
  failure: Failure | null = null
  readonly #events: AttemptEvents<L>

  constructor(call: Pending<L>, node: KnownNode<L>, now: number, events: AttemptEvents<L>) {
    this.call = call
    this.node = node
    this.startedAt = now
    this.keepsOrder = node.link.keepsOrder
    this.timeoutMs = Math.max(1, Math.floor(call.deadline - now))
    this.idempotencyKey = call.key
    this.session = call.session
    this.#events = events
  }

  /** The node has ended the attempt. */
  end(): void {
    const { attempts } = this.call
    this.isOver = true
    this.node.attempts--
    if (attempts.length === 1) attempts.pop()
    else attempts.splice(attempts.indexOf(this), 1)
  }

  /** The answer is no longer wanted. The attempt must have been taken from its call. */
  giveUp(): void {
    this.isOver = true
    this.node.attempts--
    this.abandon?.()
    if (this.isSent) this.call.noteLoss(`${this.node.link.url} did not answer`)
  }

  succeed(result: unknown): void {
    if (!this.isOver) this.#events.succeeded(this, result)
  }

  fail(error: ServiceError): void {
    if (!this.isOver) this.#events.failed(this, error)
  }

  lose(detail: string): void {
    if (!this.isOver) this.#events.failed(this, new Unreachable({ message: detail }))
  }
}

export class Pending<L extends Probed> {
  readonly job: Job<L>
  readonly deadline: number
  /** The job's, or `keyed` once the write has a number. */
  kind: Kind
  key: IdempotencyKey | undefined
  /** The session that has given the key; null for the caller's own key. */
  session: NumberSource | null = null
  /** True if the client has moved to another cluster since the write got its key. */
  hasFormerKey = false
  /** The queue in which the call counts, and its number there. */
  backlog: Backlog | null = null
  backlogNumber = 0
  /** The same for the window of calls under way. The number is 0 while the call waits for room. */
  window: { leave(call: Pending<L>): void } | null = null
  windowNumber = 0
  /** True if the write is to get its key from a session. */
  readonly isNumbered: boolean
  /** True once a node has given the final answer. */
  wasServed = false
  /** True while the write waits for a number. */
  isHeld = false
  /** The place of a write among those to the same keys. */
  turn: Turn<Pending<L>> | null = null
  /** True once it has had to wait for one of them, or for room in a session. */
  hasQueued = false
  /** Its last attempt behind which a later write to its keys was sent. */
  followed: NodeAttempt<L> | null = null
  /** The generation of the credentials at its start, or when it began anew with others. */
  generation = 0
  isOver = false
  /** The open attempts, oldest first. */
  attempts: Array<NodeAttempt<L>> = []
  /** The nodes that have failed in this round, and those that have refused the call for good. */
  failed: Array<KnownNode<L>> | null = null
  refused: Array<KnownNode<L>> | null = null
  rounds = 0
  renumberings = 0
  /** The call needs no attention before this time. */
  dueAt = 0
  pausedUntil = 0
  /** The most telling failure so far. */
  failure: Failure | null = null
  /** Set once an attempt may have taken effect. */
  doubt: Failure | null = null

  constructor(job: Job<L>, key: IdempotencyKey | "numbered" | undefined, now: number) {
    this.job = job
    this.deadline = now + job.timeoutMs
    this.kind = job.kind
    this.isNumbered = key === "numbered"
    this.key = key === "numbered" ? undefined : key
  }

  get awaitsWindow(): boolean {
    return this.windowNumber === 0 && this.window !== null
  }

  get isWrite(): boolean {
    return this.kind === "write" || this.kind === "keyed"
  }

  /** A node that is down must not hide what another has said. */
  note(failure: Failure): void {
    if (this.failure === null || failure._tag !== "Unreachable" || this.failure._tag === "Unreachable") {
      this.failure = failure
    }
  }

  /** Notes that an attempt was sent, and that its answer will not be known. */
  noteLoss(message: string): void {
    if (this.isWrite) this.doubt ??= new OutcomeUnknown({ message })
  }

  /** The failure to report. It says "not applied" only if no attempt can have taken effect. */
  conclude(failure: Failure | null): Failure {
    const { doubt, key } = this
    // The session has recorded these answers, so every other attempt gets them too.
    const isRecorded = key !== undefined &&
      (recorded.has(failure?._tag) || (failure?._tag === "InvalidRequest" && failure.duplicate !== undefined))
    if (doubt === null || isRecorded) {
      return failure ?? new DeadlineExceeded({ message: "the deadline passed before the call could be sent" })
    }
    if (key === undefined) return doubt
    if (failure?._tag === "SessionExpired" && this.session === null) return failure
    return new OutcomeUnknown({ message: doubt.message, session: key.session, sequence: `${key.sequence}` })
  }
}

const recorded: ReadonlySet<string | undefined> = new Set(["CompareFailed", "LeaseNotFound", "LeaseExists"])

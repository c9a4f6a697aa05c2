/**
 * Numbers a client's writes in sessions, so that they can be repeated at another node and still take effect once.
 *
 * A session remembers its last 1,024 numbers. If a write stays open while that many follow, another is opened.
 *
 * Invariant: a number is given once, and only while every open write of its session stays within that window.
 */
import { DeadlineExceeded } from "@distkv/core/internal/contract"
import type { Attempt, Failure } from "../calls/Link.ts"
import type { Job, Probed } from "./Job.ts"
import type { NumberSource, Pending } from "./Pending.ts"
import { isTransient } from "./Verdicts.ts"

const windowSize = 1024
/** Beyond this, writes wait for room. A cluster keeps 4,096 sessions. */
const maxSessions = 16
/** If the cluster refuses a session, writes go without a number for this long. */
const refusedMs = 1000

/** Sends the call `openSession`. */
export type OpenSession<L> = (link: L, attempt: Attempt) => void

/** The members of the chooser that sessions use. */
export interface SessionHost<L extends Probed> {
  now(): number
  start(job: Job<L>): void
  /** The write has its number, or goes without one. */
  release(call: Pending<L>): void
  fail(call: Pending<L>, failure: Failure): void
}

class Session implements NumberSource {
  readonly id: string
  followedFromOutside = 0
  readonly #onRoom: () => void
  readonly #isOpen = new Uint8Array(windowSize)
  #lowest = 1
  #next = 1

  constructor(id: string, onRoom: () => void) {
    this.id = id
    this.#onRoom = onRoom
  }

  get hasRoom(): boolean {
    return this.#next - this.#lowest < windowSize
  }

  assign(): number {
    this.#isOpen[this.#next % windowSize] = 1
    return this.#next++
  }

  settle(sequence: number): void {
    const wasFull = !this.hasRoom
    this.#isOpen[sequence % windowSize] = 0
    while (this.#lowest < this.#next && this.#isOpen[this.#lowest % windowSize] === 0) this.#lowest++
    if (wasFull && this.hasRoom) this.#onRoom()
  }
}

export class Sessions<L extends Probed> {
  readonly #open: OpenSession<L>
  readonly #host: SessionHost<L>
  #sessions: Array<Session> = []
  /** The writes that wait for a number, oldest first. */
  readonly #held = new Set<Pending<L>>()
  #isOpening = false
  #isReleasing = false
  #refusedUntil = -Infinity

  constructor(open: OpenSession<L>, host: SessionHost<L>) {
    this.#open = open
    this.#host = host
  }

  /** True if writes wait for room in a session, rather than for the first session. */
  get isFull(): boolean {
    return this.#sessions.length > 0 && !this.#sessions.some(({ hasRoom }) => hasRoom)
  }

  /** Releases the write once it has a number. */
  number(call: Pending<L>): void {
    call.session = null
    call.key = undefined
    call.hasFormerKey = false
    call.kind = "write"
    if (this.#held.size === 0 && this.#assign(call)) return this.#host.release(call)
    call.isHeld = true
    call.hasQueued ||= this.isFull
    call.dueAt = call.deadline
    this.#held.add(call)
    this.#releaseHeld()
  }

  forget(call: Pending<L>): void {
    this.#held.delete(call)
  }

  /** The cluster no longer knows the session of this write. */
  discard(call: Pending<L>): void {
    this.#sessions = this.#sessions.filter((session) => session !== call.session)
  }

  /** In another cluster, the same ids name the sessions of other clients. */
  discardAll(): void {
    this.#sessions = []
  }

  /** Returns false if the write must wait. */
  #assign(call: Pending<L>): boolean {
    for (const session of this.#sessions) {
      if (!session.hasRoom) continue
      call.session = session
      call.key = { session: session.id, sequence: session.assign() }
      call.kind = "keyed"
      return true
    }
    return this.#host.now() < this.#refusedUntil
  }

  readonly #releaseHeld = (): void => {
    if (this.#isReleasing) return
    this.#isReleasing = true
    for (const call of this.#held) {
      if (!this.#assign(call)) break
      this.#held.delete(call)
      call.isHeld = false
      this.#host.release(call)
    }
    this.#isReleasing = false
    if (!this.#isOpening && this.#sessions.length < maxSessions) this.#openAnother()
  }

  /** The attempt has the deadline of the oldest write, whose error can then name the cause. */
  #openAnother(): void {
    const now = this.#host.now()
    const oldest = [...this.#held].find(({ deadline }) => deadline > now)
    if (oldest === undefined) return
    this.#isOpening = true
    this.#host.start({
      // An unused session only takes up a place, so opening one can be repeated.
      kind: "read",
      needsLeader: true,
      asksAll: false,
      timeoutMs: Math.ceil(oldest.deadline - now),
      send: (link, attempt) => this.#open(link, oldest.job.trace?.("openSession", link, attempt) ?? attempt),
      done: (failure, result) => {
        if (failure !== null) this.#noteFailure(failure, oldest.deadline)
        else this.#sessions.push(new Session((result as { readonly session: string }).session, this.#releaseHeld))
        this.#isOpening = false
        this.#releaseHeld()
      }
    })
  }

  #noteFailure(failure: Failure, deadline: number): void {
    const now = this.#host.now()
    // The write gets its own answer then: it may be allowed, like a delete on a full disk.
    if (!isTransient(failure)) {
      this.#refusedUntil = now + refusedMs
      return
    }
    const unsent = failure._tag === "OutcomeUnknown"
      ? new DeadlineExceeded({ message: "the cluster committed nothing within the deadline; nothing was written" })
      : failure
    const isEarly = now < deadline - 1
    for (const call of [...this.#held]) if (isEarly || call.deadline <= now + 1) this.#host.fail(call, unsent)
  }
}

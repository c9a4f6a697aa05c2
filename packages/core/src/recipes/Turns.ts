/**
 * Lets the processes that modify one key take turns. Without this, a guarded write always loses to a busy process that
 * is nearer to the leader. A process that has tried for too long takes a ticket, and the others hold back until it has
 * written.
 *
 * Turns only decide when a process writes. The write's guard alone keeps it atomic, so a ticket that cannot be read,
 * written or deleted fails no call: the process then competes without turns, and the ticket expires.
 */
import { Effect, Exit, Fiber } from "effect"
import type { DistKv } from "../DistKv.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import {
  checkEveryMs,
  drawTicketKey,
  limitTurn,
  type Line,
  linePrefix,
  noLine,
  type Ticket,
  type Tickets
} from "./Tickets.ts"

/** A process takes a ticket if its calls would take longer than this, in milliseconds. Until then, it just retries. */
const ticketAfterMs = 100
/** The assumed duration of a write before the first one, in milliseconds. */
const unknownWriteMs = 250
/** The number of deleted tickets that are remembered, since reads may still show them. */
const maxDeleted = 32

interface OwnTicket {
  readonly key: string
  readonly writing: Fiber.Fiber<unknown, { readonly applied: string | null }>
  /** Null until the ticket is known to be stored. */
  revision: number | null
  /** True once the other processes have had time to see the ticket. */
  isKnown: boolean
}

export interface TurnsParts {
  readonly calls: Pick<DistKv["Service"], "set" | "delete">
  readonly tickets: Tickets
  readonly key: string
  /** Milliseconds, monotonic, like all times here. */
  readonly now: () => number
}

export class Turns {
  private readonly parts: TurnsParts
  private readonly prefix: string
  private line: Line = noLine
  private own: OwnTicket | null = null
  private deleted: ReadonlyArray<string> = []
  private checking: Fiber.Fiber<void> | null = null
  private checkedAt = -Infinity
  private checkMs = 0
  /** The start and the first deadline of the calls that are being served. */
  private since = 0
  private until = 0
  /** True between the end of a wait and the next write. */
  private hasWaited = false
  /** True after a first turn. If that one failed, the next ticket is kept until the write has succeeded. */
  private hasHadTurn = false

  constructor(parts: TurnsParts) {
    this.parts = parts
    this.prefix = linePrefix(parts.key)
  }

  /** After a wait, a read of the key needs this revision, to include the write of the previous turn. */
  get revision(): number | undefined {
    return this.hasWaited ? this.line.revision : undefined
  }

  /** True if this process or another one is in line. */
  get isActive(): boolean {
    return this.own !== null || this.ahead().length > 0
  }

  /** Sets the first deadline of the calls that are being served. A new one starts their time anew. */
  serveUntil(until: number): void {
    if (until !== this.until) this.since = this.parts.now()
    this.until = until
  }

  /** Ends the turn or the wait for it: the calls were written, or need no write. */
  end(): Effect.Effect<void> {
    this.hasWaited = this.hasHadTurn = false
    return this.leave()
  }

  noteWrite(ms: number): void {
    this.parts.tickets.writeMs = ms
  }

  /** Checks for tickets while the key is read. That delays the read by at most its own duration, or 5 ms. */
  checkDuring(read: Effect.Effect<void>): Effect.Effect<void> {
    if (!this.isCheckDue()) return read
    const began = this.parts.now()
    return this.startCheck().pipe(
      Effect.andThen(read),
      Effect.flatMap(() => this.awaitCheck(Math.max(5, this.parts.now() - began)))
    )
  }

  /** Makes the write, or else waits for its turn and then calls `retry`, since the entry will have changed. */
  writeOrWait(write: Effect.Effect<void>, retry: () => void): Effect.Effect<void> {
    const decide = Effect.suspend(() => {
      const waitMs = this.waitMs()
      if (waitMs > 0) return Effect.map(this.wait(waitMs), retry)
      const hasTurn = this.hasWaited && this.own?.isKnown === true
      this.hasWaited = false
      // Deleting the ticket together with the write saves the next process a commit.
      if (!hasTurn || this.hasHadTurn) return write
      this.hasHadTurn = true
      return Effect.andThen(this.leave(), write)
    })
    if (!this.isCheckDue()) return decide
    // A slow check runs beside the write, and counts for the next one.
    const affordable = (this.parts.tickets.writeMs ?? 0) / 8
    return this.startCheck().pipe(
      Effect.andThen(this.checkMs < affordable ? this.awaitCheck(affordable) : Effect.void),
      Effect.andThen(decide)
    )
  }

  /** Takes a ticket if another write would end too late. It is written in the background. */
  enterIfLate(): Effect.Effect<void> {
    const { calls, now, tickets } = this.parts
    if (this.own !== null || now() - this.since + (tickets.writeMs ?? 0) < ticketAfterMs) return Effect.void
    return Effect.gen({ self: this }, function*() {
      const key = yield* drawTicketKey(this.prefix)
      const timeout = this.timeout()
      const value = String(Math.ceil(tickets.writeMs ?? unknownWriteMs))
      const set = calls.set(key, value, { ttl: Math.ceil(timeout), timeout })
      const writing = yield* Effect.forkDetach(set, { startImmediately: true })
      const own: OwnTicket = this.own = { key, writing, revision: null, isKnown: false }
      writing.addObserver((exit) => void (own.revision = Exit.isSuccess(exit) ? exit.value.revision : null))
    })
  }

  /** Deletes this process's ticket in the background, if it has one. */
  private leave(): Effect.Effect<void> {
    const { own } = this
    if (own === null) return Effect.void
    this.own = null
    const mayExist = Effect.match(Fiber.join(own.writing), {
      onSuccess: () => true,
      onFailure: ({ applied }) => applied === "unknown"
    })
    return this.remove(own.key, mayExist)
  }

  private remove(key: string, mayExist: Effect.Effect<boolean> = Effect.succeed(true)): Effect.Effect<void> {
    this.deleted = [key, ...this.deleted.slice(0, maxDeleted)]
    const deletion = Effect.suspend(() => this.parts.calls.delete(key))
    return Effect.asVoid(Effect.forkDetach(Effect.ignore(Effect.when(deletion, mayExist))))
  }

  private timeout(): number {
    return Math.min(maxCallMs, Math.max(1, this.until - this.parts.now()))
  }

  private ahead(): ReadonlyArray<Ticket> {
    const { tickets } = this.line
    if (tickets.length === 0) return tickets
    const place = tickets.findIndex(({ key }) => key === this.own?.key)
    return (place < 0 ? tickets : tickets.slice(0, place)).filter(({ key }) => !this.deleted.includes(key))
  }

  private isCheckDue(): boolean {
    const now = this.parts.now()
    return this.checking === null && now >= this.checkedAt + checkEveryMs && !this.hasWaited && this.waitMs() <= 0 &&
      this.parts.tickets.isCheckDue(now)
  }

  private startCheck(): Effect.Effect<void> {
    const { now, tickets } = this.parts
    const began = this.checkedAt = now()
    const check = Effect.map(tickets.check(this.prefix, began, this.timeout()), (line) => {
      this.checkMs = now() - began
      if (line.revision >= this.line.revision) this.line = line
    })
    return Effect.map(Effect.forkChild(Effect.ignore(check), { startImmediately: true }), (fiber) => {
      this.checking = fiber
      fiber.addObserver(() => void (this.checking = null))
    })
  }

  private awaitCheck(ms: number): Effect.Effect<void> {
    return Effect.suspend(() =>
      this.checking === null ? Effect.void : Effect.asVoid(Effect.timeoutOption(Fiber.await(this.checking), ms))
    )
  }

  /** The longest time to wait before the next write. The end of the calls' time is left for writing out of turn. */
  private waitMs(): number {
    if (this.hasWaited || (this.own?.revision == null && this.ahead().length === 0)) return 0
    const reserve = Math.max((this.until - this.since) / 4, 2 * (this.parts.tickets.writeMs ?? 0))
    return this.until - reserve - this.parts.now()
  }

  private wait(ms: number): Effect.Effect<void> {
    const ended = Effect.catch(this.awaitTurn(), () => Effect.sync(() => void (this.line = noLine)))
    return Effect.map(Effect.timeoutOption(ended, ms), () => void (this.hasWaited = true))
  }

  private awaitTurn(): Effect.Effect<void, unknown> {
    const { now, tickets } = this.parts
    return Effect.gen({ self: this }, function*() {
      let first = { key: "", since: 0 }
      while (true) {
        const { own } = this
        const readAt = now()
        const stored = own?.revision ?? null
        this.line = yield* tickets.read(this.prefix, {
          // An idle follower learns of a commit with the next heartbeat. Near the leader, asking is faster.
          consistency: (tickets.writeMs ?? unknownWriteMs) < ticketAfterMs / 2 ? "linearizable" : "stale",
          minRevision: Math.max(stored ?? 0, this.line.revision),
          timeout: this.timeout()
        })
        const isListed = this.line.tickets.some(({ key }) => key === own?.key)
        if (stored !== null && !isListed) this.own = null
        const [head] = this.ahead()
        if (head !== undefined) {
          if (own !== null && isListed) own.isKnown = true
          yield* Effect.uninterruptible(this.enterIfLate())
          if (head.key !== first.key) first = { key: head.key, since: now() }
          if (now() - first.since > limitTurn(head.writeMs)) yield* this.remove(head.key)
          else yield* Effect.sleep(Math.min(50, Math.max(1, head.writeMs / 16)))
        } else if (own === null || this.own === null || own.isKnown) return
        else if (!isListed) yield* Fiber.join(own.writing)
        else {
          // The line was empty before this ticket, so another process's write may still be under way.
          const left = (tickets.writeMs ?? 0) * 3 / 4 - (now() - readAt)
          own.isKnown = true
          if (left <= 0) return
          yield* Effect.sleep(left)
        }
      }
    })
  }
}

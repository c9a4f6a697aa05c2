/** An admitted caller on one channel, from the node's first report until one side ends it. */
import { callWindowBytes, type Channel } from "@distkv/client/internal"
import { type ServiceError, Shutdown } from "@distkv/core"
import { Effect } from "effect"
import { Ticket } from "../access/admission/Ticket.ts"
import type { Caller } from "../access/Caller.ts"
import { type Goodbye, type Report, writeReport } from "./Greeting.ts"
import { Inbox } from "./Inbox.ts"
import { Replies } from "./Replies.ts"
import { ServedCalls } from "./ServedCalls.ts"
import type { Serving } from "./Serving.ts"

export interface SessionOwner {
  findReport(): Report
  /** The session is over. A goodbye promises the client that no unanswered call had any effect. */
  end(goodbye: Goodbye | null): void
}

/** The interval of Reached frames, in milliseconds. */
const reachedMs = 1000

export class Session {
  readonly #serving: Serving
  readonly #owner: SessionOwner
  readonly #ticket: Ticket
  readonly #replies: Replies
  readonly #calls: ServedCalls
  readonly #inbox: Inbox
  #isRevoked = false
  #isClosed = false
  /** Times in milliseconds, counted in ticks, so that a pause of this process is not blamed on the client. */
  #silentMs = 0
  #idleMs = 0
  #stalledMs = 0
  #uploadMs = 0
  #sinceReachedMs = 0

  constructor(serving: Serving, channel: Channel, caller: Caller, owner: SessionOwner) {
    const { limits } = serving
    const ticket = this.#ticket = new Ticket(caller.account)
    this.#serving = serving
    this.#owner = owner
    const replies = this.#replies = new Replies(channel, ticket, limits.maxCurrentBytes, {
      // A frame may be half written, or the node in the middle of its turn.
      overflow: () => {
        replies.sender.close()
        queueMicrotask(() => this.#end(null))
      },
      emptied: () => this.#endIfDone()
    })
    const calls = this.#calls = new ServedCalls(serving, caller, ticket, replies)
    this.#inbox = new Inbox({ ticket, calls, replies, limits }, {
      ping: () => this.report(owner.findReport()),
      reject: (error) => this.#reject(error),
      die: (thrown) => {
        serving.run(Effect.logError("unexpected error while reading frames", thrown))
        this.#end(null)
      }
    })
    ticket.whenRevoked((reason) => this.#revoke(reason))
    this.report(owner.findReport())
  }

  receive(message: Uint8Array): void {
    this.#silentMs = this.#idleMs = 0
    this.#inbox.add(message)
  }

  report(report: Report): void {
    writeReport(this.#replies.sender, report)
  }

  /** Refuses new calls, ends the watches, and says goodbye when the rest is done. */
  drain(): void {
    const reason = this.#calls.refusal ??= new Shutdown()
    this.#calls.streams.endWatches(reason)
    this.#replies.wake()
  }

  tick(tickMs: number): void {
    const { idleMs, silenceMs, stallMs } = this.#serving.limits
    const [calls, inbox, replies] = [this.#calls, this.#inbox, this.#replies]
    const isIdle = calls.open === 0 && inbox.isEmpty && replies.isEmpty
    this.#idleMs = isIdle ? this.#idleMs + tickMs : 0
    this.#stalledMs = replies.isBehind && !replies.hasMoved ? this.#stalledMs + tickMs : 0
    this.#uploadMs = inbox.isUploading && !inbox.hasMoved ? this.#uploadMs + tickMs : 0
    this.#silentMs += tickMs
    replies.hasMoved = inbox.hasMoved = false
    if (isIdle && this.#idleMs > Math.min(idleMs, silenceMs)) return this.#end("Idle")
    if (Math.max(this.#stalledMs, this.#uploadMs) > stallMs || (!isIdle && this.#silentMs > silenceMs)) {
      return this.#end(null)
    }
    calls.streams.tick(tickMs)
    this.#sinceReachedMs += tickMs
    // For a client that is blocked, these frames would pile up.
    if (this.#sinceReachedMs < reachedMs || replies.sender.callBytes > callWindowBytes) return
    this.#sinceReachedMs = 0
    this.#ticket.account.slices.run(() => calls.streams.sendReached())
  }

  /** Gives back all that the session holds. */
  close(): void {
    this.#isClosed = true
    this.#replies.sender.close()
    this.#inbox.close()
    this.#calls.close()
    this.#ticket.close()
  }

  /** Writes complete, because their caller must learn the outcome. */
  #revoke(reason: ServiceError): void {
    this.#isRevoked = true
    this.#calls.refusal = reason
    this.#calls.streams.endDownloads(reason)
    this.drain()
  }

  /** Unread answers would no longer count while the goodbye waits behind them. */
  #reject(error: ServiceError): void {
    this.#replies.sender.flush()
    this.#end(this.#calls.writes === 0 && this.#replies.isSmall ? error : null)
  }

  #endIfDone(): void {
    const { open, refusal, writes } = this.#calls
    if (refusal !== null && (this.#isRevoked ? writes : open) === 0) this.#end(refusal)
  }

  #end(goodbye: Goodbye | null): void {
    // Answers that were dropped may be those of writes.
    if (!this.#isClosed) this.#owner.end(this.#replies.sender.isClosed ? null : goodbye)
  }
}

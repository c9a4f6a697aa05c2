/**
 * Runs the calls of the thread of the commands in order. Between small calls it blocks on the mailbox, which is cheaper
 * than a turn of the event loop.
 *
 * Invariant: however steadily calls arrive, it returns to the event loop after `maxStayMs` and the call then running.
 * Only there does V8 run its own tasks, and does the port drop the wake-up messages that were not needed.
 */
import type { ToThread } from "./CallRunner.ts"
import type { Mailbox } from "./Mailbox.ts"
import type { ThreadMemory } from "./ThreadMemory.ts"

export interface CallLoopParts {
  readonly mailbox: Pick<Mailbox, "awaitCall" | "passedBytes" | "takeCall">
  readonly gauge: Pick<ThreadMemory, "collectIfDue" | "isCollecting">
  /** Runs a call and sends its result. Returns true if that went into the mailbox. */
  readonly answer: (call: ToThread, isFromMailbox: boolean) => boolean
  /** Milliseconds, monotonic. */
  readonly now: () => number
}

export const maxStayMs = 100

export class CallLoop {
  readonly #parts: CallLoopParts
  /** The calls that have arrived as messages. */
  readonly #calls: Array<ToThread> = []
  /** True while all calls wait for a garbage collection, or for a turn of the event loop. */
  #isPaused = false
  #takenCalls = 0

  constructor(parts: CallLoopParts) {
    this.#parts = parts
  }

  /** Takes a message of the port. Null says that a call is in the mailbox. */
  receive(call: ToThread | null): void {
    if (call !== null) this.#calls.push(call)
    if (!this.#isPaused) this.#run()
  }

  #run(): void {
    const { answer, gauge, mailbox, now } = this.#parts
    const returnAt = now() + maxStayMs
    while (true) {
      const fromMailbox = mailbox.takeCall()
      const call = fromMailbox ?? this.#calls.shift()
      if (call === undefined) return
      this.#takenCalls = this.#takenCalls + 1 | 0
      const isSmall = answer(call, fromMailbox !== undefined)
      const collection = gauge.collectIfDue(isSmall ? mailbox.passedBytes : Infinity)
      const leftMs = returnAt - now()
      if (collection !== undefined || leftMs <= 0) return this.#pause(collection)
      if (isSmall && !gauge.isCollecting) mailbox.awaitCall(this.#takenCalls, leftMs)
    }
  }

  /** Just returning would not do, because a port delivers up to a thousand messages without a turn between them. */
  #pause(until: Promise<void> = Promise.resolve()): void {
    this.#isPaused = true
    void until.then(() =>
      setImmediate(() => {
        this.#isPaused = false
        this.#run()
      })
    )
  }
}

/** The sending side of one stream. It goes on only while it has credit, and the connection has room. */
import { FrameKind, writeValue } from "@distkv/client/internal"
import type { ServiceError } from "@distkv/core"
import type { Done } from "@distkv/core/internal"
import { Effect, Exit } from "effect"
import type { Caller } from "../access/Caller.ts"
import type { Replies } from "./Replies.ts"

export interface Source {
  /** An endless stream can be resumed, so it is refused first when the caller's share is used up. */
  readonly isEndless: boolean
  /** The stream waits for its consumer, which may take long. */
  pause?(): void
  /** The stream has ended. */
  stop(): void
}

export class SentStream {
  readonly id: number
  /** The ticks for which it has had no credit. */
  pausedTicks = 0
  readonly #caller: Caller
  readonly #replies: Replies
  readonly #source: Source
  readonly #done: Done<unknown, ServiceError>
  #credit: number
  /** Called when the next elements may be sent. */
  #next: (() => void) | null = null
  #isPaused = false
  #isOver = false

  constructor(
    id: number,
    credit: number,
    { caller, replies }: { readonly caller: Caller; readonly replies: Replies },
    source: Source,
    done: Done<unknown, ServiceError>
  ) {
    this.id = id
    this.#credit = credit
    this.#caller = caller
    this.#replies = replies
    this.#source = source
    this.#done = done
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Tells the client that the stream is accepted. */
  open(revision: number, clusterId: string | null | undefined): void {
    if (this.#isOver) return
    const out = this.#replies.sender.begin(FrameKind.Opened, this.id)
    out.f64(revision)
    out.text(clusterId ?? "")
    this.#replies.sender.end()
  }

  /** Calls `next` when more may be sent, unless the stream ends first. */
  send(elements: ReadonlyArray<unknown>, next: () => void): void {
    if (this.#isOver) return
    const ended = this.#caller.ended()
    if (ended !== null) return this.end(Exit.fail(ended))
    const { sender } = this.#replies
    writeValue(sender.begin(FrameKind.Items, this.id), elements)
    this.#credit -= sender.frameBytes
    const full = this.#replies.refuseOpenFrame(!this.#source.isEndless)
    if (full !== null) return this.end(Exit.fail(full))
    this.#next = next
    if (!sender.endBulk(this)) this.onSent()
  }

  /** The same in a fiber, which the source interrupts when the stream ends. */
  sendAndWait(elements: ReadonlyArray<unknown>): Effect.Effect<void> {
    return Effect.callback((resume) => this.send(elements, () => resume(Effect.void)))
  }

  onSent(): void {
    if (this.#isOver) return
    if (this.#replies.sender.isCongested) this.#replies.awaitRoom(this.#goOn)
    else this.#goOn()
  }

  grant(bytes: number): void {
    this.#credit += bytes
    if (!this.#isPaused || this.#credit <= 0) return
    this.#isPaused = false
    this.pausedTicks = 0
    this.onSent()
  }

  /** Only the first call counts. */
  end(exit: Exit.Exit<unknown, ServiceError>): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#next = null
    this.#replies.withdraw(this.#goOn)
    this.#replies.sender.drop(this.id)
    this.#source.stop()
    this.#done(exit)
  }

  readonly #goOn = (): void => {
    const next = this.#next
    if (next === null) return
    if (this.#credit > 0) {
      this.#next = null
      return next()
    }
    this.#isPaused = true
    this.#source.pause?.()
  }
}

/** The responses of one stream, which all its watches share: their order, and the wait for a slow client. */
import { StreamProgress } from "@distkv/core/internal"
import { Cause, type Effect, Exit } from "effect"
import type { Call } from "../calls/Method.ts"
import type { Failure } from "../calls/Status.ts"
import { encode } from "../wire/Encode.ts"
import { frame, prefixBytes, writePrefix } from "../wire/Framing.ts"
import type { Sent } from "../wire/MessageTypes.ts"

/** The id in a response that belongs to no watch, or to all. */
export const noWatch = -1

export class Responder {
  readonly call: Call<"WatchResponse">
  readonly progress: StreamProgress
  /** The client is behind. */
  #isCongested = false
  /** The responses that wait while another is sent in pieces; null at other times. */
  #deferred: Array<Uint8Array> | null = null
  #waiting = new Set<() => void>()
  /** Interrupts the fibers for which requests wait. */
  readonly #running = new Set<() => void>()

  constructor(call: Call<"WatchResponse">) {
    this.call = call
    this.progress = new StreamProgress(
      call.run,
      (revision) => this.send({ header: call.node.header(revision), watch_id: noWatch })
    )
  }

  /** True while a response is sent in pieces. */
  get isReserved(): boolean {
    return this.#deferred !== null
  }

  get hasRoom(): boolean {
    return !this.#isCongested && this.#deferred === null
  }

  send(response: Sent<"WatchResponse">): void {
    this.#sendFramed(frame("WatchResponse", response))
  }

  /** Sends a response with encoded events. */
  sendEvents(head: Sent<"WatchResponse">, events: ReadonlyArray<Uint8Array>): void {
    const bytes = Buffer.concat([encode("WatchResponse", head, prefixBytes), ...events])
    this.#sendFramed(writePrefix(bytes, bytes.length - prefixBytes))
  }

  /** Calls `next` as soon as there is room for more. */
  awaitRoom(next: () => void): void {
    if (this.hasRoom) next()
    else this.#waiting.add(next)
  }

  /** Cancels `awaitRoom`. */
  withdraw(next: () => void): void {
    this.#waiting.delete(next)
  }

  /** Gives the stream to `sending` alone, and calls `next` after it. The stream must not be reserved. */
  reserve(sending: Effect.Effect<void, Failure>, next: () => void): void {
    const deferred = this.#deferred = []
    this.runPaused(sending, (exit) => {
      if (Exit.isFailure(exit)) return this.call.failCause(exit.cause)
      this.#deferred = null
      // `sending` may have replaced the listener.
      this.#isCongested = false
      this.#awaitDrain()
      for (const bytes of deferred) this.#sendFramed(bytes)
      next()
    })
  }

  /** Runs an effect, and reads no request until `done` has its result. The end of the call interrupts it. */
  runPaused<A, E>(effect: Effect.Effect<A, E>, done: (exit: Exit.Exit<A, E>) => void): void {
    const { call } = this
    const fiber = call.run(effect)
    const early = fiber.pollUnsafe()
    if (early !== undefined) return done(early)
    const interrupt = (): void => fiber.interruptUnsafe()
    if (call.isOver) return interrupt()
    this.#running.add(interrupt)
    call.pause()
    fiber.addObserver((exit) => {
      this.#running.delete(interrupt)
      this.guard(() => done(exit))
      if (this.#running.size === 0) call.resume()
    })
  }

  /** Runs work for the node, whose turn must go on if it throws. */
  guard(work: () => void): void {
    try {
      work()
    } catch (defect) {
      this.call.failCause(Cause.die(defect))
    }
  }

  /** The call has ended. */
  close(): void {
    this.progress.clear()
    // The call may end inside one of the fibers.
    for (const interrupt of this.#running) queueMicrotask(interrupt)
  }

  #sendFramed(bytes: Uint8Array): void {
    if (this.#deferred !== null) this.#deferred.push(bytes)
    else if (!this.call.sendFramed(bytes)) this.#awaitDrain()
  }

  #awaitDrain(): void {
    if (this.#isCongested) return
    this.#isCongested = true
    this.call.whenDrained(this.#onDrained)
  }

  readonly #onDrained = (): void => {
    const waiting = this.#waiting
    this.#isCongested = false
    this.#waiting = new Set()
    for (const next of waiting) this.awaitRoom(next)
  }
}

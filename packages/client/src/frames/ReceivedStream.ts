/** A stream as a client receives it. It returns credit as its consumer takes elements. */
import type { Revision, WatchMessage } from "@distkv/core/internal/contract"
import { type Array as Arr, Cause, Effect, Stream } from "effect"
import type { Failure } from "../calls/Link.ts"
import type { StreamRequest } from "./CallFrames.ts"
import { firstCredit, MalformedFrame } from "./Frames.ts"

export interface Opening {
  readonly revision: Revision
  readonly clusterId: string | undefined
}

export class ReceivedStream {
  readonly request: StreamRequest
  readonly #grant: (bytes: number) => void
  #opening: Opening | null = null
  #elements: Array<unknown> = []
  /** The bytes that have arrived since the last credit. */
  #bytes = 0
  #ending: Failure | "complete" | null = null
  #wake: (() => void) | null = null
  /** For a watch that has started: the revision up to which its messages show that it has come. */
  #shown: number | null = null
  #reached = 0

  constructor(request: StreamRequest, grant: (bytes: number) => void) {
    this.request = request
    this.#grant = grant
  }

  get mayEnd(): boolean {
    return this.#opening !== null && this.request.name !== "watch"
  }

  /** Waits until the node has accepted the stream. */
  opened(): Effect.Effect<Opening, Failure> {
    return this.#await(() => {
      if (this.#opening !== null) return Effect.succeed(this.#opening)
      return this.#ending === null ? null : Effect.fail(this.#ending as Failure)
    })
  }

  elements<A>(): Stream.Stream<A, Failure> {
    const pull = this.#await((): Effect.Effect<Arr.NonEmptyArray<A>, Failure | Cause.Done> | null => {
      const ending = this.#ending
      if (this.#elements.length > 0) return Effect.sync(() => this.#take() as Arr.NonEmptyArray<A>)
      return ending === null ? null : ending === "complete" ? Cause.done() : Effect.fail(ending)
    })
    return Stream.fromPull(Effect.succeed(pull))
  }

  open(opening: Opening): void {
    this.#opening = opening
    this.#notify()
  }

  add(elements: unknown, bytes: number): void {
    if (!Array.isArray(elements) || this.#opening === null) throw new MalformedFrame("a stream has invalid elements")
    for (const element of elements) {
      if (this.request.name === "watch") this.#note(element as WatchMessage | null, this.request.options?.sinceRevision)
      this.#elements.push(element)
    }
    this.#bytes += bytes
    this.#notify()
  }

  /** The node has delivered everything up to this revision. */
  reach(revision: number): void {
    if (this.#shown !== null) this.#reached = revision
  }

  complete(): void {
    this.#ending = "complete"
    this.#notify()
  }

  fail(failure: Failure): void {
    if (this.#shown !== null && this.#reached > this.#shown) {
      this.#elements.push({ _tag: "Progress", revision: this.#reached })
    }
    this.#ending = failure
    this.#notify()
  }

  #note(message: WatchMessage | null, since: number | undefined): void {
    if (typeof message?.revision !== "number") throw new MalformedFrame("a watch has an invalid message")
    if (message._tag === "Started") this.#shown = since === undefined ? message.revision : since - 1
    else if (this.#shown !== null) this.#shown = Math.max(this.#shown, message.revision)
  }

  #take(): Array<unknown> {
    const elements = this.#elements
    this.#elements = []
    if (this.#ending === null && this.#bytes >= firstCredit[this.request.name] / 4) {
      this.#grant(this.#bytes)
      this.#bytes = 0
    }
    return elements
  }

  /** Waits until `look` returns an effect, and runs that. */
  #await<A, E>(look: () => Effect.Effect<A, E> | null): Effect.Effect<A, E> {
    return Effect.callback((resume) => {
      const check = (): void => {
        const found = look()
        if (found === null) this.#wake = check
        else resume(found)
      }
      check()
    })
  }

  #notify(): void {
    const wake = this.#wake
    this.#wake = null
    wake?.()
  }
}

/**
 * `DistKv` over one link that cannot hang, such as that to a node in another thread. The node enforces the deadlines,
 * and nothing is repeated.
 */
import {
  type DistKv,
  type IdempotencyKey,
  OutcomeUnknown,
  Shutdown,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Clock, Effect, Stream } from "effect"
import type { Call, CallResult } from "../calls/Call.ts"
import { findKind, readKey } from "../calls/Kinds.ts"
import type { Attempt, Failure, Link } from "../calls/Link.ts"
import { OwnRefusals } from "../choice/OwnRefusals.ts"
import { traceHeaders } from "../Tracing.ts"
import type { Remote } from "./Remote.ts"
import { makeService } from "./Service.ts"

const toShutdown = (failure: Failure): Failure =>
  failure._tag === "Unreachable" ? new Shutdown({ detail: failure.message }) : failure

class OnlyAttempt<A, E> implements Attempt {
  readonly timeoutMs: number
  readonly idempotencyKey: IdempotencyKey | undefined
  readonly traceparent: string | undefined = traceHeaders()["traceparent"]
  isSent = false
  abandon: (() => void) | null = null
  readonly #call: Call
  readonly #toError: (failure: Failure) => E
  readonly #resume: (result: Effect.Effect<A, E>) => void

  constructor(
    call: Call,
    timeoutMs: number,
    toError: (failure: Failure) => E,
    resume: (result: Effect.Effect<A, E>) => void
  ) {
    this.timeoutMs = Math.ceil(timeoutMs)
    this.idempotencyKey = readKey(call)
    this.#call = call
    this.#toError = toError
    this.#resume = resume
  }

  succeed(result: unknown): void {
    this.#resume(Effect.succeed(result as A))
  }

  fail(failure: Failure): void {
    this.#resume(Effect.fail(this.#toError(failure)))
  }

  lose(detail: string): void {
    const mayBeApplied = this.isSent && findKind(this.#call) !== "read"
    this.fail(mayBeApplied ? new OutcomeUnknown({ message: detail }) : new Shutdown({ detail }))
  }
}

/** A link reports progress before it fails, even if nobody has asked for it. */
const watchOnce = (link: Link, range: WatchRange, options: WatchOptions): Stream.Stream<WatchMessage, Failure> =>
  Stream.unwrap(
    Effect.map(link.watch(range, options), ({ messages }) =>
      options.progress === undefined
        ? Stream.filter(messages, ({ _tag }) => _tag !== "Progress")
        : messages)
  )

const remoteOverLink = (link: Link): Remote => ({
  ownRefusals: new OwnRefusals(),
  call: (call, timeoutMs, toError) =>
    Effect.callback<CallResult<typeof call.name>, ReturnType<typeof toError>>((resume) => {
      const attempt = new OnlyAttempt(call, timeoutMs, toError, resume)
      link.send(call, attempt)
      return Effect.sync(() => attempt.abandon?.())
    }),
  watch: (range, options) => Stream.mapError(watchOnce(link, range, options), toShutdown),
  entries: (options) =>
    Stream.mapError(Stream.unwrap(Effect.map(link.entries(options), ({ entries }) => entries)), toShutdown),
  snapshot: (timeoutMs) => Stream.mapError(Stream.unwrap(link.snapshot(timeoutMs)), toShutdown)
})

/** The caller closes the link, and then completes `stopped`. */
export const serviceOverLink = (
  link: Link,
  stopped: DistKv["Service"]["stopped"]
): Effect.Effect<DistKv["Service"]> =>
  Clock.clockWith((clock) => Effect.succeed(makeService(remoteOverLink(link), clock, stopped)))

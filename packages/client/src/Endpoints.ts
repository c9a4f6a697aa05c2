/**
 * Asks the endpoints in turn, within one deadline.
 *
 * The next endpoint is asked only if the call certainly took no effect at the previous one. A write whose reply was
 * lost is sent again only if it has an idempotency key.
 */
import {
  DeadlineExceeded,
  defaultTimeoutMs,
  type DurationInput,
  Forbidden,
  InvalidRequest,
  monotonicNow,
  OutcomeUnknown,
  readMillis,
  type ServiceError
} from "@distkv/core/internal/contract"
import { Duration, Effect, Result } from "effect"
import { Unreachable } from "./calls/Unreachable.ts"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "./connections/Endpoint.ts"
import { errorOf } from "./contract/Problem.ts"
import { maxTimeoutMs } from "./contract/Timeout.ts"
import { type Call, exchange, type NoReply, type Reply } from "./exchange.ts"

export { Unreachable }

/**
 * A `read` can be repeated safely. A `write` could take effect twice. A `keyed` write has an idempotency key, so it
 * takes effect once even if it is repeated.
 */
export type Kind = "read" | "write" | "keyed"

export interface AskOptions {
  /** Shortens the wait for a late reply. */
  readonly graceMs?: number | undefined
  /** Begins this many endpoints after the preferred one, which has not answered an earlier attempt yet. */
  readonly skip?: number
}

export interface Endpoints {
  /** For calls whose reply is a stream. */
  readonly all: ReadonlyArray<Endpoint>
  /** Returns the reply of the first endpoint that served the call. */
  readonly ask: (
    kind: Kind,
    timeout: DurationInput | undefined,
    call: (timeoutMs: number) => Call,
    options?: AskOptions
  ) => Effect.Effect<Reply, ServiceError | Unreachable>
}

/** Extra time after the deadline in which the node can still report that it has passed. */
const mostGraceMs = 1000

const isOk = (status: number): boolean => status >= 200 && status < 300

const decoder = new TextDecoder()

/**
 * True if a node or a proxy gave up waiting for the request, as after a pause of its process. The request had no
 * effect, and may be sent again. Older nodes call this `InvalidRequest`.
 */
export const wasNotRead = (status: number | undefined, body: string): boolean =>
  status === 408 && errorOf(body)?._tag !== "LockTimeout"

export const notRead = (endpoint: string): Unreachable =>
  new Unreachable({ message: `${endpoint} did not receive the request in time` })

/** A request that was not read gets this many more attempts, so that a single endpoint is asked again too. */
export const maxResends = 2

/** The error that a reply stands for. */
const failureOf = (kind: Kind, endpoint: string, reply: Reply): ServiceError | Unreachable => {
  const error = errorOf(decoder.decode(reply.body))
  if (error !== undefined) return error
  const message = `${endpoint} replied with status ${reply.status}, but not as a distkv node does`
  return kind !== "read" && reply.status >= 500 ? new OutcomeUnknown({ message }) : new Unreachable({ message })
}

const lostOf = (kind: Kind, lost: NoReply): ServiceError | Unreachable =>
  lost.isRefused
    ? new Forbidden({ message: lost.detail })
    : kind !== "read" && lost.sent
    ? new OutcomeUnknown({ message: lost.detail })
    : new Unreachable({ message: lost.detail })

/** After these failures another endpoint may serve the call. */
const mayGoOn = (kind: Kind, failure: ServiceError | Unreachable): boolean => {
  switch (failure._tag) {
    case "NoLeader":
    case "Shutdown":
    case "Overloaded":
    case "Unreachable":
      return true
    case "StorageFailed":
    case "DeadlineExceeded":
      return kind !== "write"
    case "OutcomeUnknown":
      return kind === "keyed"
    default:
      return false
  }
}

/** The failures of a call that no endpoint served in time. */
const unserved: ReadonlySet<string> = new Set(["Unreachable", "DeadlineExceeded", "NoLeader", "OutcomeUnknown"])

const parseTimeout = (input: DurationInput | undefined): Result.Result<number, InvalidRequest> => {
  const exact = readMillis("timeout", input ?? defaultTimeoutMs)
  if (typeof exact !== "number") return Result.fail(exact)
  const ms = Math.ceil(exact)
  return ms >= 1 && ms <= maxTimeoutMs
    ? Result.succeed(ms)
    : Result.fail(new InvalidRequest({ message: `timeout must be between 1 ms and ${maxTimeoutMs} ms` }))
}

const make = (endpoints: ReadonlyArray<Endpoint>): Endpoints => {
  // The endpoint that answered last is asked first, so that a dead one costs one attempt and not one per call.
  let preferred = 0
  return {
    all: endpoints,
    ask: Effect.fnUntraced(function*(kind, timeout, call, { graceMs = mostGraceMs, skip = 0 } = {}) {
      const timeoutMs = yield* Effect.fromResult(parseTimeout(timeout))
      const deadline = (yield* monotonicNow) + timeoutMs
      const first = (preferred + skip) % endpoints.length
      let attempts = endpoints.length
      let unknown: ServiceError | null = null
      let failure: ServiceError | Unreachable = new DeadlineExceeded({
        message: "the deadline passed before a reply arrived"
      })
      for (let i = 0; i < attempts; i++) {
        const at = (first + i) % endpoints.length
        const endpoint = endpoints[at]!
        const leftMs = Math.floor(deadline - (yield* monotonicNow))
        if (leftMs < 1) break
        const connectMs = Math.ceil(leftMs / (attempts - i))
        const attempt = yield* Effect.result(
          exchange(endpoint, call(leftMs), Duration.millis(leftMs + Math.min(graceMs, mostGraceMs)), connectMs)
        )
        if (Result.isSuccess(attempt) && isOk(attempt.success.status)) {
          preferred = at
          return attempt.success
        }
        if (Result.isSuccess(attempt) && wasNotRead(attempt.success.status, decoder.decode(attempt.success.body))) {
          failure = notRead(endpoint.url)
          attempts = Math.min(attempts + 1, endpoints.length + maxResends)
          continue
        }
        failure = Result.isSuccess(attempt)
          ? failureOf(kind, endpoint.url, attempt.success)
          : lostOf(kind, attempt.failure)
        if (failure._tag === "OutcomeUnknown") unknown = failure
        // Each node has its own list of SSH keys.
        if (Result.isFailure(attempt) && attempt.failure.isRefused) continue
        if (!mayGoOn(kind, failure)) break
        if (failure._tag !== "Overloaded" || i + 1 === attempts) continue
        // The next endpoint forwards to the same leader, so an immediate retry would only add to the overload.
        const { retryAfterMs } = failure
        if (retryAfterMs >= deadline - (yield* monotonicNow)) break
        yield* Effect.sleep(retryAfterMs)
      }
      // The next call begins with another endpoint, since this one may hang or be cut off.
      if (unserved.has(failure._tag) && preferred === first) preferred = (first + 1) % endpoints.length
      // An earlier attempt may have taken effect, even if the last one did not.
      return yield* Effect.fail(unknown !== null && failure.applied === "no" ? unknown : failure)
    })
  }
}

/** Checks the options of a client. */
export const fromOptions = (options: ClientOptions): Result.Result<Endpoints, InvalidRequest> =>
  Result.map(endpointsOf(options), make)

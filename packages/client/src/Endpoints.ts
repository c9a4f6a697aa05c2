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
  httpStatusOf,
  InvalidRequest,
  monotonicNow,
  OutcomeUnknown,
  readMillis,
  type ServiceError
} from "@distkv/core/internal/contract"
import { Effect, Result } from "effect"
import { Unreachable } from "./calls/Unreachable.ts"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "./connections/Endpoint.ts"
import type { HttpCall } from "./connections/Pool.ts"
import { maxTimeoutMs } from "./contract/Timeout.ts"
import { HttpLink } from "./http/HttpLink.ts"
import type { Asker, Kind, Reply } from "./http/Operation.ts"
import { inRequestSpan, traceHeaders } from "./Tracing.ts"

export { Unreachable }

export interface Endpoints extends Asker {
  /** For calls whose reply is a stream. */
  readonly all: ReadonlyArray<Endpoint>
}

/** Extra time after the deadline in which the node can still report that it has passed. */
const mostGraceMs = 1000

/** A request that was not read gets this many more attempts, so that a single endpoint is asked again too. */
const maxResends = 2

interface Answer {
  readonly status: number
  readonly result: Reply | ServiceError
}

/** One request to one endpoint. It is given up after `connectMs` without a connection. */
const exchange = (
  link: HttpLink,
  kind: Kind,
  call: (ms: number) => HttpCall,
  timeoutMs: number,
  waitMs: number,
  connectMs: number
) =>
  Effect.suspend(() => {
    const { promise, resolve } = Promise.withResolvers<Effect.Effect<Answer, ServiceError | Unreachable>>()
    const lost = (message: string): Effect.Effect<never, ServiceError | Unreachable> =>
      Effect.fail(kind !== "read" && attempt.isSent ? new OutcomeUnknown({ message }) : new Unreachable({ message }))
    const attempt: Parameters<HttpLink["request"]>[1] = {
      timeoutMs,
      traceparent: traceHeaders()["traceparent"],
      isSent: false,
      abandon: null,
      succeed: (reply) => resolve(Effect.succeed({ status: 200, result: reply as Reply })),
      fail: (error) => resolve(Effect.succeed({ status: httpStatusOf(error), result: error })),
      lose: (detail) => resolve(lost(detail))
    }
    link.request(call, attempt)
    const giveUp = (detail: string) =>
      Effect.suspend(() => {
        attempt.abandon?.()
        return lost(`${link.url}: ${detail}`)
      })
    return Effect.raceAllFirst([
      Effect.flatten(Effect.promise(() => promise)),
      Effect.flatMap(Effect.sleep(connectMs), () =>
        attempt.isSent ? Effect.never : giveUp(`no connection within ${connectMs} ms`)),
      Effect.andThen(Effect.sleep(waitMs), giveUp(`no reply within ${waitMs} ms`))
    ]).pipe(Effect.onInterrupt(() =>
      Effect.sync(() => attempt.abandon?.())
    ))
  }).pipe(inRequestSpan(link.url, call(1).method))

const ignore = (): void => undefined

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
  const links = endpoints.map((endpoint) => new HttpLink(endpoint, { heard: ignore, reported: ignore, lost: ignore }))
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
        const leftMs = Math.floor(deadline - (yield* monotonicNow))
        if (leftMs < 1) break
        const connectMs = Math.ceil(leftMs / (attempts - i))
        const waitMs = leftMs + Math.min(graceMs, mostGraceMs)
        const attempt = yield* Effect.result(exchange(links[at]!, kind, call, leftMs, waitMs, connectMs))
        const result = Result.isSuccess(attempt) ? attempt.success.result : attempt.failure
        if (!(result instanceof Error)) {
          preferred = at
          return result
        }
        failure = result
        if (failure.message.endsWith("did not receive the request in time")) {
          attempts = Math.min(attempts + 1, endpoints.length + maxResends)
        }
        if (failure._tag === "OutcomeUnknown") unknown = failure
        // Each node has its own list of SSH keys.
        if (failure._tag === "Forbidden" && failure.message.startsWith("ssh:")) continue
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

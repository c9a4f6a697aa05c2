/** Requests a copy of the store or of a range, and waits for it as long as the node is alive. */
import { Forbidden, type ServiceError } from "@distkv/core/internal/contract"
import { Clock, Duration, Effect, type Scope } from "effect"
import type * as http from "node:http"
import { text } from "node:stream/consumers"
import { type Endpoint, requestTo } from "./connections/Endpoint.ts"
import { tlsFailureOf } from "./connections/TlsFailures.ts"
import { errorOf } from "./contract/Problem.ts"
import { maxResends, notRead, Unreachable, wasNotRead } from "./Endpoints.ts"

/** The copy of one endpoint. */
export interface StoreCopy {
  readonly endpoint: string
  readonly headers: http.IncomingHttpHeaders
  readonly body: AsyncIterable<Uint8Array>
  /** Fails when the node has died. Race it with the code that reads the body. */
  readonly untilDead: Effect.Effect<never, Unreachable>
}

/** The times for health checks of a node that is copying its store. */
export interface Probing {
  readonly every: Duration.Duration
  /** The time limit for one health check. */
  readonly patience: Duration.Duration
  /** A node that has answered before counts as dead after this time without an answer. */
  readonly silence: Duration.Duration
}

/** After this time without data, the operating system checks whether the other end is still there. */
const keepAliveMs = 30_000

export const reasonOf = (cause: unknown): string => {
  const inner = cause instanceof Error && cause.cause instanceof Error ? cause.cause : cause
  // If connecting to several addresses fails, only the errors inside have messages.
  if (inner instanceof AggregateError && inner.errors.length > 0) return reasonOf(inner.errors[0])
  return inner instanceof Error ? tlsFailureOf(inner) ?? inner.message : String(inner)
}

const unreachable = (endpoint: Endpoint) => (cause: unknown) =>
  new Unreachable({ message: `${endpoint.url} cannot be reached: ${reasonOf(cause)}` })

/** Begins a request. Unlike `fetch`, it has no time limit of its own for the head or the body. */
const begin = (endpoint: Endpoint, path: string, signal: AbortSignal, headers = {}): Promise<http.IncomingMessage> =>
  new Promise((resolve, reject) => {
    const request = requestTo(endpoint, { path, signal, headers }, resolve).end()
    request.on("socket", (socket) => socket.setKeepAlive(true, keepAliveMs))
    request.on("error", reject)
  })

const probe = (endpoint: Endpoint, { patience }: Probing): Effect.Effect<void, Unreachable> =>
  Effect.tryPromise({
    try: async (signal) => void (await text(await begin(endpoint, "/livez", signal))),
    catch: unreachable(endpoint)
  }).pipe(Effect.timeoutOrElse({
    duration: patience,
    orElse: () => Effect.fail(new Unreachable({ message: `${endpoint.url} does not respond` }))
  }))

/**
 * Fails when the node has died. The node first copies its store to a file, which can take minutes, so a slow reply does
 * not mean that it is dead. If its first health check fails, it is given up at once and the next endpoint is tried.
 */
const untilDead = (endpoint: Endpoint, probing: Probing): Effect.Effect<never, Unreachable> =>
  Effect.gen(function*() {
    const silence = BigInt(Math.ceil(Duration.toMillis(probing.silence))) * 1_000_000n
    let heard: bigint | null = null
    while (true) {
      yield* Effect.sleep(probing.every)
      const answer = yield* Effect.result(probe(endpoint, probing))
      const now = yield* Clock.monotonicTimeNanos
      if (answer._tag === "Success") heard = now
      else if (heard === null || now - heard >= silence) return yield* answer.failure
    }
  })

/** Requests a copy of the store from the first endpoint. If that fails, the next one is tried. */
export const askForCopy = (
  endpoints: ReadonlyArray<Endpoint>,
  timeout: Duration.Duration | undefined,
  probing: Probing
): Effect.Effect<StoreCopy, ServiceError | Unreachable, Scope.Scope> =>
  askForStream(
    endpoints,
    `/v1/snapshot${timeout === undefined ? "" : `?timeout=${Duration.toMillis(timeout)}ms`}`,
    {},
    probing
  )

/** The same for any call whose reply is a stream. */
export const askForStream = Effect.fnUntraced(function*(
  endpoints: ReadonlyArray<Endpoint>,
  target: string,
  headers: http.OutgoingHttpHeaders,
  probing: Probing
): Effect.fn.Return<StoreCopy, ServiceError | Unreachable, Scope.Scope> {
  const abort = new AbortController()
  yield* Effect.addFinalizer(() => Effect.sync(() => abort.abort()))
  let failure: ServiceError | Unreachable = new Unreachable({ message: "there is no endpoint to ask" })
  // A node that is down must not hide what another has said.
  let refusal: ServiceError | undefined
  const line = [...endpoints]
  for (const endpoint of line) {
    const asked = Effect.tryPromise({
      try: async (signal) => {
        const response = await begin(endpoint, target, AbortSignal.any([signal, abort.signal]), headers)
        return response.statusCode === 200 ? response : { status: response.statusCode, text: await text(response) }
      },
      catch: (cause) =>
        cause instanceof Forbidden
          ? new Forbidden({ message: `${endpoint.url}: ${cause.message}` })
          : unreachable(endpoint)(cause)
    })
    const dead = untilDead(endpoint, probing)
    const reply = yield* Effect.result(Effect.raceFirst(asked, dead))
    if (reply._tag === "Failure") failure = reply.failure
    else if (!("text" in reply.success)) {
      return { endpoint: endpoint.url, headers: reply.success.headers, body: reply.success, untilDead: dead }
    } else if (wasNotRead(reply.success.status, reply.success.text)) {
      failure = notRead(endpoint.url)
      if (line.length < endpoints.length + maxResends) line.push(endpoint)
    } else {
      refusal = errorOf(reply.success.text) ?? refusal
      failure = new Unreachable({
        message: `${endpoint.url} replied with status ${reply.success.status}, but not as a distkv node does`
      })
    }
  }
  return yield* Effect.fail(refusal ?? failure)
})

/** Requests a copy of the store or of a range, and waits for it as long as the node is alive. */
import { Forbidden, isError, type ServiceError } from "@distkv/core/internal/contract"
import { Duration, Effect, type Scope } from "effect"
import type * as http from "node:http"
import { Unreachable } from "./calls/Unreachable.ts"
import { builtin } from "./connections/Builtins.ts"
import { type BareEndpoint, requestTo } from "./connections/Endpoint.ts"
import { describeCause } from "./connections/Losses.ts"
import { tlsFailureOf } from "./connections/TlsFailures.ts"
import { awaitDeath, type Probing } from "./http/Liveness.ts"
import { judgeRefusal } from "./http/Refusals.ts"

/** The copy of one endpoint. */
export interface StoreCopy {
  readonly endpoint: string
  readonly headers: http.IncomingHttpHeaders
  readonly body: AsyncIterable<Uint8Array>
  /** Fails when the node has died. Race it with the code that reads the body. */
  readonly untilDead: Effect.Effect<never, Unreachable>
}

/** A request that was not read gets this many more attempts, so that a single endpoint is asked again too. */
const maxResends = 2

const text = (message: http.IncomingMessage): Promise<string> => builtin("node:stream/consumers").text(message)

/** After this time without data, the operating system checks whether the other end is still there. */
const keepAliveMs = 30_000

export const reasonOf = (cause: unknown): string => {
  const inner = isError(cause) && isError(cause.cause) ? cause.cause : cause
  // If connecting to several addresses fails, only the errors inside have messages.
  if (isError(inner) && "errors" in inner && Array.isArray(inner.errors) && inner.errors.length > 0) {
    return reasonOf(inner.errors[0])
  }
  return isError(inner) ? tlsFailureOf(inner) ?? inner.message : String(inner)
}

const unreachable = (endpoint: BareEndpoint) => (cause: unknown) =>
  new Unreachable({ message: `${endpoint.url} cannot be reached: ${describeCause(cause)}` })

/** Begins a request. Unlike `fetch`, it has no time limit of its own for the head or the body. */
const begin = (
  endpoint: BareEndpoint,
  path: string,
  signal: AbortSignal,
  headers = {}
): Promise<http.IncomingMessage> =>
  new Promise((resolve, reject) => {
    const request = requestTo(endpoint, { path, signal, headers, makeDialSignal: () => signal }, resolve).end()
    request.on("socket", (socket) => socket.setKeepAlive(true, keepAliveMs))
    request.on("error", reject)
  })

const checkHealth = (endpoint: BareEndpoint): Effect.Effect<string, Unreachable> =>
  Effect.tryPromise({
    try: async (signal) => await text(await begin(endpoint, "/livez", signal)),
    catch: unreachable(endpoint)
  })

/** Requests a copy of the store from the first endpoint. If that fails, the next one is tried. */
export const askForCopy = (
  endpoints: ReadonlyArray<BareEndpoint>,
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
  endpoints: ReadonlyArray<BareEndpoint>,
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
    const dead = awaitDeath(endpoint.url, checkHealth(endpoint), probing)
    const reply = yield* Effect.result(Effect.raceFirst(asked, dead))
    if (reply._tag === "Failure") failure = reply.failure
    else if (!("text" in reply.success)) {
      return { endpoint: endpoint.url, headers: reply.success.headers, body: reply.success, untilDead: dead }
    } else {
      const { status = 0, text: body } = reply.success
      const verdict = judgeRefusal(endpoint.url, status, body)
      if (isError(verdict)) refusal = verdict
      else failure = new Unreachable({ message: verdict.detail })
      if (status === 408 && line.length < endpoints.length + maxResends) line.push(endpoint)
    }
  }
  return yield* Effect.fail(refusal ?? failure)
})

/** A link to one endpoint, with a record of all that it reports. */
import type { ServiceError } from "@distkv/core"
import { Effect, Result } from "effect"
import type { Call } from "../src/calls/Call.ts"
import type { Attempt } from "../src/calls/Link.ts"
import type { ClientOptions, InternalOptions } from "../src/connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "../src/connections/Endpoint.ts"
import { HttpLink } from "../src/http/HttpLink.ts"

export const makeEndpoint = (
  url: string,
  options: Partial<ClientOptions> & InternalOptions = {}
): Endpoint => Result.getOrThrow(endpointsOf({ ...options, endpoints: [url] }))[0]!

export const linkTo = Effect.fnUntraced(function*(endpoint: Endpoint | string) {
  let report: (text: string) => void = () => undefined
  const link = new HttpLink(typeof endpoint === "string" ? makeEndpoint(endpoint) : endpoint, {
    heard: () => undefined,
    reported: (role, clusterId) => report(`${role} ${clusterId}`),
    lost: ({ _tag }) => report(_tag)
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => link.close()))
  /** The outcome is `done`, the tag of the node's error, `lost` or `unsent`. */
  const begin = (call: Call) => {
    const { promise, resolve } = Promise.withResolvers<string>()
    const attempt: Attempt = {
      timeoutMs: 5000,
      idempotencyKey: undefined,
      traceparent: undefined,
      isSent: false,
      abandon: null,
      succeed: () => resolve("done"),
      fail: ({ _tag }: ServiceError) => resolve(_tag),
      lose: () => resolve(attempt.isSent ? "lost" : "unsent")
    }
    link.send(call, attempt)
    return { attempt, outcome: Effect.promise(() => promise) }
  }
  const probe = Effect.callback<string>((resume) => {
    report = (text) => resume(Effect.succeed(text))
    link.probe()
  })
  return { link, begin, probe, send: (call: Call) => Effect.suspend(() => begin(call).outcome) }
})

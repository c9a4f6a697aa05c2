/** A node in memory whose server has an operator's token, and requests with credentials. */
import { DistKvClient } from "@distkv/client"
import { type AccessRole, DistKv, DistKvLayer } from "@distkv/core"
import { Effect, Layer, Logger, Redacted, type Scope } from "effect"
import type { HttpListenerOptions } from "../../src/http/listener/HttpListener.ts"
import { HttpServer, type HttpServerOptions } from "../../src/HttpServer.ts"

export const operator = "dkv_operator_for_tests"

export interface Sent {
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}

export interface Received {
  readonly status: number
  readonly headers: Headers
  /** Empty for an event stream. */
  readonly text: string
}

/** Sends a request such as `GET /v1/kv/a`. A body is sent as JSON. */
export const send = (url: string, token: string | null, line: string, { body, headers }: Sent = {}) =>
  Effect.tryPromise(async (signal): Promise<Received> => {
    const [method = "", target = ""] = line.split(" ")
    const reply = await fetch(url + target, {
      method,
      signal,
      headers: {
        "content-type": "application/json",
        ...(token !== null && { authorization: `Bearer ${token}` }),
        ...headers
      },
      ...(body !== undefined && { body: JSON.stringify(body) })
    })
    const isEndless = reply.headers.get("content-type") === "text/event-stream"
    if (isEndless) await reply.body?.cancel()
    return { status: reply.status, headers: reply.headers, text: isEndless ? "" : await reply.text() }
  })

const guarded = Effect.gen(function*() {
  const { port, url } = yield* HttpServer
  const clientOf = (token?: string) => DistKvClient.make({ endpoints: [url], token })
  const { tokens } = yield* clientOf(operator)
  return {
    kv: yield* DistKv,
    port,
    url,
    tokens,
    clientOf,
    ask: (token: string | null, line: string, sent?: Sent) => send(url, token, line, sent),
    create: (name: string, role: AccessRole, ...prefixes: ReadonlyArray<string>) =>
      Effect.map(tokens.create({ name, role, prefixes }), ({ token }) => Redacted.value(token))
  }
})
export type Guarded = Effect.Success<typeof guarded>

export const onGuarded = (
  body: (node: Guarded) => Generator<Effect.Effect<unknown, unknown, Scope.Scope>, void, never>,
  options: HttpServerOptions & HttpListenerOptions = {}
): Effect.Effect<void, unknown> =>
  Effect.scoped(Effect.flatMap(guarded, (node) => Effect.gen(() => body(node)))).pipe(Effect.provide(
    HttpServer.layerBound({ port: 0, drainTimeout: 0, operatorToken: Redacted.make(operator), ...options }).pipe(
      Layer.provideMerge(DistKvLayer.memory),
      Layer.provide(Logger.layer([]))
    )
  ))

/** Connects the mounted dashboard to Effect's requests and responses. */
import type { DistKv } from "@distkv/core"
import { Effect, type Scope, Stream } from "effect"
import * as HttpRouter from "effect/http/HttpRouter"
import type * as HttpServerRequest from "effect/http/HttpServerRequest"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import { Readable } from "node:stream"
import { type Incoming, readWebRequest, toWebResponse } from "./Messages.ts"
import { startDashboard } from "./MountedDashboard.ts"
import type { MountOptions } from "./MountOptions.ts"

const readRequest = (request: HttpServerRequest.HttpServerRequest): Incoming =>
  request.source instanceof Request ? { ...readWebRequest(request.source), original: request } : {
    original: request,
    method: request.method,
    search: /\?(.*)/.exec(request.url)?.[1] ?? "",
    header: (name) => request.headers[name] ?? (name === "host" ? request.headers[":authority"] : undefined),
    // If a middleware has read the body, the stream would be empty, and an empty value would be stored.
    openBody: () =>
      request.source instanceof Readable && request.source.readableDidRead
        ? null
        : Readable.from(Stream.toAsyncIterable(request.stream))
  }

export const addRoute = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  path: `/${string}`,
  options: MountOptions
): Effect.fn.Return<void, never, HttpRouter.HttpRouter | Scope.Scope> {
  const serve = yield* startDashboard(kv)
  const answer = Effect.fnUntraced(function*(request: HttpServerRequest.HttpServerRequest) {
    const reply = yield* serve(options, readRequest(request))
    const { body } = reply
    // A watch must also end if its response is never sent, as after a HEAD request.
    if (body instanceof Readable) yield* Effect.addFinalizer(() => Effect.sync(() => body.destroy()))
    return HttpServerResponse.fromWeb(toWebResponse(reply))
  })
  yield* (yield* HttpRouter.HttpRouter).add("*", path, answer)
})

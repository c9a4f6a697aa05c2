/** The options of the HTTP listener and server, from those of a node. */
import { InvalidRequest } from "@distkv/core"
import { parseHostPort, Setting } from "@distkv/core/internal"
import { Effect } from "effect"
import type { HttpServerOptions } from "./http/HttpServer.ts"
import type { HttpListenerOptions } from "./http/listener/HttpListener.ts"
import { httpLimits } from "./HttpSettings.ts"
import type { ServerOptions } from "./ServerConfig.ts"

export type HttpOptions = HttpListenerOptions & HttpServerOptions

export const httpOptionsOf = Effect.fnUntraced(function*(
  options: ServerOptions
): Effect.fn.Return<HttpOptions, InvalidRequest> {
  const resolved = yield* Effect.mapError(
    Effect.fromResult(Setting.resolve(httpLimits, options.httpLimits, "httpLimits.")),
    (message) => new InvalidRequest({ message })
  )
  const { bodyMemory, replyMemory, writeTimeoutMs, ...limits } = Setting.inMilliseconds(resolved)
  return {
    ...options.http,
    ...limits,
    // The headers are a part of the request.
    headersTimeoutMs: Math.min(limits.headersTimeoutMs, limits.requestTimeoutMs),
    // Node's own default follows its --max-http-header-size.
    maxHeaderBytes: options.httpLimits?.maxHeaderBytes,
    writeTimeout: writeTimeoutMs,
    maxBodyBytes: bodyMemory,
    maxReplyBytes: replyMemory,
    tls: options.tls,
    insecure: options.insecureHttp,
    advertise: options.advertiseHttp,
    nodeHost: (parseHostPort(options.settings?.advertise ?? options.advertise ?? "") ?? options.raft)?.host
  }
})

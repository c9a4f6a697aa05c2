/** The options of the HTTP listener and server, from those of a node. */
import { defaultSettings, InvalidRequest } from "@distkv/core"
import { millisOf, parseHostPort, Setting } from "@distkv/core/internal"
import { Effect } from "effect"
import type { HttpListenerOptions } from "../http/listener/HttpListener.ts"
import type { EtcdOptions, HttpServerOptions } from "../HttpServer.ts"
import { etcdSettings, httpLimits } from "../options/HttpSettings.ts"
import type { ServerOptions } from "../options/ServerConfig.ts"

export type HttpOptions = HttpListenerOptions & HttpServerOptions

const resolveEtcd = Effect.fnUntraced(function*(
  { electionTimeout, etcd = false, etcdProgressInterval, settings }: ServerOptions
): Effect.fn.Return<EtcdOptions | false, string> {
  if (typeof etcd !== "boolean") return yield* Effect.fail("etcd must be true or false")
  const resolved = yield* Effect.fromResult(Setting.resolve(etcdSettings, { etcdProgressInterval }))
  return etcd && {
    electionTimeoutMs: millisOf(settings?.electionTimeout ?? electionTimeout ?? defaultSettings.electionTimeout),
    progressMs: millisOf(resolved.etcdProgressInterval)
  }
})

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
    etcd: yield* Effect.mapError(resolveEtcd(options), (message) => new InvalidRequest({ message })),
    insecure: options.insecureHttp,
    advertise: options.advertiseHttp,
    nodeHost: (parseHostPort(options.settings?.advertise ?? options.advertise ?? "") ?? options.raft)?.host
  }
})

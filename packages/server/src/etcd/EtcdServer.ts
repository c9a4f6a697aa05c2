/** etcd's v3 protocol on a node's HTTP port. Only a node with `etcd` loads this module. */
import type { Backend, Spans } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import type { Server } from "node:http"
import type { Duplex } from "node:stream"
import type { Handler } from "../http/listener/HttpListener.ts"
import type { Shared } from "../http/serving/Serving.ts"
import type { EtcdLimits, EtcdNode } from "./calls/EtcdNode.ts"
import { makeHeaders } from "./calls/Headers.ts"
import { OpenCalls } from "./calls/OpenCalls.ts"
import { GrpcServer } from "./grpc/GrpcServer.ts"
import { JsonServer } from "./json/JsonServer.ts"
import { methods } from "./Methods.ts"

export interface EtcdParts {
  readonly shared: Shared
  readonly backend: Backend
  readonly spans: Spans | null
  readonly server: Server
  readonly options: Pick<EtcdLimits, "electionTimeoutMs" | "progressMs">
}

export interface EtcdServer {
  /** Takes a connection that speaks HTTP/2. */
  readonly accept: (socket: Duplex) => void
  /** Serves etcd's paths over HTTP/1.1, and passes all others to `handler`. */
  readonly wrap: (handler: Handler) => Handler
}

/** Like etcd, a node reads a message that is a little too large, so that it can answer with etcd's error. */
const overheadBytes = 512 * 1024

const makeNode = ({ backend, options, server, shared, spans }: EtcdParts): EtcdNode => {
  const { connections, gate, maxValueBytes, metrics, run, state, writeTimeoutMs } = shared
  const { electionTimeoutMs, progressMs } = options
  return {
    backend,
    gate,
    connections,
    run,
    metrics,
    spans,
    state,
    limits: {
      maxValueBytes,
      maxMessageBytes: Math.max(maxValueBytes, 3 * overheadBytes) + overheadBytes,
      electionTimeoutMs,
      progressMs,
      requestTimeoutMs: server.requestTimeout === 0 ? Infinity : server.requestTimeout,
      writeTimeoutMs
    },
    calls: new OpenCalls(backend.summary, electionTimeoutMs),
    header: makeHeaders(backend.summary)
  }
}

export const serveEtcd = Effect.fnUntraced(
  function*(parts: EtcdParts): Effect.fn.Return<EtcdServer, never, Scope.Scope> {
    const node = makeNode(parts)
    const grpc = yield* Effect.acquireRelease(
      Effect.sync(() => new GrpcServer(node, methods)),
      (server) => Effect.sync(() => server.destroy())
    )
    parts.shared.endless.add(() => {
      grpc.drain()
      node.calls.drain()
    })
    return { accept: grpc.accept, wrap: new JsonServer(node, parts.shared, methods).wrap }
  }
)

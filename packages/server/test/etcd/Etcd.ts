/**
 * A node in memory that speaks etcd's protocol, and a real gRPC client for it. The client's messages are those of the
 * package `etcd3`, which knows nothing of our table.
 */
import { DistKv, DistKvLayer } from "@distkv/core"
import * as grpc from "@grpc/grpc-js"
import * as loader from "@grpc/proto-loader"
import { Effect, Layer, Logger, Queue, Redacted, type Scope } from "effect"
import { createRequire } from "node:module"
import { dirname, join } from "node:path"
import type { HttpListenerOptions } from "../../src/http/listener/HttpListener.ts"
import { HttpServer, type HttpServerOptions } from "../../src/HttpServer.ts"
import { operator } from "../access/Guarded.ts"

export const protos: string = join(dirname(createRequire(import.meta.url).resolve("etcd3/package.json")), "proto")

/** By the name of the service. Bytes are Buffers, enums and 64-bit numbers are numbers, and defaults are filled in. */
const services = loader.loadSync(join(protos, "rpc.proto"), { keepCase: true, longs: Number, defaults: true })

/** Untyped like parsed JSON, because the definitions are loaded at run time. */
export type Message = Record<string, ReturnType<typeof JSON.parse>>

export type Codec = Pick<loader.MethodDefinition<Message, Message>, "path" | "requestSerialize" | "responseDeserialize">

/** A name such as `KV.Range`, or the codec of a method that `etcd3` does not know. */
export type MethodName = string | Codec

const findCodec = (method: MethodName): Codec => {
  if (typeof method !== "string") return method
  const [service, name] = method.split(".")
  return (services[`etcdserverpb.${service}`] as loader.ServiceDefinition)[name!]!
}

/** The end of a call. */
export interface Ended {
  readonly code: number
  readonly details: string
}

export interface CallOptions {
  readonly metadata?: Readonly<Record<string, string>>
  /** Default: 60 s for a single call, none for a stream. */
  readonly timeoutMs?: number
}

export interface OpenStream {
  readonly raw: grpc.ClientDuplexStream<Message, Message>
  readonly send: (request: Message) => Effect.Effect<void>
  /** The next message. Fails at the end of the stream, also with the code 0. */
  readonly next: Effect.Effect<Message, Ended>
}

export interface Client {
  /** Requests may give bytes as text. */
  readonly call: (method: MethodName, request?: Message, options?: CallOptions) => Effect.Effect<Message, Ended>
  /** Opens a stream in either or both directions. It is cancelled when the scope closes. */
  readonly open: (method: MethodName, options?: CallOptions) => Effect.Effect<OpenStream, never, Scope.Scope>
}

const textFields: ReadonlySet<string> = new Set(["key", "range_end", "value"])

/** protobuf.js would take text for base64. */
const withBytes = (value: unknown, name = ""): unknown => {
  if (typeof value === "string") return textFields.has(name) ? Buffer.from(value) : value
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value
  if (Array.isArray(value)) return value.map((one) => withBytes(one))
  return Object.fromEntries(Object.entries(value).map(([field, one]) => [field, withBytes(one, field)]))
}

const prepare = (method: MethodName, { metadata = {}, timeoutMs = Infinity }: CallOptions) => {
  const { path, requestSerialize, responseDeserialize } = findCodec(method)
  const sent = new grpc.Metadata()
  for (const [name, value] of Object.entries(metadata)) sent.set(name, value)
  const serialize = (request: Message): Buffer => requestSerialize(withBytes(request) as Message)
  return { path, serialize, deserialize: responseDeserialize, sent, options: { deadline: Date.now() + timeoutMs } }
}

/** A client with a connection of its own. `metadata`, such as a token, goes with each call. */
export const connect = Effect.fnUntraced(function*(
  port: number,
  metadata: CallOptions["metadata"] = {},
  credentials: grpc.ChannelCredentials = grpc.credentials.createInsecure()
): Effect.fn.Return<Client, never, Scope.Scope> {
  const settings = {
    "grpc.max_receive_message_length": -1,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_http_proxy": 0,
    "grpc.enable_retries": 0
  }
  const client = yield* Effect.acquireRelease(
    Effect.sync(() => new grpc.Client(`ipv4:127.0.0.1:${port}`, credentials, settings)),
    (open) => Effect.sync(() => open.close())
  )
  const merge = (given: CallOptions): CallOptions => ({ ...given, metadata: { ...metadata, ...given.metadata } })
  return {
    call: (method, request = {}, given = {}) =>
      Effect.callback<Message, Ended>((resume) => {
        const { deserialize, options, path, sent, serialize } = prepare(method, merge({ timeoutMs: 60_000, ...given }))
        const call = client.makeUnaryRequest(path, serialize, deserialize, request, sent, options, (error, reply) => {
          resume(error === null ? Effect.succeed(reply!) : Effect.fail({ code: error.code, details: error.details }))
        })
        return Effect.sync(() => call.cancel())
      }),
    open: Effect.fnUntraced(function*(method, given = {}) {
      const { deserialize, options, path, sent, serialize } = prepare(method, merge(given))
      const messages = yield* Queue.unbounded<Message, Ended>()
      const raw = yield* Effect.acquireRelease(
        Effect.sync(() => client.makeBidiStreamRequest(path, serialize, deserialize, sent, options)),
        (stream) => Effect.sync(() => stream.cancel())
      )
      const end = ({ code, details }: Ended): void => void Effect.runSync(Queue.fail(messages, { code, details }))
      raw.on("data", (message: Message) => Queue.offerUnsafe(messages, message))
      raw.on("error", (error) => end(error as grpc.ServiceError)).on("end", () => end({ code: 0, details: "" }))
      return { raw, send: (request) => Effect.sync(() => void raw.write(request)), next: Queue.take(messages) }
    })
  }
})

export interface Etcd extends Client {
  readonly kv: DistKv["Service"]
  readonly server: HttpServer["Service"]
  readonly port: number
  readonly url: string
}

export interface Setup extends HttpServerOptions, HttpListenerOptions {
  /** Default: an empty node in memory. */
  readonly node?: Layer.Layer<DistKv, unknown>
}

/** A copy of a node's service, which takes no nested txns. */
export const wrappedNode: Layer.Layer<DistKv, unknown> = Layer.fresh(
  Layer.provide(Layer.effect(DistKv, Effect.map(DistKv, (kv) => ({ ...kv }))), DistKvLayer.memory)
)

/** The server accepts the token `operator` of `access/Guarded.ts`. */
export const onEtcd = (
  body: (etcd: Etcd) => Generator<Effect.Effect<unknown, unknown, Scope.Scope>, void, never>,
  { node = DistKvLayer.memory, ...options }: Setup = {}
): Effect.Effect<void, unknown> =>
  Effect.scoped(Effect.gen(function*() {
    const [kv, server] = [yield* DistKv, yield* HttpServer]
    const client = yield* connect(server.port)
    yield* Effect.gen(() => body({ ...client, kv, server, port: server.port, url: server.url }))
  })).pipe(Effect.provide(
    HttpServer.layerBound({ port: 0, drainTimeout: 0, etcd: true, operatorToken: Redacted.make(operator), ...options })
      .pipe(Layer.provideMerge(node), Layer.provide(Logger.layer([])))
  ))

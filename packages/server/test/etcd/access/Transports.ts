/** Calls any method of the node's table over gRPC or JSON, with the same messages. */
import { Effect, Queue, type Scope } from "effect"
import * as http from "node:http"
import { createInterface } from "node:readline"
import type { Method } from "../../../src/etcd/calls/Method.ts"
import { parseRequest } from "../../../src/etcd/json/ParseRequest.ts"
import { methods } from "../../../src/etcd/Methods.ts"
import { decode } from "../../../src/etcd/wire/Decode.ts"
import { encode } from "../../../src/etcd/wire/Encode.ts"
import { prefixBytes } from "../../../src/etcd/wire/Framing.ts"
import { type Layout, layouts } from "../../../src/etcd/wire/Layout.ts"
import type { Client, Codec, Ended, Message } from "../Etcd.ts"

/** Like `KV.Range`. */
export const nameMethod = ({ path }: Method): string => path.replace(/^.*\.(\w+)\//, "$1.")

export const findMethod = (name: string): Method => methods.find((method) => nameMethod(method) === name)!

export const makeCodec = ({ path, request, response }: Method): Codec => ({
  path,
  requestSerialize: (message) => encode(request, message),
  responseDeserialize: (bytes) => decode(response, bytes) as Message
})

const toJson = (layout: Layout, message: Message): Message =>
  Object.fromEntries(layout.fields.flatMap(({ isRepeated, kind, message: inner, name }) => {
    const convert = (value: Message[string]) =>
      inner !== null ? toJson(inner, value) : kind === "bytes" ? Buffer.from(value).toString("base64") : value
    const value = message[name]
    return value === undefined ? [] : [[name, isRepeated ? value.map(convert) : convert(value)]]
  }))

/** Requests may give bytes as text. */
export const writeJson = ({ request }: Method, message: Message): string =>
  JSON.stringify(toJson(layouts[request], message), (_, value) => typeof value === "bigint" ? `${value}` : value)

export interface OpenCall {
  /** Only for a stream of requests. */
  readonly send: (request: Message) => Effect.Effect<void>
  /** Fails at the end of the call, also with the code 0. */
  readonly next: Effect.Effect<Message, Ended>
}

export type Open = (
  method: Method,
  token: string | null,
  request: Message
) => Effect.Effect<OpenCall, never, Scope.Scope>

const overGrpc = (client: Client): Open =>
  Effect.fnUntraced(function*(method, token, request) {
    const stream = yield* client.open(makeCodec(method), { metadata: token === null ? {} : { token } })
    yield* stream.send(request)
    if (method.kind !== "duplex") stream.raw.end()
    return stream
  })

const overJson = (port: number): Open =>
  Effect.fnUntraced(function*(method, token, request) {
    const messages = yield* Queue.unbounded<Message, Ended>()
    const end = (code: number, details: string): void => void Effect.runSync(Queue.fail(messages, { code, details }))
    const read = (line: string): void => {
      const json = JSON.parse(line)
      const failure = method.kind === "unary" ? "details" in json && json : json.error
      if (failure) return end(failure.code, failure.message)
      const bytes = parseRequest(method.response, method.kind === "unary" ? line : JSON.stringify(json.result))
      Queue.offerUnsafe(messages, decode(method.response, (bytes as Uint8Array).subarray(prefixBytes)) as Message)
    }
    const headers = token === null ? {} : { authorization: token }
    const options = { host: "127.0.0.1", port, method: "POST", path: `/v3${method.json[0]}`, headers }
    const lose = ({ message }: Error): void => end(14, message)
    const sent = yield* Effect.acquireRelease(
      Effect.sync(() =>
        http.request(options, (reply) => {
          createInterface(reply).on("error", lose).on("line", read).on("close", () => end(0, ""))
        }).on("error", lose)
      ),
      (open) => Effect.sync(() => open.destroy())
    )
    if (method.kind === "duplex") sent.write(writeJson(method, request))
    else sent.end(writeJson(method, request))
    return { send: (more) => Effect.sync(() => void sent.write(writeJson(method, more))), next: Queue.take(messages) }
  })

export const transports = ["gRPC", "JSON"] as const
export type Transport = typeof transports[number]

export const openOver = (transport: Transport, etcd: Client & { readonly port: number }): Open =>
  transport === "gRPC" ? overGrpc(etcd) : overJson(etcd.port)

export const listMethods = (transport: Transport): ReadonlyArray<Method> =>
  methods.filter(({ json }) => transport === "gRPC" || json.length > 0)

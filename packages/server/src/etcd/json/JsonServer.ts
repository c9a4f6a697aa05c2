/** Serves etcd's paths over HTTP/1.1. Each call is the one of gRPC, with JSON in place of protobuf. */
import { Effect, Result } from "effect"
import type { IncomingMessage } from "node:http"
import { Caller } from "../../access/Caller.ts"
import type { Identified } from "../../access/Gate.ts"
import type { Handler } from "../../http/listener/HttpListener.ts"
import { admitPipelined } from "../../http/listener/Pipelines.ts"
import type { Answer } from "../../http/protocol/Answer.ts"
import { noteResponse } from "../../http/protocol/BrokenRequest.ts"
import { isPlain, refuseTransfer } from "../../http/protocol/Codings.ts"
import { limitWriting } from "../../http/protocol/HangUp.ts"
import { type RequestTarget, splitTarget } from "../../http/protocol/RequestTarget.ts"
import type { Shared } from "../../http/serving/Serving.ts"
import type { EtcdNode } from "../calls/EtcdNode.ts"
import { Exchange } from "../calls/Exchange.ts"
import type { Method } from "../calls/Method.ts"
import { beyondLimit, type Failure, Status, toStatus } from "../calls/Status.ts"
import type { Arrival } from "../calls/Wire.ts"
import { findToken, parseTimeout } from "../grpc/Metadata.ts"
import { listClientUrls } from "./ClientUrls.ts"
import { answerError } from "./Errors.ts"
import { JsonRequest } from "./JsonRequest.ts"
import { JsonWire } from "./JsonWire.ts"
import { probes } from "./Probes.ts"
import { feedOnce, feedStream } from "./RequestBodies.ts"

const roots = ["/v3", "/v3beta"]

const isOfEtcd = (path: string): boolean => /^\/v3(beta)?\//.test(path) || probes.has(path)

const plainText = "Content-Type: text/plain; charset=utf-8\r\n"
const notFound: Answer = { status: 404, headers: plainText, body: "Not Found\n" }

const allowOnly = (methods: string): Answer => ({
  status: 405,
  headers: `${plainText}Allow: ${methods}\r\n`,
  body: "Method Not Allowed\n"
})

const encoded = beyondLimit("Content-Encoding is not supported: send the content as it is")

/** After this time without data, the operating system checks whether the client of a stream is still there. */
const keepAliveMs = 30_000

export class JsonServer {
  readonly #node: EtcdNode
  readonly #shared: Shared
  readonly #methods: ReadonlyMap<string, Method>

  constructor(node: EtcdNode, shared: Shared, methods: ReadonlyArray<Method>) {
    this.#node = node
    this.#shared = shared
    this.#methods = new Map(
      methods.flatMap((method) => roots.flatMap((root) => method.json.map((path) => [root + path, method] as const)))
    )
  }

  /** Passes all other paths to `handler`. */
  readonly wrap = (handler: Handler): Handler => (request, response, expectsContinue) => {
    // distkv's own routes are the hot ones.
    const target = request.url?.startsWith("/v1/") === false ? Result.getOrNull(splitTarget(request.url)) : null
    if (target === null || !isOfEtcd(target.path)) return handler(request, response, expectsContinue)
    const { connections, gate } = this.#node
    const { socket } = request
    noteResponse(socket, response)
    const arrival = this.#readArrival(request)
    const identified = gate.identify(socket, arrival.secret)
    const account = identified instanceof Caller ? identified.account : null
    const http = new JsonRequest(this.#shared, account ?? gate.anonymous, response, expectsContinue)
    if (!connections.claim(socket, account) || !admitPipelined(http.ticket, response)) return
    const serve = (): void => socket.destroyed ? undefined : this.#serve(http, target, arrival)
    // A chunked body cannot wait: Node would keep each chunk, even of one byte, as an object.
    if (request.headers["transfer-encoding"] === undefined) http.ticket.account.slices.run(serve)
    else serve()
  }

  #readArrival({ headers, socket }: IncomingMessage): Arrival {
    const { authorization = "" } = headers
    // A single word is meant as a token, though it is none of ours. etcd ignores it if it needs none.
    const isWrong = (): boolean =>
      /^\S+$/.test(authorization) && !(this.#node.gate.identify(socket, undefined) instanceof Caller)
    return {
      connection: socket,
      secret: findToken(headers["grpc-metadata-token"], authorization) ?? (isWrong() ? authorization : undefined),
      timeoutMs: parseTimeout(headers["grpc-timeout"]),
      requiresLeader: headers["grpc-metadata-hasleader"] === "true",
      traceparent: headers["traceparent"]
    }
  }

  #findMethod(path: string, { connection, secret }: Arrival): Method | undefined {
    const method = this.#methods.get(path)
    if (method?.path !== listClientUrls.path || secret !== undefined) return method
    return this.#node.gate.identify(connection, undefined) instanceof Caller ? method : listClientUrls
  }

  #serve(http: JsonRequest, target: RequestTarget, arrival: Arrival): void {
    const { request, response } = http
    const method = request.method === "POST" ? this.#findMethod(target.path, arrival) : undefined
    if (method === undefined) return this.#serveOther(http, target, arrival)
    const wire = new JsonWire(this.#node, method, http)
    const call = new Exchange(this.#node, method, wire, arrival)
    response.on("close", () => call.close())
    const refusal = this.#refuse(request, target, call.identified, "call")
    if (refusal !== undefined) return call.fail(refusal)
    call.begin()
    if (call.isOver) return
    if (method.kind !== "unary" || method.pool === "watches") {
      // Such a call may be silent for ever. Tunnels have no keep-alive of their own.
      response.on("timeout", () => undefined)
      if ("setKeepAlive" in request.socket) request.socket.setKeepAlive(true, keepAliveMs)
    }
    if (method.kind === "duplex") feedStream(call, method.request, http, wire)
    else feedOnce(call, method.request, http)
  }

  #serveOther(http: JsonRequest, target: RequestTarget, { connection, secret }: Arrival): void {
    const { request, response } = http
    const { gate, run, writeTimeoutMs } = this.#shared
    const answer = (given: Answer): void => {
      http.answer(given)
      if (!response.destroyed && response.writableLength > 0) limitWriting(response, writeTimeoutMs)
    }
    const probe = probes.get(target.path)
    if (probe === undefined) return answer(this.#methods.has(target.path) ? allowOnly("POST") : notFound)
    if (request.method !== "GET" && request.method !== "HEAD") return answer(allowOnly("GET, HEAD"))
    const refusal = this.#refuse(request, target, gate.identify(connection, secret), "probe")
    if (refusal !== undefined) return answer(answerError(toStatus(refusal), false))
    run(Effect.map(probe(this.#shared, new URLSearchParams(target.query)), answer))
  }

  /** Any content type is accepted, as `curl -d` needs. So a web page can send such a request without asking first. */
  #refuse(
    request: IncomingMessage,
    { authority }: RequestTarget,
    identified: Identified,
    kind: "call" | "probe"
  ): Failure | undefined {
    // An unknown caller may turn out to have a valid certificate once the node has caught up.
    const via = identified instanceof Caller ? identified.via : "certificate"
    const foreign = this.#shared.browserGuard.refusal(request, authority, kind, via)
    if (foreign?._tag === "Forbidden") return new Status("PermissionDenied", `distkv: ${foreign.message}`)
    return foreign ?? refuseTransfer(request)?.error ??
      (isPlain(request.headers["content-encoding"]) ? undefined : encoded)
  }
}

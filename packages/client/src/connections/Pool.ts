/** Sends HTTP requests to one endpoint, and tells whether a request may have left the process. */
import type * as http from "node:http"
import type { Socket } from "node:net"
import { hasBuiltins } from "./Builtins.ts"
import { type Endpoint, requestTo } from "./Endpoint.ts"

/** A request to one endpoint. `target` begins with a slash and is sent unchanged. */
export interface HttpCall {
  readonly method: "GET" | "PUT" | "POST" | "PATCH" | "DELETE"
  readonly target: string
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly body?: Uint8Array | string | undefined
}

export interface ReplyHeaders {
  /** `name` is in lower case. */
  get(name: string): string | null
}

/** A reply whose body is still arriving. Use either `body` or `read`. */
export interface OpenReply {
  readonly status: number
  readonly headers: ReplyHeaders
  readonly body: AsyncIterable<Uint8Array>
  readonly read: () => Promise<Uint8Array>
}

export interface Request {
  readonly reply: Promise<OpenReply>
  /** Rejects `reply`, or fails its body. A request that is not sent yet stays unsent. */
  readonly abort: () => void
  /** Keeps later requests from using the connection. Call it right after the reply was read. */
  readonly closeConnection?: () => void
}

export interface SendOptions {
  /** Called before the first byte may leave the process. */
  readonly onSend?: () => void
  /** The request does not keep the process alive once it is connected. */
  readonly isBackground?: boolean
}

export interface Pool {
  send(call: HttpCall, options?: SendOptions): Request
  close(): void
}

/** After this time without data, the operating system checks whether the other end is still there. */
const keepAliveMs = 30_000

const readAll = (message: http.IncomingMessage): Promise<Uint8Array> =>
  new Promise((resolve, reject) => {
    const pieces: Array<Uint8Array> = []
    message.on("data", (piece: Uint8Array) => pieces.push(piece)).on("error", reject).on("end", () => {
      const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0))
      let at = 0
      for (const piece of pieces) {
        bytes.set(piece, at)
        at += piece.length
      }
      resolve(bytes)
    })
  })

const toOpenReply = (message: http.IncomingMessage): OpenReply => ({
  status: message.statusCode ?? 0,
  headers: { get: (name) => message.headers[name]?.toString() ?? null },
  body: message,
  read: () => readAll(message)
})

/** Calls `next` once the socket can carry a request. */
const whenUsable = (request: http.ClientRequest, socket: Socket, next: () => void): void => {
  // The node may have closed an idle connection while this process was busy. Between these two steps, the event loop
  // reads its sockets.
  if (request.reusedSocket) return void setImmediate(() => setImmediate(next))
  if (socket.connecting) socket.once("encrypted" in socket ? "secureConnect" : "connect", next)
  else next()
}

class SocketPool implements Pool {
  readonly #endpoint: Endpoint
  #pooled: { readonly url: string; readonly certificate: string | undefined; readonly agent: http.Agent } | undefined

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  send({ body, headers, method, target }: HttpCall, { isBackground, onSend }: SendOptions = {}): Request {
    const { promise, reject, resolve } = Promise.withResolvers<OpenReply>()
    let current: http.ClientRequest | undefined
    let answer: http.IncomingMessage | undefined
    let dial: AbortController | undefined
    let isAborted = false
    const makeDialSignal = () => (dial = new AbortController()).signal
    const begin = () => {
      let isSent = false
      const options = { method, path: target, headers, agent: this.#findAgent(), makeDialSignal }
      const request = current = requestTo(this.#endpoint, options, (message) => resolve(toOpenReply(answer = message)))
      request.on("error", (cause) => request.reusedSocket && !isSent && !isAborted ? begin() : reject(cause))
      request.on("socket", (socket) => {
        dial = undefined
        whenUsable(request, socket, () => {
          if (request.destroyed || socket.destroyed) return
          if (isBackground === true) socket.unref()
          if (!request.reusedSocket) socket.setKeepAlive(true, keepAliveMs)
          isSent = true
          onSend?.()
          request.end(body)
        })
      })
    }
    begin()
    const abort = () => {
      isAborted = true
      const reason = new Error("the request was aborted")
      dial?.abort(reason)
      // Destroying the request would drop the unread rest of a complete reply, which would then just end.
      if (answer === undefined) current?.destroy()
      else answer.destroy(reason)
      reject(reason)
    }
    return { reply: promise, abort, closeConnection: () => void current?.socket?.destroy() }
  }

  close(): void {
    this.#pooled?.agent.destroy()
    this.#pooled = undefined
  }

  /** The endpoint's URL changes if its node has moved, and its certificate if that was renewed. */
  #findAgent(): http.Agent {
    const { certificate, newAgent, url } = this.#endpoint
    if (this.#pooled?.url !== url || this.#pooled.certificate !== certificate) {
      this.#pooled = { url, certificate, agent: newAgent() }
    }
    return this.#pooled.agent
  }
}

/** Not every browser can iterate over a stream. */
async function* readPieces(body: Response["body"]): AsyncGenerator<Uint8Array> {
  const reader = body?.getReader()
  for (let next = await reader?.read(); next?.done === false; next = await reader?.read()) yield next.value
}

/** `fetch` does not tell when it has connected, so each request counts as sent. */
const makeFetchPool = (endpoint: Endpoint): Pool => ({
  send: ({ body, headers, method, target }, { onSend } = {}) => {
    const controller = new AbortController()
    onSend?.()
    const init = {
      method,
      redirect: "manual",
      cache: "no-store",
      signal: controller.signal,
      headers: { ...endpoint.headers, ...headers },
      body: body ?? null
    } as const
    const reply = fetch(endpoint.url + target, init).then((response): OpenReply => ({
      status: response.status,
      headers: response.headers,
      body: readPieces(response.body),
      read: async () => new Uint8Array(await response.arrayBuffer())
    }))
    return { reply, abort: () => controller.abort() }
  },
  close: () => undefined
})

export const makePool = (endpoint: Endpoint): Pool => hasBuiltins ? new SocketPool(endpoint) : makeFetchPool(endpoint)

/** Opens the WebSocket that carries frames. It sends no credentials: the token belongs in the first message. */
import type { Socket } from "node:net"
import type { Channel } from "../calls/Channel.ts"
import type { Failure } from "../calls/Link.ts"
import { framesPath, maxMessageBytes } from "../frames/Frames.ts"
import type { DialOptions } from "./Agents.ts"
import { hasBuiltins } from "./Builtins.ts"
import type { Endpoint } from "./Endpoint.ts"
import { describeCause, explainLoss } from "./Losses.ts"
import { makePool } from "./Pool.ts"

/** The rejection of `openChannel`. */
export class NoChannel extends Error {
  /** True if the endpoint speaks HTTP but refuses the upgrade, as a proxy may. */
  readonly isRefused: boolean
  /** `Unreachable`, or `Forbidden` if the node has refused the SSH key. */
  readonly failure: Failure

  constructor(failure: Failure, isRefused: boolean) {
    super(failure.message)
    this.failure = failure
    this.isRefused = isRefused
  }
}

/** `unclear` may be a proxy that cannot upgrade, or one whose node is down. */
interface Miss {
  readonly kind: "refused" | "unreachable" | "unclear"
  readonly cause: unknown
}

/** Keeps what arrives before `listen` has returned, such as the goodbye of a node that is closing. */
class Inbox {
  #onMessage: (message: Uint8Array) => void = (message) => void this.#early.push(message)
  #onClose: ((detail: string) => void) | undefined
  readonly #early: Array<Uint8Array> = []
  #detail: string | undefined
  #isMuted = false

  readonly listen: Channel["listen"] = (onMessage, onClose) =>
    queueMicrotask(() => {
      this.#onMessage = onMessage
      this.#onClose = onClose
      for (const message of this.#early.splice(0)) this.receive(message)
      if (this.#detail !== undefined && !this.#isMuted) onClose(this.#detail)
    })

  receive(message: Uint8Array): void {
    if (!this.#isMuted) this.#onMessage(message)
  }

  end(detail: string): void {
    if (this.#isMuted || this.#detail !== undefined) return
    this.#detail = detail
    this.#onClose?.(detail)
  }

  mute(): void {
    this.#isMuted = true
  }
}

const describeClose = (url: string, reason: string): string =>
  `the connection to ${url} was lost: ${reason === "" ? "it was closed" : reason}`

const judgeStatus = (status: number, contentType: string | undefined): Miss => {
  const isPassing = status >= 500 || status === 408 || status === 429
  const kind = !isPassing ? "refused" : contentType === "application/problem+json" ? "unreachable" : "unclear"
  return { kind, cause: `it answered the upgrade to a WebSocket with status ${status}` }
}

const openWithSockets = async (endpoint: Endpoint, signal: AbortSignal): Promise<Channel | Miss> => {
  const { WebSocket } = await import("ws")
  if (signal.aborted) return { kind: "unreachable", cause: signal.reason }
  const { route, url } = endpoint
  const dial = new AbortController()
  const options: DialOptions = { makeDialSignal: () => dial.signal }
  const inbox = new Inbox()
  let socket: Socket | undefined
  let isConnected = false
  const ws = new WebSocket((route.tunnels !== undefined ? "http://localhost" : url) + framesPath, {
    ...options,
    agent: endpoint.newAgent(),
    perMessageDeflate: false,
    maxPayload: maxMessageBytes,
    finishRequest: (request) => void request.on("finish", () => (isConnected = true)).end()
  })
  const { promise, resolve } = Promise.withResolvers<Channel | Miss>()
  const close = () => {
    inbox.mute()
    if (!isConnected) dial.abort()
    ws.terminate()
  }
  const abort = () => {
    resolve({ kind: "unreachable", cause: signal.reason })
    close()
  }
  signal.addEventListener("abort", abort)
  ws.on("upgrade", (reply) => (socket = reply.socket))
  ws.on("unexpected-response", (_, reply) => {
    resolve(judgeStatus(reply.statusCode ?? 0, reply.headers["content-type"]))
    close()
  })
  ws.on("error", (cause) => {
    resolve({ kind: isConnected ? "unclear" : "unreachable", cause })
    inbox.end(describeClose(url, describeCause(cause)))
  })
  ws.on("close", (_, reason) => inbox.end(describeClose(url, reason.toString())))
  ws.on("message", (message) => inbox.receive(message as Uint8Array))
  ws.on("open", () =>
    resolve({
      send: (message, written) => ws.send(message, written),
      listen: inbox.listen,
      hold: (isHeld) => void (isHeld ? socket?.ref() : socket?.unref()),
      close
    }))
  return await promise.finally(() => signal.removeEventListener("abort", abort))
}

/** The standard WebSocket tells neither why it has failed, nor when a message is written. */
const openStandard = ({ url }: Endpoint, signal: AbortSignal): Promise<Channel | Miss> => {
  const { promise, resolve } = Promise.withResolvers<Channel | Miss>()
  const inbox = new Inbox()
  const ws = new WebSocket(url.replace(/^http/, "ws") + framesPath)
  ws.binaryType = "arraybuffer"
  const close = () => {
    inbox.mute()
    ws.close()
  }
  const abort = () => {
    resolve({ kind: "unreachable", cause: signal.reason })
    close()
  }
  const end = (reason: string) => {
    resolve({ kind: "unclear", cause: "no WebSocket could be opened" })
    inbox.end(describeClose(url, reason))
  }
  const send: Channel["send"] = (message, written) => {
    ws.send(message)
    if (written !== undefined) queueMicrotask(written)
  }
  signal.addEventListener("abort", abort)
  ws.addEventListener("error", () => end(""))
  ws.addEventListener("close", ({ reason }) => end(reason))
  ws.addEventListener("message", ({ data }) => inbox.receive(new Uint8Array(data as ArrayBuffer)))
  ws.addEventListener("open", () => resolve({ send, listen: inbox.listen, hold: () => undefined, close }))
  return promise.finally(() => signal.removeEventListener("abort", abort))
}

const answersHttp = async (endpoint: Endpoint, signal: AbortSignal): Promise<boolean> => {
  const pool = makePool(endpoint)
  const { abort, reply } = pool.send({ method: "GET", target: "/livez" })
  signal.addEventListener("abort", abort)
  const status = await reply.then((head) => head.status, () => 0)
  signal.removeEventListener("abort", abort)
  abort()
  pool.close()
  return status === 200
}

const openAny = async (endpoint: Endpoint, signal: AbortSignal): Promise<Channel | Miss> => {
  if (signal.aborted) return { kind: "unreachable", cause: signal.reason }
  return await (hasBuiltins ? openWithSockets(endpoint, signal) : openStandard(endpoint, signal))
}

/**
 * Rejects only with `NoChannel`. It has no time limit: `signal` ends the attempt, and has no effect on an open channel.
 * The channel begins as held.
 */
export const openChannel = async (endpoint: Endpoint, signal: AbortSignal): Promise<Channel> => {
  // A runtime may have no WebSocket, or forbid it.
  const opened = await openAny(endpoint, signal).catch((cause: unknown): Miss => ({ kind: "unclear", cause }))
  if (!("kind" in opened)) return opened
  const isRefused = opened.kind === "refused" ||
    (opened.kind === "unclear" && !signal.aborted && await answersHttp(endpoint, signal))
  throw new NoChannel(explainLoss(endpoint, opened.cause), isRefused)
}

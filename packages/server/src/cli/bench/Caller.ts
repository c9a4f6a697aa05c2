/** One client's connection to one node. It waits for each reply before the next call. */
import { type Endpoint, errorOf, requestTo } from "@distkv/client/internal"
import { Effect } from "effect"
import type { Agent, IncomingMessage } from "node:http"

/** The number of bytes of an error reply that are read to find its code. */
const maxProblemBytes = 65_536

/** The error code in a reply; `HTTP 502`, for example, if the reply does not come from a node. */
const parseErrorCode = (status: number, body: Buffer): string => errorOf(body.toString())?._tag ?? `HTTP ${status}`

/** The additional time in which a node can report a timeout. */
const graceMs = 1000

export class Caller {
  private readonly agent: Agent
  private readonly endpoint: Endpoint
  private readonly timeoutMs: number

  constructor(endpoint: Endpoint, timeoutMs: number) {
    this.endpoint = endpoint
    this.agent = endpoint.newAgent()
    this.agent.maxSockets = 1
    this.timeoutMs = timeoutMs
  }

  /** Undefined for success; otherwise the error code, or `no reply` if none came in time. */
  call(method: "GET" | "PUT", path: string, body: Uint8Array | undefined): Effect.Effect<string | undefined> {
    return Effect.callback((resume) => {
      const settle = (code: string | undefined) => resume(Effect.succeed(code))
      const asked = requestTo(
        this.endpoint,
        {
          method,
          path: `${path}${path.includes("?") ? "&" : "?"}timeout=${this.timeoutMs}ms`,
          agent: this.agent,
          timeout: this.timeoutMs + graceMs,
          ...body === undefined
            ? {}
            : { headers: { "content-type": "application/octet-stream", "content-length": body.length } }
        },
        (reply) => this.finish(reply, settle)
      )
      asked.on("timeout", () => asked.destroy(new Error("no reply in time")))
      asked.on("error", () => settle("no reply"))
      asked.end(body)
      return Effect.sync(() => void asked.destroy())
    })
  }

  close(): void {
    this.agent.destroy()
  }

  private finish(reply: IncomingMessage, settle: (code: string | undefined) => void): void {
    const status = reply.statusCode ?? 0
    reply.on("error", () => settle("no reply"))
    if (status >= 200 && status < 300) {
      reply.on("end", () => settle(undefined)).resume()
      return
    }
    const pieces: Array<Buffer> = []
    let bytes = 0
    reply.on("data", (piece: Buffer) => {
      bytes += piece.length
      if (bytes <= maxProblemBytes) pieces.push(piece)
    })
    reply.on("end", () => settle(parseErrorCode(status, Buffer.concat(pieces))))
  }
}

/** HTTP requests to a node that may fail at any moment. */
import { type Agent, request } from "node:http"

export interface Reply {
  readonly status: number
  readonly body: string
  readonly revision: number
}

export class Unanswered extends Error {
  /** True if no part of the request can have reached a node. */
  readonly unsent: boolean
  readonly code: string

  constructor(unsent: boolean, code: string) {
    super(code)
    this.unsent = unsent
    this.code = code
  }
}

/** Makes one HTTP request. Fails with `Unanswered` if no complete reply arrives. */
export const sendRequest = (
  agent: Agent,
  base: string,
  method: string,
  path: string,
  limitMs: number,
  body?: string | Buffer,
  headers: Readonly<Record<string, string>> = {}
): Promise<Reply> =>
  new Promise((resolve, reject) => {
    const { hostname, port } = new URL(base)
    let connected = false
    const size: Record<string, string | number> = body === undefined
      ? {}
      : { "Content-Length": Buffer.byteLength(body) }
    const sent = request({ agent, hostname, port, method, path, headers: { ...headers, ...size } }, (response) => {
      let text = ""
      response.setEncoding("utf8")
      response.on("data", (chunk: string) => text += chunk)
      response.on("end", () => {
        clearTimeout(timer)
        resolve({
          status: response.statusCode ?? 0,
          body: text,
          revision: Number(response.headers["distkv-revision"] ?? Number.NaN)
        })
      })
    })
    const timer = setTimeout(() => sent.destroy(new Unanswered(!connected, "timeout")), limitMs)
    sent.on("socket", (socket) => {
      if (!socket.connecting) connected = true
      else socket.once("connect", () => (connected = true))
    })
    sent.on("error", (error: NodeJS.ErrnoException) => {
      clearTimeout(timer)
      reject(error instanceof Unanswered ? error : new Unanswered(!connected, error.code ?? error.message))
    })
    sent.on("close", () => reject(new Unanswered(!connected, "closed")))
    sent.end(body)
  })

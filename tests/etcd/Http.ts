/** HTTP requests with an authority of one's own, which `fetch` does not take. */
import type { Identity } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { type IncomingMessage, request as plainRequest } from "node:http"
import { request as secureRequest } from "node:https"
import { text } from "node:stream/consumers"
import { Mismatch } from "./Judge.ts"

export interface Request {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | undefined
  /** The file of the server's authority. */
  readonly ca?: string | undefined
  readonly identity?: Identity | undefined
  /** For the whole exchange. Default: 70 s. */
  readonly limitMs?: number
}

export interface Reply {
  readonly status: number
  readonly body: string
}

/** Resolves when the headers of the reply have come. */
export const open = (url: string, request: Request = {}): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { body, ca, headers = {}, identity, limitMs = 70_000, method = "GET" } = request
    const options = {
      method,
      headers,
      signal: AbortSignal.timeout(limitMs),
      ...ca === undefined ? {} : { ca: readFileSync(ca) },
      ...identity === undefined ? {} : { cert: readFileSync(identity.cert), key: readFileSync(identity.key) }
    }
    const send = url.startsWith("https:") ? secureRequest : plainRequest
    send(url, options, resolve).on("error", reject).end(body)
  })

export const exchange = async (url: string, request: Request = {}): Promise<Reply> => {
  const response = await open(url, request)
  return { status: response.statusCode ?? 0, body: await text(response) }
}

/** Returns the body of a successful reply, and throws for any other. */
export const readBody = async (url: string, request: Request = {}): Promise<string> => {
  const { body, status } = await exchange(url, request)
  if (status >= 300) throw new Mismatch(`${request.method ?? "GET"} ${url}: ${status} ${body.slice(0, 600)}`)
  return body
}

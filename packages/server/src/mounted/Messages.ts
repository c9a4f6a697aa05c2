/** The requests and replies of a mounted dashboard, in a form that fits both Node's servers and `fetch`. */
import type { IncomingMessage, ServerResponse } from "node:http"
import { pipeline, Readable } from "node:stream"
import type { Answer } from "../http/protocol/Answer.ts"
import { pairsOf } from "../http/protocol/Head.ts"

export interface Incoming {
  /** The request as the application has passed it. */
  readonly original: object
  readonly method: string
  /** The part of the URL after `?`. */
  readonly search: string
  readonly header: (name: string) => string | undefined
  /** Null if a parser of the application has taken the bytes. */
  readonly openBody: () => Readable | null
}

export interface Reply {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Answer["body"] | Readable
}

/** `no-transform` keeps the application's compression from holding back a watch. */
export const privateHeaders: Reply["headers"] = {
  "Cache-Control": "no-store, no-transform",
  "X-Content-Type-Options": "nosniff"
}

export const toReply = ({ body, headers, status }: Answer): Reply => {
  const pairs = pairsOf(headers)
  const named = pairs.flatMap((name, at) => at % 2 === 0 && name !== "Connection" ? [[name, pairs[at + 1]!]] : [])
  return { status, headers: { ...Object.fromEntries(named), ...privateHeaders }, body }
}

export const readNodeRequest = (request: IncomingMessage & { readonly body?: unknown }): Incoming => ({
  original: request,
  method: request.method ?? "GET",
  search: /\?(.*)/.exec(request.url ?? "")?.[1] ?? "",
  header: (name) =>
    (request.headers[name] ?? (name === "host" ? request.headers[":authority"] : undefined))?.toString(),
  openBody: () =>
    Buffer.isBuffer(request.body) ? Readable.from([request.body]) : request.readableDidRead ? null : request
})

/** Our headers replace those that a middleware has set, such as helmet's Content-Security-Policy. */
export const writeNodeReply = (response: ServerResponse, { body, headers, status }: Reply): void => {
  response.writeHead(status, headers)
  // If either side breaks off, `pipeline` destroys the other, and nobody is left to tell.
  if (!(body instanceof Readable)) response.end(body)
  else if (response.destroyed) body.destroy()
  else pipeline(body, response, () => undefined)
}

export const readWebRequest = (request: Request): Incoming => {
  const { host, search } = new URL(request.url)
  return {
    original: request,
    method: request.method,
    search: search.slice(1),
    header: (name) => request.headers.get(name) ?? (name === "host" ? host : undefined),
    openBody: () => request.bodyUsed ? null : Readable.from(request.body ?? [])
  }
}

export const toWebResponse = ({ body, headers, status }: Reply): Response =>
  new Response((body instanceof Readable ? Readable.toWeb(body) : body) as ConstructorParameters<typeof Response>[0], {
    status,
    headers
  })

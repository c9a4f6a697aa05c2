/** Turns `POST …?method=PUT` into `PUT …`, and the same for `DELETE`, before anything else reads the request. */
import { methodHeader, methodParameter } from "@distkv/client/internal"
import type { IncomingMessage } from "node:http"
import type { HeaderLines } from "./Head.ts"

const overrides: ReadonlyMap<string, string> = new Map(
  ["PUT", "DELETE"].map((method) => [`${methodParameter}=${method}`, method])
)

const overridden = new WeakSet<IncomingMessage>()

/** Any other value of the parameter stays in the query, so the route refuses it. */
export const unwrapMethod = (request: IncomingMessage): void => {
  const { method, url = "" } = request
  const start = method === "POST" ? url.indexOf("?") + 1 : 0
  if (start === 0 || !url.includes(`${methodParameter}=`, start)) return
  const parts = url.slice(start).split("&")
  const at = parts.findIndex((part) => overrides.has(part))
  if (at < 0) return
  request.method = overrides.get(parts.splice(at, 1)[0]!)
  request.url = url.slice(0, start) + parts.join("&")
  overridden.add(request)
}

/** The header that tells a client that its request was understood. */
export const describeOverride = (request: IncomingMessage): HeaderLines =>
  overridden.has(request) ? `${methodHeader}: ${request.method}\r\n` : ""

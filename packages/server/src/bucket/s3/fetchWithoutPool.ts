/**
 * A `fetch` that also works while the host keeps libuv's pool full. Node's own looks up names there, so it is used only
 * while the pool answers. It is the first choice because it follows the process's settings, such as a proxy.
 * It takes no certificate authorities, so it is not used with those either.
 */
import { lookUpForSocket, names } from "@distkv/transport-ssh/internal"
import * as http from "node:http"
import * as https from "node:https"
import { isIP } from "node:net"
import { buffer } from "node:stream/consumers"

const sendRequest = (url: URL, options: https.RequestOptions, body: Uint8Array): Promise<http.IncomingMessage> =>
  new Promise((resolve, reject) => {
    let isAnswered = false
    const request = (url.protocol === "https:" ? https : http).request(url, options, (reply) => {
      isAnswered = true
      resolve(reply)
    })
    // MinIO closes a connection after a failed condition without a word, and the next request may have taken it.
    request.on("error", (error: NodeJS.ErrnoException) => {
      const wasClosed = !isAnswered && request.reusedSocket && (error.code === "ECONNRESET" || error.code === "EPIPE")
      if (wasClosed) resolve(sendRequest(url, options, body))
      else reject(error)
    }).end(body)
  })

const requestWithOwnLookup = async (url: URL, init: RequestInit, ca: string | undefined): Promise<Response> => {
  const request = new Request(url, init)
  const body = new Uint8Array(await request.arrayBuffer())
  const options = { method: request.method, headers: Object.fromEntries(request.headers), lookup: lookUpForSocket }
  const reply = await sendRequest(url, { ...options, ca, signal: init.signal ?? undefined }, body)
  const bytes = await buffer(reply)
  const headers = Object.entries(reply.headers).map(([name, value]): [string, string] => [name, String(value)])
  return new Response(bytes.length === 0 ? null : new Uint8Array(bytes), { status: reply.statusCode!, headers })
}

/** `authorities` has the PEM certificates to trust, if those are not the default ones. */
export const fetchWithoutPool = async (target: string, given: RequestInit, authorities?: string): Promise<Response> => {
  const url = new URL(target)
  const init = { ...given, headers: new Headers(given.headers) }
  // A compressed reply would be inflated in the pool.
  init.headers.set("accept-encoding", "identity")
  const needsOwnRequest = (authorities !== undefined && url.protocol === "https:") ||
    (isIP(url.hostname) === 0 && await names.isPoolFull())
  return await (needsOwnRequest ? requestWithOwnLookup(url, init, authorities) : fetch(target, init))
}

/**
 * A `fetch` that also works while the host keeps libuv's pool full. Node's own looks up names there, so it is used only
 * while the pool answers. It is the first choice because it follows the process's settings, such as a proxy.
 */
import { lookUpForSocket, names } from "@distkv/transport-ssh/internal"
import * as http from "node:http"
import * as https from "node:https"
import { isIP } from "node:net"
import { buffer } from "node:stream/consumers"

const requestWithOwnLookup = async (url: URL, init: RequestInit): Promise<Response> => {
  const request = new Request(url, init)
  const body = new Uint8Array(await request.arrayBuffer())
  const reply = await new Promise<http.IncomingMessage>((resolve, reject) => {
    const options = { method: request.method, headers: Object.fromEntries(request.headers), lookup: lookUpForSocket }
    const protocol = url.protocol === "https:" ? https : http
    protocol.request(url, { ...options, signal: init.signal ?? undefined }, resolve).on("error", reject).end(body)
  })
  const bytes = await buffer(reply)
  const headers = Object.entries(reply.headers).map(([name, value]): [string, string] => [name, String(value)])
  return new Response(bytes.length === 0 ? null : new Uint8Array(bytes), { status: reply.statusCode!, headers })
}

export const fetchWithoutPool = async (target: string, given: RequestInit): Promise<Response> => {
  const url = new URL(target)
  const init = { ...given, headers: new Headers(given.headers) }
  // A compressed reply would be inflated in the pool.
  init.headers.set("accept-encoding", "identity")
  const wouldWait = isIP(url.hostname) === 0 && await names.isPoolFull()
  return await (wouldWait ? requestWithOwnLookup(url, init) : fetch(target, init))
}

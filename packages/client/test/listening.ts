/** A server in place of a node. */
import { Effect } from "effect"
import * as http from "node:http"
import type * as net from "node:net"

/** Starts a server, and returns its URL. */
export const serve = (handler: http.RequestListener) =>
  Effect.map(
    Effect.acquireRelease(
      Effect.callback<http.Server>((resume) => {
        const server = http.createServer(handler)
        server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
      }),
      (server) => Effect.sync(() => server.close().closeAllConnections())
    ),
    (server) => `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`
  )

/**
 * Starts a server in place of a node that has no WebSockets, and returns its URL. `seen` gets the targets of the
 * requests. It passes the client's probes by itself, unless `isStopped` is set.
 */
export const listening = (seen: Array<string>, handler: http.RequestListener, isStopped = false) =>
  serve((request, response) => {
    if (request.url === "/readyz" || request.url === "/v1/frames") {
      if (!isStopped) response.writeHead(request.url === "/readyz" ? 200 : 404).end()
      return
    }
    seen.push(request.url ?? "")
    handler(request, response)
  })

/** Closes a server without interrupting its clients. */
import { Effect } from "effect"
import type { Server } from "node:http"
import * as net from "node:net"
import type { HttpListener } from "./listener/HttpListener.ts"
import type { Shared } from "./serving/Serving.ts"

/**
 * For this time, requests on open connections are answered with `Connection: close`. If the connections were closed
 * immediately, requests that are already on their way would be reset.
 */
const partingMs = 500

/** Closes the connections of the server, after `limitMs` at the latest. */
export const drain = (
  shared: Shared,
  { connections, server }: HttpListener["Service"],
  limitMs: number
): Effect.Effect<void> => {
  // The timer may fire late, so requests that have arrived in the meantime are served first.
  const parting = Effect.sleep(Math.min(partingMs, limitMs / 2)).pipe(
    Effect.andThen(endOfTurn),
    Effect.andThen(Effect.sync(() => server.closeIdleConnections()))
  )
  return Effect.andThen(endOfTurn, stopListening(shared, server)).pipe(
    // The server does not wait for tunnels.
    Effect.andThen(connections.closed),
    Effect.raceFirst(Effect.andThen(parting, Effect.never)),
    Effect.timeoutOrElse({
      duration: limitMs,
      orElse: () => Effect.sync(() => connections.destroy())
    })
  )
}

/** Connections that are not accepted yet are reset when the server stops listening. At the end of a turn, few are. */
const endOfTurn = Effect.callback<void>((resume) => void setImmediate(() => resume(Effect.void)))

/**
 * Stops accepting connections, and waits until all are closed. Answers close their connections only after that;
 * otherwise clients could connect again and be reset. The HTTP server's own `close` would also close idle connections.
 */
const stopListening = (shared: Shared, server: Server): Effect.Effect<void> =>
  Effect.callback<void>((resume) => {
    if (server.listening) net.Server.prototype.close.call(server, () => resume(Effect.void))
    else resume(Effect.void)
    shared.state.draining = true
    for (const end of shared.endless) end()
  })

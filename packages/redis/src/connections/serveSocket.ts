import { formatHostPort } from "@distkv/core/internal"
import type { Socket } from "node:net"
import type { Forwarder } from "./Forwarder.ts"
import type { LogIn } from "./Login.ts"

/** Serves a client on a TCP or TLS socket, which must allow half-open connections. */
export const serveSocket = (forwarder: Pick<Forwarder, "accept">, socket: Socket, logIn: LogIn): void => {
  // A client that resets its connection is no news, and `close` follows.
  socket.on("error", () => socket.destroy())
  const connection = forwarder.accept({
    addresses: {
      address: formatHostPort({ host: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 }),
      localAddress: formatHostPort({ host: socket.localAddress ?? "", port: socket.localPort ?? 0 })
    },
    logIn,
    write: (bytes, written) => void socket.write(bytes, "latin1", written),
    setPaused: (isPaused) => void (isPaused ? socket.pause() : socket.resume()),
    end: () => socket.resume().destroySoon(),
    destroy: () => void socket.destroy()
  })
  if (connection === null) return socket.end("-ERR max number of clients reached\r\n").destroySoon()
  socket.on("data", (chunk: Buffer) => connection.receive(chunk))
  if (socket.readableEnded) connection.endInput()
  else socket.once("end", () => connection.endInput())
  socket.once("close", () => connection.destroy())
}

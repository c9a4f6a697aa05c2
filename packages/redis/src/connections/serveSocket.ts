import { formatHostPort } from "@distkv/core/internal"
import type { Socket } from "node:net"
import type { OutputTarget } from "./ClientOutput.ts"
import type { Forwarder } from "./Forwarder.ts"
import type { LogIn } from "./Login.ts"

/** A callback costs a stream a further tick, so a write that will probably end at once has none. TLS always waits. */
export const makeWriter = (socket: Socket): OutputTarget["write"] => {
  const isPlain = !("encrypted" in socket)
  return (text, written) => {
    const mayEndAtOnce = isPlain && typeof text === "string" && socket.writableLength === 0
    socket.write(text, "latin1", mayEndAtOnce ? undefined : written)
    if (!mayEndAtOnce) return false
    if (socket.writableLength === 0) return true
    // Writes end in their order, so an empty one tells when the text is gone.
    socket.write("", "latin1", written)
    return false
  }
}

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
    write: makeWriter(socket),
    setPaused: (isPaused) => void (isPaused ? socket.pause() : socket.resume()),
    end: () => socket.resume().destroySoon(),
    destroy: () => void socket.destroy()
  })
  if (connection === null) return socket.end("-ERR max number of clients reached\r\n").destroySoon()
  socket.on("data", (chunk: Buffer) => connection.receive(chunk)).resume()
  if (socket.readableEnded) connection.endInput()
  else socket.once("end", () => connection.endInput())
  socket.once("close", () => connection.destroy())
}

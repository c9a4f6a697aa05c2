/** Ends an accepted connection that answers no pings. ssh2 does the same, but its timer keeps the process alive. */
import type { Socket } from "node:net"
import type { Connection } from "ssh2"

const intervalMs = 15_000
const maxUnanswered = 3

/** Call it before adding a listener for `ready`, since it removes the one with which ssh2 starts its timer. */
export const replaceKeepalive = (connection: Connection, socket: Socket): void => {
  const protocol: { readonly ping: () => void } = Reflect.get(connection, "_protocol")
  connection.removeAllListeners("ready").once("ready", () => {
    let bytesRead = socket.bytesRead
    let unanswered = 0
    const timer = setInterval(() => {
      unanswered = socket.bytesRead === bytesRead ? unanswered + 1 : 0
      bytesRead = socket.bytesRead
      if (unanswered > maxUnanswered) socket.destroy(new Error("it has answered no ping"))
      else if (unanswered > 0 && socket.writable) protocol.ping()
    }, intervalMs).unref()
    const stop = (): void => clearInterval(timer)
    connection.on("end", stop).on("close", stop)
  })
}

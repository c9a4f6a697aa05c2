// Sends one command to REDIS_URL. As a program, it sends its arguments, and prints the reply.
import { connect } from "node:net"
import { text } from "node:stream/consumers"

/** Returns the last line of the reply. */
export const call = async (/** @type {string} */ command) => {
  const { password, port } = new URL(process.env["REDIS_URL"] ?? "")
  const socket = connect(Number(port), "127.0.0.1")
  socket.write(`AUTH ${password}\r\n${command}\r\nQUIT\r\n`)
  return (await text(socket)).split("\r\n").at(-3)
}

if (import.meta.main) console.log(await call(process.argv.slice(2).join(" ")))

import { connect } from "node:net"
import { text } from "node:stream/consumers"

/** Sends commands as lines, and returns the lines of the replies, joined by spaces. */
export const askRedis = async (url: string, commands: ReadonlyArray<string>): Promise<string> => {
  const { hostname: host, port } = new URL(url)
  const socket = connect({ host, port: Number(port) })
  socket.write([...commands, "QUIT", ""].join("\r\n"))
  return (await text(socket)).split("\r\n").slice(0, -2).join(" ")
}

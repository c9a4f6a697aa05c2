import { connect } from "node:net"
import { text } from "node:stream/consumers"
import * as tls from "node:tls"

/** Sends commands as lines, and returns the lines of the replies. With `ca`, it uses TLS. */
export const askRedis = async (url: string, commands: ReadonlyArray<string>, ca?: Buffer): Promise<Array<string>> => {
  const { hostname: host, port } = new URL(url)
  const socket = ca === undefined
    ? connect({ host, port: Number(port) })
    : tls.connect({ host, port: Number(port), ca })
  socket.write([...commands, "QUIT", ""].join("\r\n"))
  return (await text(socket)).split("\r\n").slice(0, -2)
}

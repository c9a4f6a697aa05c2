/** Accepts TCP connections and ignores them. It is the baseline for what a flood costs the machine. */
import { createServer } from "node:net"

const server = createServer((socket) => {
  socket.on("error", () => undefined)
  socket.resume()
})
server.listen(Number(process.argv[3]), process.argv[2])
process.on("disconnect", () => process.exit())

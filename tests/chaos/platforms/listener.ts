/** Opens a port on the loopback of this network namespace, and hands it to the parent. */
import { createServer } from "node:net"

const server = createServer().listen(Number(process.argv[2]), "127.0.0.1", () => {
  process.send?.("listening", server, {}, () => process.exit(0))
})

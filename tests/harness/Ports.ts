/** Ports for programs that must know their addresses before they start. */
import { randomInt } from "node:crypto"
import { createServer } from "node:net"

/** Below the ports that the system gives to connections, so that none is taken while its program is down. */
const range = [20_000, 32_000] as const

const drawn = new Set<number>()

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer().once("error", () => resolve(false))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)))
  })

/** Draws a free port on loopback. This process never gets the same one twice. */
export const drawPort = async (): Promise<number> => {
  for (let attempt = 0; attempt < 1000; attempt++) {
    const port = randomInt(...range)
    if (drawn.has(port)) continue
    drawn.add(port)
    if (await isFree(port)) return port
  }
  throw new Error(`no port between ${range.join(" and ")} is free`)
}

/** Ports for programs that must know their addresses before they start. */
import { randomInt } from "node:crypto"
import { createServer } from "node:net"

/**
 * Below the ports that the system gives to connections, and those that distkv's commands and the examples draw without
 * a reservation. So none is taken while its program is down.
 */
const range = [14_000, 20_000] as const

const drawn = new Set<number>()

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer().once("error", () => resolve(false))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)))
  })

/**
 * Reserves a port until this process ends, and tells whether no other had reserved it. A drawn port looks free while
 * its program starts or is down. The reservation is an abstract socket, which only Linux has, and which leaves no file.
 */
export const reservePort = async (port: number): Promise<boolean> =>
  process.platform !== "linux" || await new Promise<boolean>((resolve, reject) => {
    createServer()
      .once("error", (error: NodeJS.ErrnoException) => error.code === "EADDRINUSE" ? resolve(false) : reject(error))
      .listen(`\0distkv-test-port-${port}`, () => resolve(true))
      .unref()
  })

/** Draws a free port on loopback. This process never gets the same one twice, and on Linux neither does another. */
export const drawPort = async (): Promise<number> => {
  for (let attempt = 0; attempt < 1000; attempt++) {
    const port = randomInt(...range)
    if (drawn.has(port)) continue
    drawn.add(port)
    if (await reservePort(port) && await isFree(port)) return port
  }
  throw new Error(`no port between ${range.join(" and ")} is free`)
}

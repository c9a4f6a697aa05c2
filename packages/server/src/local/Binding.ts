/** Listens on a new local socket. */
import { describeThrown, trackHandle } from "@distkv/core/internal"
import { chmodSync } from "node:fs"
import { createServer, type Server, type Socket } from "node:net"
import { listPlaces, makeSocketFolder, removeSocketFolder } from "./SocketFolder.ts"

export interface Bound {
  readonly path: string
  /** Open connections stay. */
  readonly close: () => void
}

export interface Acceptor {
  readonly accept: (socket: Socket) => void
  /** Accepting can fail, for example without free descriptors. This loses only the connection. */
  readonly fail: (error: Error) => void
}

const listen = (server: Server, path: string): Promise<void> =>
  new Promise((resolve, reject) => {
    // A worker of `node:cluster` would otherwise have its primary listen, which outlives it.
    server.once("error", reject).listen({ path, exclusive: true }, () => {
      server.off("error", reject)
      resolve()
    })
  })

const bindIn = async (place: string, { accept, fail }: Acceptor): Promise<Bound> => {
  const path = makeSocketFolder(place)
  const server = createServer((socket) => accept(trackHandle(socket)))
  const close = (): void => {
    if (server.listening) server.close()
    removeSocketFolder(path)
  }
  try {
    await listen(server, path)
    trackHandle(server).on("error", fail)
    chmodSync(path, 0o600)
    return { path, close }
  } catch (cause) {
    close()
    throw cause
  }
}

/** Uses the first of the places that works. Rejects with the reasons of all. */
export const bind = async (acceptor: Acceptor, places?: ReadonlyArray<string>): Promise<Bound> => {
  if (process.platform === "win32") throw new Error("Node has no Unix sockets on Windows")
  const reasons: Array<string> = []
  for (const place of places ?? listPlaces()) {
    try {
      return await bindIn(place, acceptor)
    } catch (cause) {
      reasons.push(`${place}: ${describeThrown(cause)}`)
    }
  }
  throw new Error(`${reasons.join("; ")}; set TMPDIR to a local folder that this user can write to`)
}

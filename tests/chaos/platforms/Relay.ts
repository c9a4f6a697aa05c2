/** Makes the S3 server, which listens on the sandbox's loopback, appear on the loopback of each host. */
import { inNamespace, spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { connect, type Server, type Socket } from "node:net"
import { join } from "node:path"
import type { Host } from "../replicas/Hosts.ts"

export class Relay {
  private readonly port: number
  private readonly sockets = new Set<Socket>()
  private isAway = false

  constructor(port: number) {
    this.port = port
  }

  async attach({ name }: Host): Promise<void> {
    const command = inNamespace(name, [process.execPath, join(import.meta.dirname, "listener.ts"), String(this.port)])
    const child = spawnChild(command, { stdio: ["ignore", "inherit", "inherit", "ipc"] })
    const exited = once(child, "exit")
    const [, server] = await once(child, "message") as [unknown, Server]
    server.on("connection", (socket) => this.serve(socket))
    await exited
  }

  /** Breaks all connections. While the server is away, new ones get no answer. */
  setAway(isAway: boolean): void {
    this.isAway = isAway
    for (const socket of this.sockets) socket.destroy()
  }

  private serve(socket: Socket): void {
    this.sockets.add(socket)
    socket.setNoDelay().on("error", () => socket.destroy()).on("close", () => this.sockets.delete(socket))
    if (this.isAway) return
    const upstream = connect({ host: "127.0.0.1", port: this.port, noDelay: true }).on("error", () => socket.destroy())
    socket.on("close", () => upstream.destroy()).pipe(upstream).pipe(socket)
  }
}

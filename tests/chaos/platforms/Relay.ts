/** Makes the S3 server, which listens on the sandbox's loopback, appear on the loopback of each host. */
import { inNamespace, spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net"
import { join } from "node:path"
import type { Host } from "../replicas/Hosts.ts"

/** The time that a bucket in the same region takes for a small request, in milliseconds. */
export const usualDelayMs = 30

/** A client sends no request before the last is answered, so each one begins a chunk. */
const requestLine = /^(GET|PUT|DELETE) \/\S* HTTP\/1\.1\r\n/

export class Relay {
  /** The requests so far, as S3 prices them: a put or a list costs as much as twelve reads. */
  readonly requests = { puts: 0, lists: 0, reads: 0, deletions: 0 }
  /** Requests on later connections take this much longer to reach the server. A killed client's never arrive. */
  delayMs = 0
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

  /** Opens a port on the sandbox's own loopback, and returns its URL. */
  async listen(): Promise<string> {
    const server = createServer((socket) => this.serve(socket)).listen(0, "127.0.0.1")
    await once(server, "listening")
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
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
    socket.on("close", () => upstream.destroy()).on("data", (chunk: Buffer) => this.count(chunk))
    upstream.pipe(socket)
    const { delayMs } = this
    if (delayMs === 0) socket.pipe(upstream)
    else socket.on("data", (chunk) => setTimeout(() => upstream.write(chunk), delayMs))
  }

  private count(chunk: Buffer): void {
    const [line, method] = requestLine.exec(chunk.toString("latin1", 0, 1000)) ?? []
    if (line === undefined) return
    const read = line.includes("list-type=") ? "lists" : "reads"
    this.requests[method === "PUT" ? "puts" : method === "DELETE" ? "deletions" : read]++
  }
}

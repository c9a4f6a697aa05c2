/** A real Redis on loopback. */
import { drawPort, end, spawnChild, until } from "@distkv/harness"
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { connect, type Socket } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { Request } from "../../src/protocol/Bytes.ts"
import { encodeReply, type Reply } from "../../src/protocol/Reply.ts"
import { parseReply } from "../../src/protocol/ReplyParser.ts"

/** Other versions answer differently. If it is missing, `scripts/check.mjs` says what was left out. */
export const hasRedisServer: boolean = String(spawnSync("redis-server", ["--version"]).stdout).includes("v=7.0.15 ")

if (!hasRedisServer && process.env["DISTKV_RELEASE"] === "true") {
  throw new Error("a release must be compared with Redis, but redis-server 7.0.15 is not on the PATH")
}

export class Connection {
  private readonly socket: Socket
  private unread: Buffer = Buffer.alloc(0)

  constructor(socket: Socket) {
    this.socket = socket.on("data", (chunk: Buffer) => this.unread = Buffer.concat([this.unread, chunk]))
  }

  send(request: Request): void {
    this.socket.write(encodeReply([...request], 2), "latin1")
  }

  async read(): Promise<Reply> {
    for (;;) {
      const parsed = parseReply(this.unread, 0)
      if (parsed !== undefined) {
        this.unread = this.unread.subarray(parsed.end)
        return parsed.reply
      }
      const timer = setTimeout(() => this.socket.emit("error", new Error("Redis sends no further reply")), 20_000)
      await once(this.socket, "data").finally(() => clearTimeout(timer))
    }
  }

  call(request: Request): Promise<Reply> {
    this.send(request)
    return this.read()
  }
}

export interface RedisServer {
  connect(): Promise<Connection>
  stop(): Promise<void>
}

export const startRedisServer = async (): Promise<RedisServer> => {
  const [port, cwd] = [await drawPort(), mkdtempSync(join(tmpdir(), "distkv-redis-server-"))]
  const settings = ["--bind", "127.0.0.1", "--port", String(port), "--save", ""]
  const child = spawnChild(["redis-server", ...settings], {
    cwd,
    stdio: "ignore",
    env: { ...process.env, LC_ALL: "C" }
  })
  const sockets: Array<Socket> = []
  return {
    connect: () =>
      until("redis-server listens", 30_000, async () => {
        const socket = connect({ host: "127.0.0.1", port, noDelay: true })
        await once(socket, "connect")
        sockets.push(socket)
        return new Connection(socket)
      }),
    stop: async () => {
      for (const socket of sockets) socket.destroy()
      await end(child)
      rmSync(cwd, { recursive: true })
    }
  }
}

/** A real node in this process, with a client's key, and raw connections to it. */
import { DistKv } from "@distkv/core"
import { parseHostPort } from "@distkv/core/internal"
import { Keys, SshTransport, SshTunnels } from "@distkv/transport-ssh"
import { Context, Effect, Layer, Logger } from "effect"
import * as fs from "node:fs"
import * as net from "node:net"
import * as path from "node:path"
import * as tls from "node:tls"
import { HttpListener } from "../../src/http/listener/HttpListener.ts"
import { HttpServer, ServerLayer, type ServerOptions } from "../../src/index.ts"
import { RawConnection } from "../http/RawClient.ts"
import { eventually, patience, temporaryDirectory } from "../process/TestNode.ts"
import { issue, writePair } from "./Certificates.ts"

export const ways = ["plain", "TLS", "SSH"] as const

export const until = (what: string, holds: () => boolean) =>
  eventually(what, patience, Effect.sync(() => holds() || undefined))

export const logInto = (lines: Array<string>): Layer.Layer<never> =>
  Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])

export const reachableNode = Effect.fnUntraced(
  function*(way: typeof ways[number], options: Partial<ServerOptions> = {}) {
    const dataDir = yield* temporaryDirectory
    const pair = yield* issue()
    const host = "127.0.0.1"
    const logged: Array<string> = []
    const context = yield* Layer.build(
      ServerLayer.layer({
        dataDir,
        bootstrap: true,
        raft: { host, port: 0 },
        http: { host, port: 0 },
        tls: way === "plain" ? undefined : writePair(dataDir, pair),
        ...options
      }).pipe(Layer.provide(logInto(logged)))
    )
    const kv = Context.get(context, DistKv)
    const listener = Context.get(context, HttpListener)
    yield* kv.set("app/a", "1", { timeout: "1 minute" })
    const raft = parseHostPort((yield* kv.status).address)!
    const { key } = yield* Keys.init(path.join(dataDir, "client"))
    const authorize = (text: string) => fs.writeFileSync(path.join(dataDir, "authorized.clients"), text)
    authorize(`role="admin" ${key.line}\n`)
    const hostKey = yield* Keys.show(dataDir)
    const ssh = yield* SshTunnels.make({ keyFile: key.file, hostKeys: [hostKey.fingerprint] })
    const dial = async (): Promise<net.Socket> => {
      if (way === "SSH") return await ssh.open(raft) as net.Socket
      return way === "TLS"
        ? tls.connect({ host, port: listener.port, ca: pair.cert })
        : net.connect(listener.port, host)
    }
    const open = Effect.acquireRelease(
      Effect.promise(async () => new RawConnection(await dial())),
      ({ socket }) => Effect.sync(() => socket.destroy())
    )
    const client = { endpoints: [way === "SSH" ? `ssh://${host}:${raft.port}` : listener.url], ca: pair.cert, ssh }
    const transport = Context.get(context, SshTransport)
    const { drain } = Context.get(context, HttpServer)
    return { authorize, client, dataDir, dial, drain, hostKey, key, kv, listener, logged, open, raft, transport }
  }
)

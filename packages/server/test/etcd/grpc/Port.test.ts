import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import * as fs from "node:fs"
import * as http2 from "node:http2"
import * as net from "node:net"
import * as path from "node:path"
import * as tls from "node:tls"
import { fileURLToPath } from "node:url"
import { frame } from "../../../src/etcd/wire/Framing.ts"
import { exchange, open } from "../../http/RawClient.ts"
import { issue, writePair } from "../../network/Certificates.ts"
import { reachableNode, ways } from "../../network/ReachableNode.ts"
import { temporaryDirectory } from "../../process/TestNode.ts"
import { onEtcd } from "../Etcd.ts"
import { callRaw, openSession } from "./RawGrpc.ts"

const put = frame("PutRequest", { key: "app/k", value: "v" })

describe("one port for HTTP and gRPC", () => {
  it.live.each(ways)("serves both over %s", (way) =>
    Effect.gen(function*() {
      const node = yield* reachableNode(way, { etcd: true })
      const session = yield* openSession(yield* Effect.promise(node.dial))
      assert.strictEqual((yield* callRaw(session, "KV/Put", put)).status, "0")
      const plain = yield* node.open
      yield* plain.send("GET /v1/kv/app/k HTTP/1.1\r\nHost: localhost\r\n\r\n")
      assert.strictEqual((yield* plain.reply()).body, "v")
    }))

  it.live("waits for enough bytes to tell PUT from HTTP/2, and closes a silent connection", () =>
    onEtcd(function*({ port }) {
      const slow = yield* open(port)
      yield* slow.send("P")
      yield* exchange(port, "GET /livez")
      yield* slow.send("UT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n")
      assert.strictEqual((yield* slow.reply()).status, 200)
    }).pipe(Effect.andThen(onEtcd(function*({ port }) {
      const silent = yield* open(port)
      yield* silent.send("PR")
      yield* Effect.promise(() => once(silent.socket, "close"))
      assert.strictEqual(silent.socket.bytesRead, 0)
    }, { headersTimeoutMs: 50 }))))

  it.live.each([true, false])("chooses HTTP/1.1 whenever it is offered (etcd: %s)", (etcd) =>
    Effect.gen(function*() {
      const pair = yield* issue()
      const files = writePair(yield* temporaryDirectory, pair)
      yield* onEtcd(function*({ port }) {
        const negotiate = (...ALPNProtocols: Array<string>) =>
          Effect.callback<unknown>((resume) => {
            const socket = tls.connect({ host: "127.0.0.1", port, ca: pair.cert, ALPNProtocols })
            socket.on("error", () => resume(Effect.succeed("refused"))).on("secureConnect", () => {
              resume(Effect.succeed(socket.alpnProtocol))
              socket.destroy()
            })
          })
        assert.strictEqual(yield* negotiate("h2", "http/1.1"), "http/1.1")
        assert.strictEqual(yield* negotiate("h2"), etcd ? "h2" : "refused")
        assert.strictEqual(yield* negotiate(), false)
      }, { tls: files, etcd })
    }))

  it.live("speaks no HTTP/2 without the option", () =>
    onEtcd(function*({ port }) {
      const session = http2.connect("http://127.0.0.1", { createConnection: () => net.connect(port, "127.0.0.1") })
      const [error] = yield* Effect.promise(() => once(session, "error"))
      assert.include(String(error), "Protocol error")
    }, { etcd: false }))

  it("loads etcd's protocol only on demand", () => {
    const src = fileURLToPath(new URL("../../../src", import.meta.url))
    const outside = fs.globSync("**/*.ts", { cwd: src }).filter((file) => !file.split(path.sep).includes("etcd"))
    const imports = /^(?:import|export) (?!type )[^"]*"[./]*\/etcd\//m
    assert.isAbove(outside.length, 100)
    assert.isEmpty(outside.filter((file) => imports.test(fs.readFileSync(path.join(src, file), "utf8"))))
  })
})

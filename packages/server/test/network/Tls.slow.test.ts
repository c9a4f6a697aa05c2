import { DistKvClient } from "@distkv/client"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { createPrivateKey, X509Certificate } from "node:crypto"
import * as fs from "node:fs"
import * as path from "node:path"
import { flawOfExposure, urlOf } from "../../src/http/listener/Exposure.ts"
import { HttpListener, type HttpListenerOptions } from "../../src/http/listener/HttpListener.ts"
import { exchange, open } from "../http/RawClient.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { issue, writePair } from "./Certificates.ts"
import { logInto, reachableNode, until } from "./ReachableNode.ts"

/** A listener without a node answers this, so the request has arrived. */
const arrived = "NoLeader: the node is starting"

const listening = Effect.fnUntraced(function*(options: HttpListenerOptions) {
  const lines: Array<string> = []
  const layer = Layer.provide(HttpListener.layer({ port: 0, ...options }), logInto(lines))
  const listener = Context.get(yield* Layer.build(layer), HttpListener)
  const write = (ca?: string | Uint8Array) =>
    DistKvClient.make({ endpoints: [`https://127.0.0.1:${listener.port}`], ca }).pipe(
      Effect.flatMap((client) => client.set("k", "v", { timeout: "1 minute" })),
      Effect.match({ onFailure: ({ _tag, message }) => `${_tag}: ${message}`, onSuccess: () => "written" })
    )
  return { ...listener, write, logs: (text: string) => until(text, () => lines.join().includes(text)) }
})

const withPair = (pair: Parameters<typeof writePair>[1], options: HttpListenerOptions = {}) =>
  Effect.flatMap(temporaryDirectory, (dir) => listening({ tls: writePair(dir, pair), ...options }))

describe("a node's certificate", () => {
  it.live("the usual mistakes stop the start, each with its cause", () =>
    Effect.gen(function*() {
      const root = yield* issue({ isAuthority: true })
      const { cert, key } = yield* issue({ by: root })
      const locked = createPrivateKey(key).export({
        type: "pkcs8",
        format: "pem",
        cipher: "aes128",
        passphrase: "word"
      })
      const mistakes = {
        "does not match the key": { cert, key: root.key },
        "wrong order": { cert: root.cert + cert, key },
        "begins with BEGIN PRIVATE KEY": { cert: key, key: cert },
        "contains no private key": { cert, key: cert },
        "incomplete certificate (number 2)": { cert: cert + root.cert.slice(0, 200), key },
        "is damaged or incomplete": { cert, key: key.slice(0, 80) },
        "is empty": { cert: "", key },
        "has a passphrase": { cert, key: locked },
        "expired on": yield* issue({ days: [-2, -1] }),
        "is not valid before": yield* issue({ days: [1, 2] })
      }
      for (const [cause, pair] of Object.entries(mistakes)) {
        assert.include((yield* Effect.flip(withPair(pair))).message, cause)
      }
    }))

  it.live("files are read as tools and editors save them", () =>
    Effect.gen(function*() {
      const { cert, key } = yield* issue()
      const both = `Bag Attributes\n${key.trim()}${cert}`
      for (const content of [both, both.replaceAll("\n", "\r\n  "), Buffer.from(`\uFEFF${both}`, "utf16le")]) {
        const { write } = yield* withPair({ cert: content, key: content })
        assert.strictEqual(yield* write(content), arrived)
        assert.strictEqual(yield* write(new X509Certificate(cert).raw), arrived)
      }
    }))

  it.live("both sides name a missing chain and a wrong name, and a write is known not to be sent", () =>
    Effect.gen(function*() {
      const root = yield* issue({ isAuthority: true })
      const middle = yield* issue({ isAuthority: true, by: root })
      const leaf = yield* issue({ by: middle })
      const whole = yield* withPair({ ...leaf, cert: leaf.cert + middle.cert })
      assert.strictEqual(yield* whole.write(root.cert), arrived)
      assert.match(yield* whole.write(), /^Unreachable: .*unknown issuer.*--ca-file/)
      assert.match(yield* whole.write("text"), /^InvalidRequest: ca contains no certificate/)
      const alone = yield* withPair(leaf)
      assert.match(yield* alone.write(root.cert), /^Unreachable: .*intermediate/)
      yield* alone.logs("does not include its issuer")
      const other = yield* withPair(yield* issue({ by: root, name: "kv.test", days: [-80, 1] }))
      assert.match(yield* other.write(root.cert), /^Unreachable: .*is for DNS:kv.test, not for 127.0.0.1/)
      yield* other.logs("is for DNS:kv.test, not for 127.0.0.1")
      yield* other.logs("expires on")
      const old = yield* issue({ isAuthority: true, days: [-2, -1] })
      assert.match(yield* (yield* withPair(yield* issue({ by: old }))).write(old.cert), /^Unreachable: .*has expired/)
    }))

  it.live("a CA that expires before it sets its end, and is named in a warning", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const ca = yield* issue({ isAuthority: true, subject: "CN=ending", days: [-80, 1] })
      const [{ cert, key }, clientCaFile] = [yield* issue({ by: ca }), path.join(dir, "clients.crt")]
      fs.writeFileSync(clientCaFile, ca.cert)
      const inChain = writePair(path.join(dir, "chain"), { cert: cert + ca.cert, key })
      for (const tls of [inChain, { ...writePair(dir, yield* issue()), clientCaFile }]) {
        const node = yield* listening({ tls })
        const end = new X509Certificate(ca.cert).validToDate
        assert.strictEqual(node.tls?.expiresAtMs, end.getTime())
        yield* node.logs(`expires on ${end.toISOString()}: replace it in ${tls.clientCaFile ?? tls.certFile}`)
      }
    }))

  it.live("its end is logged and warned of, even beside a client CA that expired long ago", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const [old, current] = [
        yield* issue({ isAuthority: true, days: [-80, -40] }),
        yield* issue({ isAuthority: true })
      ]
      const [pair, clientCaFile] = [yield* issue({ days: [-80, 1] }), path.join(dir, "clients.crt")]
      fs.writeFileSync(clientCaFile, old.cert + current.cert)
      const node = yield* listening({ tls: { ...writePair(dir, pair), clientCaFile } })
      const end = new X509Certificate(pair.cert).validToDate.toISOString()
      yield* node.logs(`replace it in ${clientCaFile}`)
      yield* node.logs(`the TLS certificate expires on ${end}: renew`)
      yield* node.logs(`valid until ${end}`)
    }))

  it.live("it is replaced once both files are written, and when a link is swapped", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const at = (...names: Array<string>) => path.join(dir, ...names)
      const [first, second, third] = yield* Effect.all([issue(), issue(), issue({ days: [-1, 200] })])
      writePair(at("a"), first)
      fs.symlinkSync("a", at("live"))
      const node = yield* listening({ tls: { certFile: at("live", "tls.crt"), keyFile: at("live", "tls.key") } })
      writePair(at("a"), { cert: second.cert, key: first.key })
      yield* node.logs("The previous certificate stays in use")
      assert.strictEqual(yield* node.write(first.cert), arrived)
      writePair(at("a"), second)
      yield* node.reload
      assert.strictEqual(yield* node.write(second.cert), arrived)
      writePair(at("b"), third)
      fs.symlinkSync("b", at("next"))
      fs.renameSync(at("next"), at("live"))
      yield* node.logs(new X509Certificate(third.cert).validToDate.toISOString())
      assert.strictEqual(yield* node.write(third.cert), arrived)
      assert.strictEqual(node.tls?.failedReloads, 1)
    }))
})

describe("a listener", () => {
  it.live("the wrong scheme is named, in both directions", () =>
    Effect.gen(function*() {
      const pair = yield* issue()
      assert.include((yield* exchange((yield* withPair(pair)).port, "GET /livez")).body, "https://")
      const { write } = yield* listening({})
      for (const ca of [undefined, pair.cert]) assert.match(yield* write(ca), /^Unreachable: .*does not use TLS/)
    }))

  it.live("a handshake that stalls, or is abandoned, gives its place back", () =>
    Effect.gen(function*() {
      const pair = yield* issue()
      for (const [headersTimeoutMs, how] of [[100, "write"], [3_600_000, "end"]] as const) {
        const { connections, port } = yield* withPair(pair, { headersTimeoutMs })
        for (const begun of ["", "\x16\x03\x01"]) {
          const { end, socket } = yield* open(port)
          socket[how](begun)
          yield* Effect.andThen(end, connections.closed)
        }
      }
    }))

  it.live("a write goes on to the next endpoint if the first never completes its handshake", () =>
    Effect.gen(function*() {
      const { client } = yield* reachableNode("TLS")
      const mute = yield* listening({})
      mute.server.removeAllListeners("connection").on("connection", (socket) => mute.connections.admit(socket, ""))
      // Each endpoint gets its share of the time for connecting.
      const endpoints = [`https://127.0.0.1:${mute.port}`, ...Array.from({ length: 99 }, () => client.endpoints).flat()]
      const store = yield* DistKvClient.make({ ...client, endpoints })
      assert.isTrue((yield* store.set("k", "v", { timeout: "1 minute" })).created)
    }))

  it.live("behind a proxy, it advertises the proxy's URL and demands credentials, even on loopback", () =>
    Effect.gen(function*() {
      const { kv, listener } = yield* reachableNode("plain", { insecureHttp: true, advertiseHttp: "https://kv.test" })
      assert.strictEqual((yield* kv.status).members[0]?.http, "https://kv.test")
      assert.strictEqual((yield* exchange(listener.port, "GET /v1/kv/app/a")).status, 401)
    }))

  it("never advertises a wildcard, and needs TLS beyond loopback", () => {
    const tls = { certFile: "c", keyFile: "k" }
    const all = { host: "0.0.0.0", port: 11 }
    assert.strictEqual(urlOf({ ...all, tls, nodeHost: "fd00::1" }, all), "https://[fd00::1]:11")
    for (const nodeHost of ["0.0.0.0", "::"]) assert.strictEqual(urlOf({ ...all, nodeHost }, all), urlOf(all, all))
    assert.strictEqual(urlOf({ ...all, tls, advertise: "kv.test:80" }, all), "https://kv.test:80")
    assert.strictEqual(urlOf({ host: "localhost", tls }, { host: "::1", port: 11 }), "https://localhost:11")
    assert.include(flawOfExposure(all), "--tls-cert")
    assert.include(flawOfExposure({ ...all, tls, advertise: "0.0.0.0:11" }), "--advertise-http")
    assert.isUndefined(flawOfExposure({ ...all, insecure: true }))
  })
})

import { Keys, type SshTransportOptions } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createHmac } from "node:crypto"
import * as fs from "node:fs"
import * as path from "node:path"
import type { Duplex } from "node:stream"
import type ssh2 from "ssh2"
import { parseAuthorizedClients } from "../src/clients/AuthorizedClients.ts"
import { maxBacklog, maxBacklogPerTunnel } from "../src/clients/ChannelSocket.ts"
import { maxChannels } from "../src/clients/ClientGateway.ts"
import { byKnownHosts } from "../src/clients/KnownHosts.ts"
import { blobOf, parseAuthorizedKeys } from "../src/keys/AuthorizedKeys.ts"
import { authenticate, makeKey, openChannel, sayInProtocol, settled } from "./support/raw.ts"
import { isUnharmed, makeTarget } from "./support/target.ts"

const key = makeKey()

const connected = Effect.fnUntraced(function*(options: Partial<SshTransportOptions> = {}) {
  const tunnels: Array<Duplex> = []
  const target = yield* makeTarget({ onTunnel: (socket) => void tunnels.push(socket), ...options })
  fs.writeFileSync(path.join(target.node.dir, "authorized.clients"), `role="admin" ${key.publicKey}\n`)
  // This uses the user name of nodes.
  return { ...target, ...(yield* authenticate(target.port, key)), tunnels }
})

const forward = (client: ssh2.Client, host = "http", port = 80): Effect.Effect<Duplex | undefined> =>
  Effect.callback((resume) =>
    void client.forwardOut("", 0, host, port, (_, channel) => resume(Effect.succeed(channel)))
  )

describe("a client's connection", () => {
  it.live("opens http:80 and nothing else, and is never a peer", () =>
    Effect.gen(function*() {
      const target = yield* connected()
      const { client, node, port, tunnels } = target
      for (const [host, to] of [["raft", 1], ["bulk", 1], ["http", 81], ["127.0.0.1", port]] as const) {
        assert.isUndefined(yield* forward(client, host, to))
      }
      yield* Effect.flip(openChannel(client, "control"))
      const back = yield* Effect.callback<unknown>((resume) => {
        client.forwardIn("127.0.0.1", 0, (error) => resume(Effect.succeed(error)))
      })
      assert.instanceOf(back, Error)
      yield* forward(client)
      assert.lengthOf(tunnels, 1)
      assert.strictEqual(node.ssh.stats().connections, 0)
      yield* isUnharmed(target)
    }))

  it.live("ends when its key becomes that of a node", () =>
    Effect.gen(function*() {
      const { client, node, tunnels } = yield* connected()
      yield* forward(client)
      yield* Effect.andThen(Keys.authorize(node.dir, key.publicKey), node.ssh.reload)
      assert.isTrue(tunnels[0]?.destroyed)
      assert.include(node.logged.join(), "line 1 is ignored: the key is trusted as a node")
    }))

  it.live("connections and their tunnels are limited in number", () =>
    Effect.gen(function*() {
      const { client, node, port, tunnels } = yield* connected({ maxClients: 2 })
      yield* Effect.replicateEffect(forward(client), maxChannels + 1, { concurrency: 256 })
      assert.lengthOf(tunnels, maxChannels)
      for (const refused of [0, 1]) {
        yield* authenticate(port, key)
        assert.strictEqual(node.ssh.stats().turnedAway, refused)
      }
    }))

  it.live("unread bytes are limited for each tunnel, and for all", () =>
    Effect.gen(function*() {
      const { client, tunnels } = yield* connected()
      const survives = Effect.fnUntraced(function*(bytes: number) {
        const channel = yield* forward(client)
        yield* Effect.callback<void>((resume) => {
          const done = () => resume(Effect.void)
          channel?.resume().on("close", done).write(Buffer.alloc(bytes), done)
        })
        // The node refuses this after it has read the data.
        yield* forward(client, "http", 81)
        return tunnels.at(-1)?.destroyed === false
      })
      assert.isFalse(yield* survives(maxBacklogPerTunnel + 1))
      for (let i = 0; i < maxBacklog / maxBacklogPerTunnel; i++) {
        assert.isTrue(yield* survives(maxBacklogPerTunnel - 100_000))
      }
      assert.isFalse(yield* survives(1_000_000))
    }))

  it.live("learns that a tunnel was closed, also while its window is full", () =>
    Effect.gen(function*() {
      const { client, tunnels } = yield* connected()
      const windowBytes = 2 * 1024 * 1024
      Reflect.set(Reflect.get(client, "_protocol") as object, "channelWindowAdjust", () => undefined)
      let received = 0
      let isClosed = false
      const channel = yield* forward(client)
      channel?.on("data", (piece: Buffer) => (received += piece.length)).on("close", () => (isClosed = true))
      tunnels[0]?.write(Buffer.alloc(2 * windowBytes))
      yield* settled(() => received === windowBytes)
      // Each refusal follows everything that the node has sent before.
      yield* forward(client, "http", 81)
      tunnels[0]?.destroy()
      yield* forward(client, "http", 81)
      yield* settled(() => isClosed)
      assert.isTrue(isClosed)
    }))

  it.live("is closed if it asks for packets without room for data", () =>
    Effect.gen(function*() {
      const { client, node, tunnels } = yield* connected()
      sayInProtocol(client, "directTcpip", 7, 1000, 1, { srcIP: "", srcPort: 0, dstIP: "http", dstPort: 80 })
      yield* settled(() => node.ssh.stats().refusedChannels + tunnels.length > 0)
      assert.include(node.logged.join(), "refused packets of a few bytes")
      assert.isEmpty(tunnels)
    }))
})

describe("authorized.clients", () => {
  const rightsOf = (line: string) => parseAuthorizedClients(line).keys[0]?.rights

  it("a line has a role, read by default, and any number of prefixes", () => {
    assert.deepStrictEqual(rightsOf(`${key.publicKey} ann\r\n`), { name: "ann", role: "read", prefixes: [] })
    assert.deepStrictEqual(
      rightsOf(`prefix="a, \\"b\\"/",Role=write,prefix="ü\\x" ${key.publicKey} ann`),
      { name: "ann", role: "write", prefixes: ['a, "b"/', "ü\\x"] }
    )
  })

  it.each([
    ['role="root" KEY', "read, write or admin"],
    ['role="read",role="admin" KEY', "more than one role"],
    ['role="admin",prefix="a" KEY', "admin cannot have prefixes"],
    ['prefix="" KEY', "1 to 1,024 bytes"],
    ["prefix='a' KEY", "must be written as"],
    ['role="write" prefix="a" KEY', "separated by commas"],
    ['from="kv.test" KEY', "from is not supported"],
    ['# old line ends\rrole="write" KEY', "use line feeds"],
    ['KEY prefix="a"', "before the key"]
  ])("%j grants nothing", (line, reason) => {
    const { keys, rejected } = parseAuthorizedClients(line.replace("KEY", key.publicKey))
    assert.isEmpty(keys)
    assert.include(rejected[0]?.reason, reason)
  })

  it("a second line for a key, and a client's line among the keys of nodes, are reported", () => {
    const line = `role="admin" ${key.publicKey}`
    assert.include(parseAuthorizedClients(`${key.publicKey}\n${line}`).rejected[0]?.reason, "already on line 1")
    assert.include(parseAuthorizedKeys(line).rejected[0]?.reason, "belongs in authorized.clients")
  })
})

describe("known_hosts", () => {
  const hash = createHmac("sha1", "salt").update("[kv1]:12000").digest("base64")
  it.each([
    ["other,[KV1]:12000 KEY", "accepted"],
    ["[kv?]:* KEY", "accepted"],
    ["kv1 KEY", "accepted"],
    [`|1|${btoa("salt")}|${hash} KEY`, "accepted"],
    ["kv1 OTHER", "is not in"],
    ["[kv1]:12001 KEY", "is not in"],
    ["[*]:12000,![kv1]:12000 KEY", "is not in"],
    ["@cert-authority * KEY", "is not in"],
    ["#* KEY", "is not in"],
    ["kv1 KEY\n[kv1]:12000 OTHER", "differs from that in hosts, line 2"],
    ["* KEY\n@revoked * KEY", "is revoked"]
  ])("%j: %s", (text, verdict) => {
    const check = byKnownHosts(
      "hosts",
      text.replace(/KEY|OTHER/g, (word) => (word === "KEY" ? key : makeKey()).publicKey)
    )
    assert.include(check({ host: "kv1", port: 12_000 }, blobOf(key.publicKey)) ?? "accepted", verdict)
  })
})

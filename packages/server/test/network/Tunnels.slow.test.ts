import { DistKvClient, RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { SshTunnels } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import * as fs from "node:fs"
import { connect } from "node:net"
import * as path from "node:path"
import { head, RawConnection } from "../http/RawClient.ts"
import { runProgram } from "../process/TestNode.ts"
import { reachableNode, until } from "./ReachableNode.ts"

const timeout = "1 minute"

describe.each(["TLS", "SSH"] as const)("clients over %s", (way) => {
  it.live("the library's calls and streams, and bench and backup, which have their own connections", () =>
    Effect.gen(function*() {
      const { client, dataDir, hostKey, key } = yield* reachableNode(way)
      yield* Effect.gen(function*() {
        const kv = yield* DistKv
        const value = randomBytes(1024 * 1024)
        yield* Effect.forEach("abcde", (name) => kv.set(`large/${name}`, value, { timeout }), { concurrency: 5 })
        assert.isTrue(value.equals((yield* kv.get("large/e", { timeout })).value))
        assert.strictEqual(yield* Stream.runCount(kv.entries({ prefix: "large/" })), 5)
        const [first] = yield* Stream.runCollect(Stream.take(kv.watch({ prefix: "app/" }, { initial: true }), 1))
        assert.strictEqual(first?._tag, "Present")
      }).pipe(Effect.provide(RemoteDistKv.layer(client)))
      const flags = way === "TLS"
        ? ["--ca-file", "tls.crt"]
        : ["--ssh-key", key.file, "--ssh-host-key", hostKey.fingerprint]
      for (const command of ["backup copy", "bench --clients 2 --duration 200ms --warm-up 0s"]) {
        const args = [...command.split(" "), "--timeout", "60s", "--endpoint", ...client.endpoints, ...flags]
        const { status, stderr } = yield* runProgram(args, { cwd: dataDir })
        assert.strictEqual(status, 0, stderr)
      }
    }))
})

describe("a key in authorized.clients", () => {
  it.live("has its role and prefixes, and loses its tunnels when they change or it is removed", () =>
    Effect.gen(function*() {
      const { authorize, client, key, open, transport } = yield* reachableNode("SSH")
      const set = (name: string) =>
        Effect.flatMap(DistKvClient.make(client), (store) => store.set(name, "v", { timeout })).pipe(
          Effect.match({ onFailure: ({ _tag, message }) => `${_tag}: ${message}`, onSuccess: () => "written" })
        )
      const watching = Effect.tap(
        open,
        ({ reply, send }) => Effect.andThen(send(head("GET /v1/watch?prefix=app/", [])), reply())
      )
      authorize(`role="write",prefix="app/" ${key.line}`)
      const first = yield* watching
      assert.strictEqual(yield* set("app/k"), "written")
      assert.match(yield* set("other/k"), /^Forbidden/)
      authorize(`# Only the comments change.\nrole="write",prefix="app/" ${key.publicKey} renamed`)
      yield* transport.reload
      assert.strictEqual(transport.stats().revoked, 0)
      authorize(key.line)
      yield* first.end
      assert.match(yield* set("app/k"), /^Forbidden/)
      const second = yield* watching
      authorize("")
      yield* second.end
      assert.match(yield* set("app/k"), /^Forbidden: .*add the public key to authorized.clients/)
    }))

  it.live("gives nothing to web pages, including those on another port of localhost", () =>
    Effect.gen(function*() {
      const { reply, send } = yield* (yield* reachableNode("SSH")).open
      const own = "Host: localhost:11000\r\n"
      const cases = {
        [`${own}Origin: http://localhost:11000\r\nSec-Fetch-Site: same-origin`]: 200,
        "Host: rebound.test:11000": 403,
        [`${own}Origin: http://localhost:3000`]: 403,
        [`${own}Origin: null`]: 403,
        [`${own}Sec-Fetch-Site: cross-site`]: 403,
        [`${own}Sec-Fetch-Site: same-site`]: 403
      }
      for (const [headers, status] of Object.entries(cases)) {
        yield* send(`GET /v1/kv/app/a HTTP/1.1\r\n${headers}\r\n\r\n`)
        assert.strictEqual((yield* reply()).status, status, headers)
      }
    }))

  it.live("is not offered to a node with another host key", () =>
    Effect.gen(function*() {
      const { client, hostKey, key } = yield* reachableNode("SSH")
      const ssh = yield* SshTunnels.make({ keyFile: key.file, hostKeys: [key.fingerprint] })
      const failure = yield* Effect.flip((yield* DistKvClient.make({ ...client, ssh })).set("k", "v", { timeout }))
      assert.strictEqual(failure._tag, "Unreachable")
      assert.include(failure.message, hostKey.fingerprint)
      assert.include((yield* Effect.flip(DistKvClient.make({ endpoints: client.endpoints }))).message, "SshTunnels")
    }))

  it.live("works with OpenSSH's ssh -N -L, across key exchanges", ({ skip }) =>
    Effect.gen(function*() {
      if (spawnSync("ssh", ["-V"]).error !== undefined) skip("there is no ssh")
      const { authorize, dataDir, hostKey, key, raft, transport } = yield* reachableNode("SSH")
      fs.writeFileSync(path.join(dataDir, "hosts"), `[127.0.0.1]:${raft.port} ${hostKey.line}\n`)
      const options = ["UserKnownHostsFile=hosts", "BatchMode=yes", "IdentityAgent=none", "RekeyLimit=256K"]
      const local = path.join(dataDir, "tunnel")
      const args = ["-F", "none", "-i", key.file, "-p", `${raft.port}`, "-N", "-L", `${local}:http:80`, "me@127.0.0.1"]
      const ssh = yield* Effect.acquireRelease(
        Effect.sync(() => spawn("ssh", [...options.map((one) => `-o${one}`), ...args], { cwd: dataDir })),
        (child) => Effect.sync(() => child.kill())
      )
      yield* until("ssh listens", () => fs.existsSync(local) || ssh.exitCode !== null)
      const { reply, send } = new RawConnection(connect(local))
      const value = randomBytes(1024 * 1024).toString("latin1")
      for (let round = 0; round < 3; round++) {
        yield* Effect.andThen(send(head("PUT /v1/kv/k", [`Content-Length: ${value.length}`]) + value), reply())
        yield* send(head("GET /v1/kv/k", []))
        assert.isTrue((yield* reply()).body === value)
      }
      assert.isAbove(transport.stats().rekeyed, 2)
      authorize("")
      yield* until("ssh ends", () => ssh.exitCode !== null)
    }))
})

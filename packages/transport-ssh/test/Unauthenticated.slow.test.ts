import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import * as path from "node:path"
import ssh2, { type ConnectConfig, type IdentityCallback, type ParsedKey, type SignCallback } from "ssh2"
import { makeRsaPem, temporaryDirectory } from "./support/keys.ts"
import {
  authenticate,
  dialSsh,
  keyFrom,
  makeClosingServer,
  makeKey,
  openChannel,
  plainSocket,
  sayInProtocol,
  settled,
  type SshPeer
} from "./support/raw.ts"
import { isUnharmed, makeTarget } from "./support/target.ts"

/** An agent with only the public half of a key: it can query the key but not sign. */
class PublicHalf extends ssh2.BaseAgent<ParsedKey> {
  asked = 0
  private readonly key: ParsedKey

  constructor(publicKey: string) {
    super()
    const parsed = ssh2.utils.parseKey(publicKey)
    if (parsed instanceof Error) throw parsed
    this.key = parsed
  }

  override getIdentities(callback: IdentityCallback<ParsedKey>): void {
    callback(undefined, [this.key])
  }

  override sign(_key: ParsedKey, _data: Buffer, _options: unknown, _callback?: SignCallback): void {
    this.asked++
  }
}

describe("authentication", () => {
  // scenario: A02
  it.live("refuses an unknown key", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      const peer = yield* dialSsh(target.port, { privateKey: makeKey().pem, authHandler: ["publickey"] })
      yield* settled(() => peer.closed())
      assert.isFalse(peer.ready())
      assert.include(peer.errors.join(), "authentication")
      yield* isUnharmed(target)
    }))

  it.live("refuses other users, passwords, and missing credentials", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      const configs: ReadonlyArray<ConnectConfig> = [
        { username: "root", privateKey: target.trusted.pem, authHandler: ["publickey"] },
        { password: "raft", authHandler: ["password"] },
        { authHandler: ["none"] },
        { tryKeyboard: true, authHandler: ["keyboard-interactive"] }
      ]
      for (const config of configs) {
        const peer = yield* dialSsh(target.port, config)
        yield* settled(() => peer.closed())
        assert.isFalse(peer.ready(), JSON.stringify(config.authHandler))
        assert.isTrue(peer.closed())
      }
      yield* isUnharmed(target)
    }))

  // fails-with: takes-a-question-for-proof
  it.live("does not accept a key query as a proof (A04)", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget({ loginGrace: 300 })
      const agent = new PublicHalf(target.trusted.publicKey)
      const prober = yield* dialSsh(target.port, { agent, authHandler: ["agent"] })
      yield* settled(() => agent.asked > 0)
      assert.strictEqual(agent.asked, 1, "the node did not accept the query")
      for (const lane of ["raft", "control"] as const) {
        assert.isTrue((yield* Effect.exit(openChannel(prober.client, lane)))._tag === "Failure")
      }
      yield* settled(() => prober.closed())
      assert.isFalse(prober.ready())
      assert.isTrue(prober.closed(), "it is still connected after the grace period")
      yield* isUnharmed(target)
    }))

  // scenario: A04
  // fails-with: any-signature-will-do
  it.live("refuses a signature by another key", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      class Forger extends PublicHalf {
        override sign(_key: ParsedKey, data: Buffer, _options: unknown, callback?: SignCallback): void {
          const own = ssh2.utils.parseKey(makeKey().pem)
          if (!(own instanceof Error)) callback?.(undefined, own.sign(data))
        }
      }
      const agent = new Forger(target.trusted.publicKey)
      const forger = yield* dialSsh(target.port, { agent, authHandler: ["agent"] })
      yield* settled(() => forger.closed())
      assert.isFalse(forger.ready())
      assert.strictEqual(target.node.ssh.stats().failedAuthentications, 1)
      yield* isUnharmed(target)
    }))

  // fails-with: guesses-without-end
  it.live("closes a connection after the third rejected try, and after a dozen free requests (A02)", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      for (const [method, limit] of [["password", 3], ["none", 13]] as const) {
        let tries = 0
        const guesser = yield* dialSsh(target.port, {
          authHandler: (_left, _partial, next) => {
            tries++
            next(
              method === "none" ? { type: "none", username: "raft" } : {
                type: "password",
                username: "raft",
                password: `${tries}`
              }
            )
          }
        })
        yield* settled(() => guesser.closed())
        assert.isTrue(guesser.closed())
        assert.isAtMost(tries, limit + 1, method)
        assert.isAtLeast(tries, limit, method)
      }
      assert.strictEqual(target.node.ssh.stats().failedAuthentications, 3)
      yield* isUnharmed(target)
    }))

  it.live("accepts an RSA key with SHA-2, and refuses it with SHA-1", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      const rsa = keyFrom(makeRsaPem(2048))
      yield* Keys.authorize(target.node.dir, rsa.publicKey)
      assert.isTrue((yield* authenticate(target.port, rsa)).ready())
      const own = ssh2.utils.parseKey(rsa.pem)
      if (own instanceof Error) return yield* Effect.die(own)
      const old: SshPeer = yield* dialSsh(target.port, {
        // With the key's type as the algorithm, the signature uses SHA-1.
        authHandler: () =>
          sayInProtocol(old.client, "authPK", "raft", own, (data: Buffer, done: (signature: Buffer) => void) =>
            done(own.sign(data, "sha1")))
      })
      yield* settled(() =>
        old.ready() || target.node.ssh.stats().failedAuthentications > 0
      )
      assert.isFalse(old.ready())
      assert.strictEqual(target.node.ssh.stats().failedAuthentications, 1)
      old.client.end()
      yield* isUnharmed(target)
    }))

  // fails-with: offers-weak-algorithms
  it.live("has no algorithm in common with a peer that offers only weak ones (A06, A07)", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget({ keyType: "rsa" })
      const weak: ReadonlyArray<NonNullable<ConnectConfig["algorithms"]>> = [
        { kex: ["diffie-hellman-group14-sha1", "diffie-hellman-group1-sha1"] },
        { serverHostKey: ["ssh-rsa", "ssh-dss"] },
        { cipher: ["aes128-cbc", "3des-cbc"] },
        { cipher: ["aes128-ctr", "aes256-ctr"] },
        // The two modes that are vulnerable to the Terrapin attack.
        { cipher: ["chacha20-poly1305@openssh.com"] },
        { cipher: ["aes256-cbc"], hmac: ["hmac-sha2-256-etm@openssh.com"] },
        { cipher: ["aes256-ctr"], hmac: ["hmac-sha1", "hmac-md5"] },
        { compress: ["zlib", "zlib@openssh.com"] }
      ]
      for (const algorithms of weak) {
        const peer = yield* dialSsh(target.port, {
          algorithms,
          privateKey: target.trusted.pem,
          authHandler: ["publickey"]
        })
        yield* settled(() => peer.closed())
        assert.isFalse(peer.ready(), JSON.stringify(algorithms))
        assert.isTrue(peer.closed(), JSON.stringify(algorithms))
      }
      yield* isUnharmed(target)
    }))
})

describe("slow unauthenticated connections", () => {
  // fails-with: no-grace
  it.live("are closed after the grace period, wherever they stopped (A08)", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget({ loginGrace: 250 })
      const silent = yield* plainSocket(target.port)
      const named = yield* plainSocket(target.port)
      named.socket.write("SSH-2.0-x\r\n")
      const slow = yield* plainSocket(target.port)
      const drip = setInterval(() => slow.socket.write("S"), 20)
      yield* Effect.addFinalizer(() => Effect.sync(() => clearInterval(drip)))
      const undecided = yield* dialSsh(target.port, {
        hostVerifier: () => undefined as never,
        authHandler: ["publickey"]
      })
      const speechless = yield* dialSsh(target.port, { privateKey: target.trusted.pem, authHandler: () => undefined })
      const all = [silent, named, slow, undecided, speechless]
      yield* settled(() => target.node.ssh.stats().unauthenticated === 5)
      assert.strictEqual(target.node.ssh.stats().unauthenticated, 5)
      yield* settled(() => all.every(({ closed }) => closed()))
      assert.isTrue(all.every(({ closed }) => closed()))
      assert.strictEqual(target.node.ssh.stats().graceEnded, 5)
      yield* isUnharmed(target)
    }))

  // scenario: A08
  it.live("are closed early if they send many lines before SSH's version line", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      const chatty = yield* plainSocket(target.port)
      const line = Buffer.alloc(8 * 1024, "x")
      line.write("\r\n", line.length - 2)
      let lines = 0
      while (lines < 1024 && !chatty.closed()) {
        chatty.socket.write(line)
        lines++
        yield* Effect.sleep(1)
      }
      assert.isTrue(chatty.closed())
      assert.isBelow(lines, 200)
      yield* isUnharmed(target)
    }))

  // fails-with: lets-crowds-in
  it.live("can occupy only their share of the places (A09)", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget({ maxUnauthenticated: 8, loginGrace: 400 })
      const crowd = yield* Effect.forEach(Array.from({ length: 20 }), () => plainSocket(target.port))
      yield* settled(() => target.node.ssh.stats().accepted === 20)
      assert.strictEqual(target.node.ssh.stats().unauthenticated, 6)
      yield* settled(() => crowd.every(({ closed }) => closed()))
      yield* isUnharmed(target)
    }))

  it.live("get no penalty for hanging up, with a reset or by refusing the host key", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      const hasty = yield* plainSocket(target.port)
      hasty.socket.write("SSH-2.0-hasty\r\n")
      // By the end of a later key exchange, the node has read that line.
      const wary = yield* dialSsh(target.port, { privateKey: target.trusted.pem, hostVerifier: () => false })
      yield* settled(() => wary.closed())
      hasty.socket.resetAndDestroy()
      yield* settled(() => target.node.ssh.stats().unauthenticated === 0)
      const { cutStrangers, unauthenticated } = target.node.ssh.stats()
      assert.deepStrictEqual([cutStrangers, unauthenticated], [0, 0])
    }))

  it.live("are closed if they start another key exchange before authentication", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget()
      const agent = new PublicHalf(target.trusted.publicKey)
      const busy = yield* dialSsh(target.port, { agent, authHandler: ["agent"] })
      yield* settled(() => agent.asked > 0)
      sayInProtocol(busy.client, "rekey")
      yield* settled(() => busy.closed())
      assert.isTrue(busy.closed())
      const { cutStrangers, graceEnded } = target.node.ssh.stats()
      assert.deepStrictEqual([cutStrangers, graceEnded], [1, 0])
      yield* isUnharmed(target)
    }))
})

describe("connections that do not use SSH", () => {
  // scenario: H12
  it.live("do no harm, whatever they send", () =>
    Effect.gen(function*() {
      const target = yield* makeTarget({
        loginGrace: 150,
        maxUnauthenticated: 4000,
        maxUnauthenticatedPerSource: 4000
      })
      const noise = (seed: number, length: number) => {
        const parts: Array<Buffer> = []
        for (let i = 0; i * 64 < length; i++) parts.push(createHash("sha512").update(`${seed} ${i}`).digest())
        return Buffer.concat(parts).subarray(0, length)
      }
      const ident = Buffer.from("SSH-2.0-x\r\n")
      const make: ReadonlyArray<(seed: number) => Buffer> = [
        (seed) => noise(seed, 1 + seed % 3000),
        (seed) => Buffer.concat([ident, noise(seed, 1 + seed % 3000)]),
        () => Buffer.from("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
        (seed) => Buffer.from(`SSH-1.${seed % 100}-old\r\n`),
        () => Buffer.concat([ident, Buffer.from([0xff, 0xff, 0xff, 0xff, 0xff])]),
        () => Buffer.concat([ident, Buffer.alloc(64)]),
        () => Buffer.alloc(20_000, "x"),
        () => Buffer.concat([ident, Buffer.from([0, 0, 0, 12, 10, 20]), Buffer.alloc(40)])
      ]
      const count = 2000
      yield* Effect.forEach(Array.from({ length: count }), (_, seed) =>
        Effect.scoped(Effect.gen(function*() {
          const { closed, socket } = yield* plainSocket(target.port)
          yield* settled(() => !socket.connecting)
          socket.write(make[seed % make.length]?.(seed) ?? "")
          if (seed % 3 === 0) yield* settled(closed)
          else if (seed % 3 === 1) socket.resetAndDestroy()
        })), { concurrency: 100 })
      yield* settled(() => target.node.ssh.stats().accepted >= count * 0.9)
      assert.isAtLeast(target.node.ssh.stats().accepted, count * 0.9)
      yield* isUnharmed(target)
    }), 60_000)
})

const hasSsh = spawnSync("ssh", ["-V"]).error === undefined

/** Runs OpenSSH's client against a port, asynchronously, because the node runs in this process. */
const openSsh = (port: number, identity: string, ...args: ReadonlyArray<string>) =>
  Effect.callback<{ readonly status: number | null; readonly stdout: Buffer; readonly stderr: string }>((resume) => {
    const options = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "BatchMode=yes", "IdentitiesOnly=yes"]
    const child = spawn("ssh", [
      "-F",
      "/dev/null",
      "-p",
      `${port}`,
      "-i",
      identity,
      ...options.flatMap((option) => ["-o", option]),
      ...args
    ], { stdio: ["pipe", "pipe", "pipe"] })
    const stdout: Array<Buffer> = []
    let stderr = ""
    child.stdout.on("data", (chunk: Buffer) => {
      stdout.push(chunk)
      child.stdin.end()
    })
    child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()))
    child.on("close", (status) => resume(Effect.succeed({ status, stdout: Buffer.concat(stdout), stderr })))
    return Effect.sync(() => child.kill())
  })

describe("OpenSSH's own client", () => {
  it.live.skipIf(!hasSsh)(
    "is refused with an unknown key, and gets only the control lane with a trusted one",
    () =>
      Effect.gen(function*() {
        const target = yield* makeTarget()
        const dir = yield* temporaryDirectory
        const { key } = yield* Keys.init(dir)
        const identity = path.join(dir, "id_ed25519")
        const refused = yield* openSsh(target.port, identity, "-s", "raft@127.0.0.1", "distkv-control")
        assert.strictEqual(refused.status, 255)
        assert.include(refused.stderr, "Permission denied")
        yield* Keys.authorize(target.node.dir, key.line)
        const control = yield* openSsh(target.port, identity, "-s", "raft@127.0.0.1", "distkv-control")
        assert.include(control.stdout.toString("latin1"), "dkv\0", control.stderr)
        for (const args of [["raft@127.0.0.1", "id"], ["-T", "raft@127.0.0.1"], ["-s", "raft@127.0.0.1", "sftp"]]) {
          const { status, stdout } = yield* openSsh(target.port, identity, ...args)
          assert.notStrictEqual(status, 0, args.join(" "))
          assert.strictEqual(stdout.length, 0)
        }
        const outside = yield* makeClosingServer
        const forward = yield* openSsh(target.port, identity, "-W", outside.address, "raft@127.0.0.1")
        assert.deepStrictEqual([forward.status === 0, outside.connections()], [false, 0])
        yield* isUnharmed(target)
      }),
    30_000
  )
})

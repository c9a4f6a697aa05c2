/** Settings of replicas that cannot work are refused with their cause, before a node is created. */
import { DistKvLayer, MemoryLogStore, MemoryStateStore, type SettingsInput } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport, type SshTransportOptions } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Effect, Layer } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { inspect } from "node:util"
import { ServerLayer, type ServerOptions } from "../../src/index.ts"
import { runInProcess } from "../cli/InProcess.ts"
import { logInto } from "../network/ReachableNode.ts"
import { runProgram, temporaryDirectory } from "../process/TestNode.ts"
import { anyPort, makeForwarder, otherSecret, secret } from "./Replicas.ts"

const setUp = Effect.gen(function*() {
  const dir = yield* temporaryDirectory
  const file = (name: string, content: string) => {
    fs.writeFileSync(path.join(dir, name), content)
    return path.join(dir, name)
  }
  const { address } = yield* makeForwarder
  return { address, dataDir: path.join(dir, "data"), file, peers: [address], secretFile: file("secret", secret) }
})

const expectRefusal = Effect.fnUntraced(function*<A, E extends { readonly _tag: string; readonly message: string }>(
  layer: Layer.Layer<A, E>,
  tag: E["_tag"],
  cause: string
) {
  const built = Effect.as(Effect.scoped(Layer.build(Layer.provide(layer, logInto([])))), `started despite: ${cause}`)
  const error = yield* Effect.flip(built)
  assert.include(error.message, cause)
  assert.strictEqual(error._tag, tag, cause)
  assert.notInclude(inspect(error), secret.slice(4, 20))
})

describe("wrong settings of a replica", () => {
  it.live("are refused by ServerLayer before its directory exists", () =>
    Effect.gen(function*() {
      const { dataDir, file, peers, secretFile } = yield* setUp
      const all = { host: "0.0.0.0", port: 0 }
      const wrong: ReadonlyArray<readonly [Partial<ServerOptions>, string]> = [
        [{ peers }, "peers needs a secret"],
        [{ settings: { start: { peers } } }, "peers needs a secret"],
        [{ peers, secret, bootstrap: true }, "peers replace bootstrap and join"],
        [{ peers, secret, join: peers }, "peers replace bootstrap and join"],
        [{ peers, secret, settings: { start: "bootstrap" } }, "settings.start replaces peers"],
        [{ peers: [], secret }, "one or more HOST:PORT"],
        [{ peers: ["localhost"], secret }, "HOST:PORT"],
        [{ peers: peers[0] as never, secret }, "one or more HOST:PORT"],
        ...[0, 16, 2.5].map((expect) => [{ peers, secret, expect }, "from 1 to 15"] as const),
        [{ expect: 3, secret }, "expect needs peers or join"],
        [{ expect: 3, secret, bootstrap: true }, "expect needs peers or join"],
        [{ expect: 3, join: peers }, "expect needs a secret"],
        [{ peers, secret: secret.slice(0, 31) }, "too short"],
        [{ peers, secret, secretFile }, "not both"],
        [{ peers, secret, transport: { secretFile } }, "not both"],
        [{ peers, secretFile: `${secretFile}.absent` }, "ENOENT"],
        [{ peers, secret, replaceAfter: "1 second" }, "replaceAfter must be at least two election timeouts"],
        [{ peers, secret, forgetAfter: "1 second" }, "forgetAfter must be at least two election timeouts"],
        [{ peers, secret, forgetAfter: "31 days" }, "forgetAfter"],
        [{ bootstrap: true, replaceAfter: "1 minute" }, "replaceAfter needs a secret"],
        [{ join: peers, forgetAfter: "1 minute" }, "forgetAfter needs a secret"],
        [{ bootstrap: true, secret, raft: all }, "set advertise"],
        [{ peers, secretFile, operatorTokenFile: secretFile }, "contains the cluster's secret"],
        [{ peers, secret, operatorTokenFile: file("short", "dkv_1234") }, "must contain only a token"],
        [{ peers, secret, operatorTokenFile: `${secretFile}.absent` }, "ENOENT"],
        [{ peers, secret: otherSecret, operatorTokenFile: `${secret}\n` }, "by its name"]
      ]
      for (const [options, cause] of wrong) {
        yield* expectRefusal(
          ServerLayer.layer({ dataDir, raft: anyPort, http: anyPort, ...options }),
          "InvalidRequest",
          cause
        )
        assert.isFalse(fs.existsSync(dataDir), cause)
      }
    }))

  it.live("are refused by DistKvLayer", () =>
    Effect.gen(function*() {
      const { dataDir, peers } = yield* setUp
      const wrong: ReadonlyArray<readonly [SettingsInput, Partial<SshTransportOptions>, string]> = [
        [{ start: { peers } }, {}, "give the SSH transport a secret"],
        [{ start: { peers, join: peers } }, {}, "peers or join, not both"],
        [{ start: { peers: [] } }, {}, "one or more HOST:PORT"],
        [{ start: { peers, expect: 16 } }, {}, "from 1 to 15"],
        [{ start: { join: peers, expect: 3 } }, {}, "expect needs peers, or join and a secret"],
        [{ start: { peers }, replaceAfter: 1000 }, {}, "at least two election timeouts"],
        [{ replaceAfter: "1 minute" }, {}, "replaceAfter needs peers, or a secret"],
        [{ forgetAfter: "1 minute" }, {}, "forgetAfter needs peers, or a secret"],
        [{}, { secret, host: "0.0.0.0" }, "set advertise"]
      ]
      for (const [settings, transport, cause] of wrong) {
        const ports = [
          SshTransport.layer({ dataDir, ...transport }),
          MemoryLogStore.layer,
          MemoryStateStore.layer
        ] as const
        yield* expectRefusal(Layer.provide(DistKvLayer(settings), [...ports]), "InvalidRequest", cause)
      }
    }))

  it.live("are refused by the layers that read variables, before the directory has an identity", () =>
    Effect.gen(function*() {
      const { address, dataDir } = yield* setUp
      const replica = { DISTKV_PEERS: address, DISTKV_SECRET: secret }
      const wrong: ReadonlyArray<readonly [Record<string, string>, "ConfigError" | "InvalidRequest", string]> = [
        [{ DISTKV_PEERS: address }, "ConfigError", "DISTKV_PEERS needs DISTKV_SECRET"],
        [{ ...replica, DISTKV_BOOTSTRAP: "true" }, "ConfigError", "set only one of DISTKV_PEERS"],
        [{ ...replica, DISTKV_JOIN: address }, "ConfigError", "set only one of DISTKV_PEERS"],
        [{ ...replica, DISTKV_START: "bootstrap" }, "ConfigError", "set only one of DISTKV_PEERS"],
        [{ ...replica, DISTKV_PEERS: "localhost" }, "ConfigError", "must be HOST:PORT"],
        [{ ...replica, DISTKV_EXPECT: "0" }, "ConfigError", "from 1 to 15"],
        [{ DISTKV_EXPECT: "3" }, "ConfigError", "DISTKV_EXPECT needs DISTKV_PEERS or DISTKV_JOIN"],
        [{ DISTKV_EXPECT: "3", DISTKV_JOIN: address }, "InvalidRequest", "join and a secret"],
        [{ ...replica, DISTKV_SECRET: secret.slice(0, 31) }, "InvalidRequest", "too short"],
        [{ ...replica, DISTKV_REPLACE_AFTER: "1s" }, "InvalidRequest", "two election timeouts"],
        [{ ...replica, DISTKV_FORGET_AFTER: "soon" }, "ConfigError", "DISTKV_FORGET_AFTER"]
      ]
      for (const [variables, tag, cause] of wrong) {
        const env = { DISTKV_DATA_DIR: dataDir, DISTKV_RAFT: "127.0.0.1:0", ...variables }
        const layer = DistKvLayer.config.pipe(
          Layer.provide(SshTransport.config),
          Layer.provide(LmdbStorage.config),
          Layer.provide(ConfigProvider.layer(ConfigProvider.fromEnv({ env })))
        )
        yield* expectRefusal(layer, tag, cause)
        assert.isFalse(fs.existsSync(path.join(dataDir, "identity.json")), cause)
      }
    }))

  it.live("end distkv start with status 2 before its directory exists", () =>
    Effect.gen(function*() {
      const { address, dataDir, secretFile } = yield* setUp
      const replica = ["--peers", address, "--secret-file", secretFile]
      const env = { DISTKV_DATA_DIR: dataDir, DISTKV_RAFT: "127.0.0.1:0", DISTKV_HTTP: "127.0.0.1:0" }
      type Case = readonly [flags: ReadonlyArray<string>, cause: string, env?: Record<string, string>]
      const early: ReadonlyArray<Case> = [
        [["--peers", address], "--peers needs a secret"],
        [["--peers", address], "--peers needs a secret", { DISTKV_SECRET: "" }],
        [["--peers", address], "DISTKV_SECRET: the secret is too short", { DISTKV_SECRET: secret.slice(0, 31) }],
        [["--peers", address, "--secret-file", secret], "cannot be read", { DISTKV_SECRET: otherSecret }],
        [["--peers", address, "--secret", secret], "--secret"],
        [[...replica, "--bootstrap"], "--peers replaces"],
        [replica, "--peers replaces", { DISTKV_JOIN: address }],
        [[...replica, "--expect", "16"], "from 1 to 15"],
        [["--bootstrap", "--replace-after", "1m"], "need a secret"],
        [["--join", address, "--forget-after", "1m"], "need a secret"],
        [["--bootstrap", "--secret-file", secretFile, "--raft", "0.0.0.0:0"], "--advertise"]
      ]
      // These are found after the command has begun to handle signals.
      const late: ReadonlyArray<Case> = [
        [["--join", address, "--expect", "3"], "--expect needs --peers"],
        [[...replica, "--replace-after", "1s"], "two election timeouts"],
        [[...replica, "--operator-token-file", secretFile], "contains the cluster's secret"],
        [["--secret-file", secretFile, "--raft", "0.0.0.0:0"], "set advertise", { DISTKV_START: "bootstrap" }]
      ]
      for (const one of [...early, ...late]) {
        const [flags, cause, more] = one
        const call = [["start", ...flags], { env: { ...env, ...more } }] as const
        const { status, stderr } = early.includes(one) ? yield* runInProcess(...call) : yield* runProgram(...call)
        assert.include(stderr, cause)
        assert.deepStrictEqual([status, fs.existsSync(dataDir)], [2, false], cause)
        assert.notInclude(stderr, secret.slice(4, 20))
      }
    }))
})

describe("distkv secret", () => {
  it.live("prints only a new secret", () =>
    Effect.gen(function*() {
      const [plain, json] = [yield* runInProcess(["secret"]), yield* runInProcess(["secret", "--json"])]
      assert.deepStrictEqual([plain.status, plain.stderr], [0, ""])
      assert.match(plain.stdout, /^dkv_[0-9a-f]{64}\n$/)
      assert.match(JSON.parse(json.stdout).secret, /^dkv_[0-9a-f]{64}$/)
      assert.notInclude(json.stdout, plain.stdout.trim())
    }))
})

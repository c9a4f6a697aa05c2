/** Identical servers over SSH and LMDB, as their operator sees them. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted, Stream } from "effect"
import * as fs from "node:fs"
import { networkInterfaces } from "node:os"
import * as path from "node:path"
import { inspect } from "node:util"
import { chooseOperatorToken } from "../../src/access/OperatorFiles.ts"
import { runInProcess } from "../cli/InProcess.ts"
import { until } from "../network/ReachableNode.ts"
import { runProgram, temporaryDirectory } from "../process/TestNode.ts"
import { makeForwarder, makeGroup, once, otherSecret, secret } from "./Replicas.ts"

const hasIpv6 = Object.values(networkInterfaces()).flat().some((one) => one?.address === "::1")

const timeout = "1 minute"
const token = `dkv_${"7".repeat(64)}`

const fileWith = Effect.fnUntraced(function*(content: string | Buffer) {
  const file = path.join(yield* temporaryDirectory, "file")
  fs.writeFileSync(file, content)
  return file
})

const readIdentity = (dir: string) => JSON.parse(fs.readFileSync(path.join(dir, "identity.json"), "utf8"))

const readAllFiles = (dir: string): ReadonlyArray<Buffer> =>
  fs.readdirSync(dir, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
    .map((one) => fs.readFileSync(path.join(one.parentPath, one.name)))

describe("identical servers", () => {
  it.live("say what they wait for, found a cluster on all interfaces, and keep the secret to themselves", () =>
    Effect.gen(function*() {
      const group = yield* makeGroup()
      const operatorTokenFile = yield* fileWith(token)
      const same = { operatorTokenFile, raft: { host: "0.0.0.0", port: 0 } }
      const asOperator = (url: string, ...command: ReadonlyArray<string>) =>
        runInProcess([...command, "--endpoint", url, "--token-file", operatorTokenFile])

      const alone = yield* group.start(same)
      const waiting = yield* once("it waits", asOperator(alone.url, "status"), ({ stdout }) => /^waiting/m.test(stdout))
      assert.match(waiting.stdout, /^cluster +none yet[^]*^expect +3 voters$/m)
      assert.notStrictEqual(
        (yield* runInProcess(["status", "--endpoint", alone.url], { env: { DISTKV_TOKEN: secret } })).status,
        0
      )
      yield* alone.stop
      assert.strictEqual(readIdentity(alone.dataDir).format, 2)
      assert.include((yield* runProgram(["verify", "--data-dir", alone.dataDir])).stdout, "sound")

      const all = [
        yield* group.start({ ...same, dataDir: alone.dataDir }),
        yield* group.start(same),
        yield* group.start(same)
      ]
      for (const { ready } of all) yield* ready
      const { kv } = all[0]!
      assert.strictEqual(all[0]!.nodeId, alone.nodeId)
      yield* kv.set("k", "a value to be found again", { timeout }).pipe(
        Effect.withSpan("write"),
        Effect.withTracer(group.tracer)
      )
      const addresses = (yield* kv.status).members.map(({ address }): string => address)
      assert.sameMembers(addresses, all.map(({ address }) => address))
      for (const { dataDir, url } of all) {
        assert.lengthOf((yield* asOperator(url, "member", "list")).stdout.match(/ (leader|follower) +yes /g) ?? [], 3)
        yield* until("the identity has format 1", () => readIdentity(dataDir).format === 1)
        assert.notProperty(readIdentity(dataDir), "pledge")
      }

      const backup = Buffer.concat(yield* Stream.runCollect(kv.snapshot({ timeout })))
      const said = inspect([all.map(({ logged }) => logged), group.spans, yield* kv.status, yield* kv.metrics], {
        depth: 6,
        maxArrayLength: null
      })
      for (const { stop } of all) yield* stop
      const written = [Buffer.from(said), backup, ...all.flatMap(({ dataDir }) => readAllFiles(dataDir))]
      const contain = (text: string | Buffer) => written.filter((bytes) => bytes.includes(text)).length
      assert.isAbove(contain("a value to be found again"), 2, "the search finds a value")
      assert.strictEqual(contain(secret.slice(4)) + contain(Buffer.from(secret.slice(4), "hex")), 0)
      assert.notInclude(said, token)
    }))

  it.live("name a wrong secret in both logs, and show a learner that is gone", () =>
    Effect.gen(function*() {
      const group = yield* makeGroup()
      const first = yield* group.start({ expect: 1 })
      yield* first.ready
      const wrong = yield* group.start({ expect: 1, secret: otherSecret })
      for (const { logged } of [first, wrong]) {
        yield* until("it is logged", () => logged.some((line) => line.includes("wrong secret")))
      }
      const status = runInProcess(["status", "--data-dir", first.dataDir])
      yield* once("it is missing", status, ({ stdout }) => stdout.includes(`missing   ${wrong.address}: wrong secret`))
      assert.isNull((yield* wrong.kv.status).clusterId)
      yield* wrong.stop

      const gone = yield* group.start({ expect: 1, secret: [otherSecret, secret], dataDir: wrong.dataDir })
      yield* gone.ready
      yield* gone.stop
      const later = yield* group.start({ expect: 1 })
      yield* later.ready
      const row = new RegExp(`^${gone.nodeId} +unreachable +no +NO .*$`, "m")
      const { stdout } = yield* once("it is unreachable", status, ({ stdout }) => row.test(stdout))
      assert.match(stdout, /^expect +1 voter$/m)
      yield* once("it lacks no key", status, ({ stdout }) => row.exec(stdout)?.[0].trimEnd().endsWith(" -") === true)

      yield* first.stop
      const after = runInProcess(["status", "--data-dir", later.dataDir])
      yield* once("the change is shown", after, ({ stdout }) => stdout.includes(`${later.nodeId} is now a voter: `))
    }))

  it.live.skipIf(!hasIpv6)(
    "on all interfaces of both versions advertise the IPv6 address at which they meet",
    () =>
      Effect.gen(function*() {
        const group = yield* makeGroup("[::1]")
        const same = { expect: 2, raft: { host: "::", port: 0 } }
        const [one, other] = [yield* group.start(same), yield* group.start(same)]
        yield* one.ready
        const { members } = yield* one.kv.status
        assert.sameMembers(members.map(({ address }): string => address), [one.address, other.address])
      })
  )

  it.live("join a node that was restored or recovered for another address", () =>
    Effect.gen(function*() {
      const { address: advertise, port, target } = yield* makeForwarder
      const old = yield* (yield* makeGroup()).start({ expect: 1, advertise })
      target.port = Number(/listening for peers on port (\d+)/.exec(old.logged.join())?.[1])
      yield* old.ready
      yield* old.kv.set("k", "v", { timeout })
      const backup = yield* fileWith(Buffer.concat(yield* Stream.runCollect(old.kv.snapshot({ timeout }))))
      yield* old.stop
      target.port = 0
      const restored = yield* temporaryDirectory
      const commands = [
        ["restore", backup, "--raft", `0.0.0.0:${port}`, "--data-dir", restored],
        ["recover", "--force-new-cluster", "--data-dir", old.dataDir]
      ]
      for (const command of commands) {
        const { status, stderr } = yield* runProgram(command)
        assert.strictEqual(status, 0, stderr)
        const group = yield* makeGroup()
        const same = { expect: 2, raft: { host: "0.0.0.0", port: 0 } }
        const both = [yield* group.start({ ...same, dataDir: command.at(-1)! }), yield* group.start(same)] as const
        const expected = both.map(({ address }) => `voter ${address}`).sort().join()
        yield* once("both vote", both[1].kv.status, ({ members }) =>
          members.map(({ address, standing }) =>
            `${standing} ${address}`
          ).sort().join() === expected)
        assert.strictEqual(Buffer.from((yield* both[1].kv.get("k", { timeout })).value).toString(), "v")
        for (const { stop } of both) yield* stop
      }
    }))

  it.live("start alone after waiting in vain, grow, shrink, and join the recovered one with an old volume", () =>
    Effect.gen(function*() {
      const group = yield* makeGroup()
      const { dataDir, kv, stop } = yield* group.start()
      yield* once("it gives advice", kv.status, ({ replica }) => replica?.waiting?.includes("without peers") === true)
      yield* stop
      const alone = yield* group.start({ dataDir, peers: undefined, bootstrap: true })
      yield* alone.kv.set("k", "alone", { timeout })
      yield* alone.stop
      const [first, second] = [yield* group.start({ dataDir }), yield* group.start()]
      yield* second.ready
      yield* first.stop
      yield* second.kv.set("k", "shrunk", { timeout })
      yield* second.stop

      const { status, stderr } = yield* runProgram(["recover", "--force-new-cluster", "--data-dir", second.dataDir])
      assert.strictEqual(status, 0, stderr)
      yield* group.start({ dataDir: second.dataDir })
      const old = yield* group.start({ dataDir })
      yield* until("it has joined", () => old.logged.join().includes("admitted to cluster"))
      assert.include(old.logged.join(), "the old data is set aside")
      // The new node may be admitted while its listeners still start. Until then, calls reach the stopped node.
      const nodeId = Effect.orElseSucceed(Effect.map(old.kv.status, ({ nodeId }) => nodeId), () => first.nodeId)
      yield* once("calls reach the new node", nodeId, (id) => id !== first.nodeId)
      assert.strictEqual(Buffer.from((yield* old.kv.get("k", { timeout })).value).toString(), "shrunk")
    }))
})

describe("the operator's token", () => {
  it.live("is read from a file in every ordinary form, also through a link", () =>
    Effect.gen(function*() {
      const utf16 = () => Buffer.from(`\ufeff${token}\r\n`, "utf16le")
      for (
        const content of [token, `${token}\n`, `\ufeff${token}\r\n`, `\n ${token} \n\n`, utf16(), utf16().swap16()]
      ) {
        const file = yield* fileWith(content)
        fs.chmodSync(file, 0o444)
        fs.symlinkSync(file, `${file}.link`)
        assert.strictEqual(Redacted.value(yield* chooseOperatorToken(`${file}.link`, [])), token)
      }
    }))
})

/** The local socket: where it is, who can reach it, and the commands that use it. */
import { end, launchNode, programFile, readOutput, spawnChild, until } from "@distkv/harness"
import * as fs from "node:fs"
import { dirname, join } from "node:path"
import { assert, it, onTestFinished } from "vitest"
import { open } from "../../src/index.ts"
import { makeDirectory, openForTest, rejection } from "../Stores.ts"
import { anyPorts, readSocket, startOwner, startUser } from "./User.ts"

const distkv = (dataDir: string, command: string, ...args: Array<string>): Promise<string> =>
  readOutput([process.execPath, programFile, ...command.split(" "), "--data-dir", dataDir, ...args])

const failure = (command: Promise<string>): Promise<string> =>
  command.then((output) => assert.fail(`it printed ${output}`), (error: Error) => error.message)

it.for([false, true])("commands reach a node without http by its directory (thread: %s)", async (thread) => {
  const dataDir = makeDirectory()
  const kv = await openForTest({ dataDir, thread, logLevel: "none" })
  await distkv(dataDir, "set", "a", "1")
  assert.strictEqual((await kv.get("a"))?.text(), "1")
  const token = join(makeDirectory(), "token")
  fs.writeFileSync(token, await distkv(dataDir, "token create", "reader", "--role", "read"))
  assert.strictEqual((await distkv(dataDir, "get", "a")).trim(), "1")
  assert.include(await distkv(dataDir, "list"), "a")
  assert.include(await distkv(dataDir, "status"), (await kv.status()).nodeId)
  assert.include(await distkv(dataDir, "backup", join(makeDirectory(), "backup")), "1 key")
  assert.strictEqual(await distkv(dataDir, "lock", "job", "--", process.execPath, "-p", "'ran'"), "ran\n")
  assert.include(await failure(distkv(dataDir, "set", "--token-file", token, "a", "2")), "reader")
  await kv.close()
  assert.include(await failure(distkv(dataDir, "get", "a")), "If it is stopped")
})

it("commands call a node with http at its URL, and the same directory without it at its socket", async () => {
  const [dataDir, file] = [makeDirectory(), join(makeDirectory(), "backup")]
  const kv = await openForTest({ dataDir, http: { port: 0 }, logLevel: "none" })
  assert.strictEqual(JSON.parse(await distkv(dataDir, "backup", "--json", file)).endpoint, kv.url)
  await kv.close()
  await openForTest({ dataDir, logLevel: "none" })
  assert.include(JSON.parse(await distkv(dataDir, "backup", "--json", file)).endpoint, dataDir)
})

it("distkv watch follows the node to its next owner", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir })
  const kv = await openForTest({ dataDir, shared: true, logLevel: "none" })
  await kv.set("a", "before")
  const watch = spawnChild([process.execPath, programFile, "watch", "--initial", "--data-dir", dataDir], {})
  onTestFinished(() => end(watch))
  let output = ""
  watch.stdout?.on("data", (bytes) => output += bytes)
  await until("the watch has begun", 60_000, () => output.includes("before") || undefined)
  await owner.kill()
  await kv.set("a", "after", { timeout: "60s" })
  await until("the watch shows the change", 60_000, () => output.includes("after\n") || undefined)
  assert.deepStrictEqual(output.match(/before|after/g), ["before", "after"])
})

it("after a kill, commands reach the node that distkv start runs in the same directory", async () => {
  const dataDir = join(makeDirectory(), "n1")
  const owner = await startOwner({ dataDir }, { TMPDIR: makeDirectory() })
  await owner.run(({ kv }) => kv.set("a", "1"))
  await owner.kill()
  const { child } = await launchNode({ dataDir, flags: anyPorts }, 60_000)
  onTestFinished(() => end(child))
  assert.strictEqual((await distkv(dataDir, "get", "--timeout", "60s", "a")).trim(), "1")
})

it("only the node's user can enter the socket's folder, and nobody dials a folder that others can", async () => {
  const dataDir = makeDirectory()
  const owner = startUser()
  await owner.run(() => process.umask(0))
  await owner.open({ dataDir })
  const { path } = readSocket(dataDir)
  const modes = [dirname(path), path, join(dataDir, "operator.socket")].map((one) => fs.statSync(one).mode & 0o777)
  assert.deepStrictEqual(modes, [0o700, 0o600, 0o600])
  fs.chmodSync(dirname(path), 0o777)
  const { message } = await rejection("AlreadyOpened", open({ dataDir, shared: true, logLevel: "none" }))
  assert.match(message, /cannot be reached \(its socket .* is not in a private folder/)
  fs.chmodSync(dirname(path), 0o700)
  await owner.exit()
  assert.isFalse(fs.existsSync(dirname(path)), "an exit without close removes the folder")
})

it("a copy of the directory has no socket in it, and neither reaches nor disturbs the original's", async () => {
  const [dataDir, copy] = [makeDirectory(), join(makeDirectory(), "copy")]
  const owner = await startOwner({ dataDir })
  const { path } = readSocket(dataDir)
  await fs.promises.cp(dataDir, copy, { recursive: true })
  await owner.run(({ kv }) => kv.set("only in the original", ""))
  await failure(distkv(copy, "get", "only in the original"))
  // The copy of a running node's data may be torn.
  for (const name of fs.readdirSync(copy).filter((name) => !/^(operator|lock)/.test(name))) {
    fs.rmSync(join(copy, name), { recursive: true })
  }
  const kv = await openForTest({ dataDir: copy, shared: true, logLevel: "none" })
  assert.isNull(await kv.get("only in the original"))
  assert.isTrue(fs.existsSync(path))
})

it("long paths of the directory and of TMPDIR do no harm", async () => {
  const [dataDir, long] = [join(makeDirectory(), "d".repeat(200)), join(makeDirectory(), "t".repeat(120))]
  fs.mkdirSync(long)
  const owner = await startOwner({ dataDir }, { TMPDIR: long })
  await (await openForTest({ dataDir, shared: true, logLevel: "none" })).set("a", "1")
  assert.strictEqual(readSocket(dataDir).pid, owner.pid)
  assert.isEmpty(fs.readdirSync(long))
})

it("a socket that the system has cleared away is replaced", async () => {
  const dataDir = makeDirectory()
  const owner = await startOwner({ dataDir })
  fs.rmSync(dirname(readSocket(dataDir).path), { recursive: true })
  await (await openForTest({ dataDir, shared: true, logLevel: "none" })).set("a", "1")
  assert.strictEqual(readSocket(dataDir).pid, owner.pid)
})

it("where no socket can be made, open works in silence, and with shared the others learn why", async () => {
  const dataDir = makeDirectory()
  const user = startUser()
  await user.run(() => {
    const { prototype } = process.getBuiltinModule("node:net").Server
    const listen = Reflect.get(prototype, "listen")
    prototype.listen = function(this: typeof prototype, ...args: Array<unknown>) {
      if (!("path" in Object(args[0]))) return Reflect.apply(listen, this, args)
      setImmediate(() => this.emit("error", new Error("listen EOPNOTSUPP")))
      return this
    }
  })
  await user.open({ dataDir, shared: false, logLevel: "warn" })
  await user.run(({ kv }) => kv.set("a", "1"))
  await user.close()
  assert.isEmpty(await user.run(({ logged }) => logged))
  await user.open({ dataDir, logLevel: "warn" })
  assert.match((await user.run(({ logged }) => logged)).join(), /other processes cannot reach.*EOPNOTSUPP.*TMPDIR/)
  assert.include((await rejection("AlreadyOpened", open({ dataDir, shared: true }))).message, "it has no socket")
})

it("open loads the code that serves the socket at the first connection, and none for sharing", async () => {
  const dataDir = makeDirectory()
  // Only the sources have a file for each module.
  const user = startUser({ TEST_BUILD: undefined })
  await user.run(({ logged }) => {
    process.getBuiltinModule("node:module").registerHooks({
      load: (url, context, next) => (logged.push(url), next(url, context))
    })
  })
  const listLoaded = async () =>
    (await user.run(({ logged }) => logged)).flatMap((url) =>
      /src\/sharing\/|local\/(serve\w+|Attaching)/.exec(url)?.[0] ?? []
    )
  await user.open({ dataDir, shared: false, logLevel: "none" })
  assert.isEmpty(await listLoaded())
  await distkv(dataDir, "status")
  assert.deepStrictEqual(await listLoaded(), ["local/serveHttp"])
})

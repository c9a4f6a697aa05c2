/** Replicas with remote peers in a file system in memory. Each runs in a network namespace without any route. */
import { programFile, spawnChild, until } from "@distkv/harness"
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it, onTestFinished } from "vitest"

const hasContainers = spawnSync("unshare", ["-rn", "ip", "link", "set", "lo", "up"]).status === 0

const [secret, peers] = ["0123456789abcdefghijklmnopqrstuvwxyz", ["192.0.2.1:12000"]]
const locate = (name: string): string => new URL(`../src/${name}.ts`, import.meta.url).href
const evaluate = (code: string): Array<string> => ["--input-type=module", "--eval", code]
const variables = (dataDir: string) => ({ DISTKV_DATA_DIR: dataDir, DISTKV_SECRET: secret, DISTKV_PEERS: peers.join() })

const makeDataDir = (): string => {
  const folder = mkdtempSync("/dev/shm/distkv-")
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return join(folder, "not", "yet")
}

const runNode = async (args: ReadonlyArray<string>, given: Record<string, string> = {}) => {
  const command = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh", process.execPath, ...args]
  const child = spawnChild(["unshare", "-rn", ...command], {
    cwd: import.meta.dirname,
    env: { ...process.env, ...given }
  })
  onTestFinished(() => void child.kill("SIGKILL"))
  let output = ""
  for (const stream of [child.stdout!, child.stderr!]) stream.on("data", (text: Buffer) => output += text.toString())
  const closed = once(child, "close")
  const status = await until("the process ends", 120_000, () => child.exitCode ?? undefined)
  await closed
  return { output, status }
}

const open = (options: object) =>
  runNode(evaluate(`
    import { open } from "${locate("promises")}"
    await (await open(${JSON.stringify({ awaitReady: false, ...options })})).close()`))

const build = (layer: string): Array<string> =>
  evaluate(`
    import { DistKvLayer } from "${locate("index")}"
    import { LmdbStorage } from "${locate("lmdb")}"
    import { ServerLayer } from "${locate("server")}"
    import { SshTransport } from "${locate("ssh")}"
    import { Effect, Layer } from "effect"
    await Effect.runPromise(Effect.provide(Effect.void, ${layer}))`)

const ways: Readonly<Record<string, (dataDir: string) => ReturnType<typeof runNode>>> = {
  open: (dataDir) => open({ dataDir, peers, secret }),
  start: (dataDir) => runNode([programFile, "start"], variables(dataDir)),
  run: (dataDir) => runNode([programFile, "run", "--", "true"], variables(dataDir)),
  register: (dataDir) => runNode(["--import", locate("register"), "--eval", ""], variables(dataDir)),
  "ServerLayer.config": (dataDir) => runNode(build("ServerLayer.config"), variables(dataDir)),
  "DistKvLayer.config": (dataDir) =>
    runNode(build("Layer.provide(DistKvLayer.config, [SshTransport.config, LmdbStorage.config])"), variables(dataDir)),
  DistKvLayer: (dataDir) =>
    runNode(build(`Layer.provide(DistKvLayer(${JSON.stringify({ start: { peers } })}), [
      SshTransport.layer(${JSON.stringify({ dataDir, secret })}),
      LmdbStorage.layer(${JSON.stringify({ directory: dataDir })})
    ])`))
}

describe.runIf(hasContainers)("a replica with remote peers", { timeout: 360_000 }, () => {
  it.for(Object.keys(ways))("is refused a new directory in memory by %s, and leaves it new", async (way) => {
    const dataDir = makeDataDir()
    const { output, status } = await ways[way]!(dataDir)
    assert.notStrictEqual(status, 0, output)
    assert.match(output, /is on a file system in memory.*Use a persistent volume, or set ephemeral and backup/)
    assert.isFalse(existsSync(join(dataDir, "identity.json")))
  })

  it("starts there as ephemeral or without a vote, and with a warning once the directory exists", async () => {
    const dataDir = makeDataDir()
    for (const options of [{ dataDir, ephemeral: true }, { dataDir: makeDataDir(), voter: false }, { dataDir }]) {
      const { output, status } = await open({ ...options, peers, secret })
      assert.strictEqual(status, 0, output)
      assert.strictEqual(output.includes("is on a file system in memory"), Object.keys(options).length === 1, output)
    }
  })
})

/** On Linux, these tests take the branches for Windows and macOS. On those systems, they take the system's own. */
import { isFull, programFile, readOutput } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, expect, it, onTestFinished, vi } from "vitest"
import { readSocket, startUser } from "../sharing/User.ts"
import { makeDirectory } from "../Stores.ts"

const isLinux = process.platform === "linux"
const flags = ["--import", new URL("../children/otherSystem.ts", import.meta.url).href]

it.for(isLinux ? ["win32", "darwin"] : [process.platform])(
  "on %s, processes and commands share a directory with an accent, also after its owner was killed",
  async (platform, { skip }) => {
    skip(!isFull && isLinux && platform === "darwin", "a long form")
    const folder = makeDirectory()
    const dataDir = join(folder, "café")
    onTestFinished(() => void vi.unstubAllEnvs())
    vi.stubEnv("TEST_PLATFORM", platform).stubEnv("TEST_FOLDER", folder)
    const [owner, second] = [startUser({}, flags), startUser({}, flags)]
    await owner.open({ dataDir })
    await second.open({ dataDir })
    assert.strictEqual(readSocket(dataDir).pid, owner.pid)
    assert.strictEqual(readSocket(dataDir).path.includes("\\pipe\\"), platform === "win32")
    await second.run(({ kv }) => kv.set("a", "1", { timeout: "60s" }))
    await owner.kill()
    await second.run(({ kv }) => kv.set("b", "2", { timeout: "60s" }))
    const get = ["get", "--data-dir", dataDir, "--timeout", "60s", "a"]
    assert.strictEqual((await readOutput([process.execPath, ...flags, programFile, ...get])).trim(), "1")
    await second.close()
    for (const name of ["operator.socket", "lock.holder"]) assert.notInclude(readdirSync(dataDir), name)
  }
)

it.runIf(isLinux)("with the locks and syncs of macOS, a store reopens in a limited address space", async () => {
  const dataDir = makeDirectory()
  const user = startUser({ TEST_PLATFORM: "darwin", TEST_FOLDER: dataDir }, flags)
  execFileSync("prlimit", [`--pid=${user.pid}`, `--as=${2 ** 35}`])
  await user.open({ dataDir })
  await user.run(({ kv }) => kv.set("a", "1", { timeout: "60s" }))
  const maps = readFileSync(`/proc/${user.pid}/maps`, "utf8").matchAll(/^(\w+)-(\w+) .*state\.mdb$/gm)
  assert.deepStrictEqual([...maps].map(([, from, to]) => Number(`0x${to}`) - Number(`0x${from}`)), [2 ** 31])
  await user.close()
  await user.open({ dataDir })
  assert.strictEqual(await user.run(async ({ kv }) => (await kv.get("a", { timeout: "60s" }))?.text()), "1")
})

// The pinned Node for macOS is an older one, which may allow fsync.
it.skipIf(process.platform === "darwin")("under --permission, open names that flag and writes nothing", async () => {
  const dataDir = makeDirectory()
  const rights = ["fs-read=*", "fs-write=*", "addons", "worker"].map((right) => `--allow-${right}`)
  const user = startUser({}, ["--permission", "--no-warnings", ...rights])
  const inThread = { shared: false, thread: true, http: { port: 0 } }
  for (const options of [{ shared: true }, { shared: false }, ...isFull ? [inThread] : []]) {
    await expect(user.open({ dataDir, ...options })).rejects
      .toMatchObject({ code: "InvalidRequest", message: expect.stringContaining("--permission") })
  }
  assert.isEmpty(readdirSync(dataDir))
})

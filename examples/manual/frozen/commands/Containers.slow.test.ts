/** Scripts that run nodes and jobs as containers do: with little memory, without a vote, and with signals. */
import { drawPort } from "@distkv/harness"
import { assert, it } from "@effect/vitest"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import { askRedis } from "./askRedis.ts"
import { password } from "./assertRedisSettings.ts"
import { type Flags, Shell, stop, waitUntil } from "./Shell.ts"

const anyPort = "127.0.0.1:0"
const timeout = 300_000
const added: Flags = { voter: true, "redis-container-memory": "768MiB", "redis-close-subscribers": true }

const makeShell = (): Shell => {
  const shell = new Shell()
  onTestFinished(() => shell.close())
  return shell
}

it("start and run accept their flags and variables", { timeout }, async () => {
  const shell = makeShell()
  const env = { DISTKV_SECRET: crypto.randomUUID() }
  await Promise.all(["flags", "variables"].map(async (form) => {
    const raft = `127.0.0.1:${await drawPort()}`
    const [given, variables] = form === "flags" ? [added, {}] : [{}, added]
    const common: Flags = { peers: raft, expect: 1, redis: anyPort, "redis-password": password }
    const flags: Flags = { ...common, ...given, raft, http: anyPort, "data-dir": form, "ready-file": `${form}.json` }
    const server = await shell.start("start", { flags, variables, env }, "ready")
    const { redis } = JSON.parse(readFileSync(join(shell.directory, `${form}.json`), "utf8"))
    // The small container lowers the default of 256 MiB.
    assert.isBelow(Number((await askRedis(redis, [`AUTH ${password}`, "CONFIG GET maxmemory"])).at(-1)), 2 ** 28)

    const job: Flags = { ...common, ...given, raft: anyPort, "data-dir": `${form}-job` }
    const call = form === "flags"
      ? { flags: { ...job, voter: false } }
      : { flags: job, variables: { ...added, voter: false } }
    assert.strictEqual(await shell.run("run", { ...call, env, args: ["--", "echo", "migrated"] }), "migrated\n")
    assert.include(readFileSync(join(shell.directory, `${form}-job`, "identity.json"), "utf8"), "declinedVote")
    assert.strictEqual(await stop(server), 0)
  }))
})

it("run passes signals on, and other commands find its directory in .env", { timeout }, async () => {
  const shell = makeShell()
  const signals = ["SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGTTIN"] as const
  const service = `for (const name of ${JSON.stringify(signals)}) process.on(name, () => console.log(name))
process.on("SIGQUIT", () => process.exit(42))
setInterval(() => {}, 1000)
console.log("serving")`
  writeFileSync(join(shell.directory, ".env"), `DISTKV_DATA_DIR=store\nDISTKV_REDIS=${anyPort}\n`)
  const { child, ended, output } = await shell.start(
    "run",
    { args: ["--", process.execPath, "-e", service] },
    "serving"
  )
  for (const signal of signals) {
    child.kill(signal)
    await waitUntil(() => output.stdout.includes(signal), () => `${signal} did not arrive`)
  }
  child.kill("SIGQUIT")
  assert.strictEqual(await ended, 42)
  await shell.run("verify")
})

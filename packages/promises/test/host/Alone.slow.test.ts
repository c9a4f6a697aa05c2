/** A cluster of one that is meant to be one of several replicas. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it, onTestFinished, vi } from "vitest"
import { type NodeOptions, open } from "../../src/index.ts"
import { makeDirectory, rejection } from "../Stores.ts"

const secret = "0123456789abcdefghijklmnopqrstuvwxyz"

const start = async (options: Partial<NodeOptions>): Promise<void> =>
  (await open({ dataDir: makeDirectory(), logLevel: "none", ...options })).close()

it("a new directory with a secret and no peers is refused, unless bootstrap is set", async () => {
  const secretFile = join(makeDirectory(), "secret")
  writeFileSync(secretFile, secret, { mode: 0o600 })
  const dataDir = makeDirectory()
  for (const options of [{ secret, peers: undefined }, { secretFile }, { secret, shared: true }]) {
    assert.include((await rejection("InvalidRequest", start({ dataDir, ...options }))).message, "a secret but no peers")
  }
  await start({ dataDir, secret, bootstrap: true })
  await start({ dataDir, secret })
  await start({ secret, bootstrap: false, awaitReady: false })
})

it("open refuses a variable for peers that its options lack, but not in memory or below run", async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv("DISTKV_PEERS", "127.0.0.1:1")
  assert.match((await rejection("InvalidRequest", start({}))).message, /^DISTKV_PEERS has no effect.* its options/)
  await start({ join: ["127.0.0.1:1"], secret, raft: { port: 0 }, awaitReady: false })
  await (await open({ memory: true })).close()
  vi.stubEnv("DISTKV_RUN_PID", "1")
  await start({})
})

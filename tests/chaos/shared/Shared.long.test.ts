/** A shared directory under `node:cluster` and under hot reloads. Both look into `/proc`. */
import { end, isFull, readOutput, spawnChild, until } from "@distkv/harness"
import { randomInt } from "node:crypto"
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, describe, it, onTestFinished } from "vitest"
import { bundleService } from "../replicas/Bundle.ts"
import type { Sample } from "./programs/reloader.ts"
import { runTrial } from "./Trial.ts"

const makeDirectory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), "distkv-shared-"))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

const programs = join(import.meta.dirname, "programs")

describe.runIf(process.platform === "linux")("a shared directory", { timeout: 300_000 }, () => {
  it("loses nothing of eight workers while its owner is killed", async () => {
    const seed = randomInt(1, 2 ** 31)
    const { kills, problems } = await runTrial({ directory: makeDirectory(), workers: 8, kills: 4, seed })
    assert.deepStrictEqual({ kills, problems }, { kills: 4, problems: [] }, `seed ${seed}`)
  })

  it.for(["careless", "with a hook", "careless, in a thread", "careless, attached"])(
    "has one scheduler and no more handles after 30 hot reloads: %s",
    async (mode, { signal, skip }) => {
      skip(!isFull && mode !== "careless", "a long form")
      const modes = mode.split(/\W+/)
      const directory = makeDirectory()
      const [dataDir, app] = [join(directory, "data"), await bundleService(directory, join(programs, "app.ts"))]
      const env = { ...process.env, TMPDIR: directory }
      if (modes.includes("attached")) {
        const source = `await (await import("distkv/promises")).open({ dataDir: process.argv[1], shared: true })`
        const owner = spawnChild([process.execPath, "--input-type=module", "-e", source, dataDir], {
          cwd: programs,
          env
        })
        onTestFinished(() => end(owner))
        await until("the owner runs", 60_000, () => existsSync(join(dataDir, "operator.socket")) || undefined)
      }
      const command = [process.execPath, join(programs, "reloader.ts"), dataDir, app, ...modes] as const
      const samples: ReadonlyArray<Sample> = JSON.parse(await readOutput(command, { env, signal }))
      assert.deepStrictEqual(samples.map(({ schedulers }) => schedulers), Array(30).fill(1))
      // A leak of one for each reload would put 16 between these samples. A slow disk makes a node start a few threads.
      for (const name of ["descriptors", "threads", "timers", "others", "listeners"] as const) {
        const counts = samples.map((sample) => sample[name])
        const growth = Math.min(...counts.slice(20)) - Math.max(...counts.slice(0, 5))
        assert.isAtMost(growth, name === "threads" ? 8 : name === "descriptors" ? 2 : 0, `${name}: ${counts.join(" ")}`)
      }
    }
  )
})

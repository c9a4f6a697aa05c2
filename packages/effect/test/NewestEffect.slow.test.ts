/**
 * The gate runs on the oldest Effect of the peer range. This runs the last commit on the newest, since even a patch may
 * change the unstable interfaces that our Layers implement. It needs the registry.
 */
import { checkOut, isFull, readOutput } from "@distkv/harness"
import { assert, it, onTestFinished } from "@effect/vitest"
import { globSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import manifest from "../../../package.json" with { type: "json" }

const range = manifest.peerDependencies.effect

/** Without the variables of this run, so that the inner one is like the gate. */
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(DISTKV_|VITEST)/.test(name)))

const findNewest = async (): Promise<string> => {
  const found: string | Array<string> = JSON.parse(
    await readOutput(["npm", "view", `effect@${range}`, "version", "--json"])
  )
  return [found].flat().toSorted((a, b) => a.localeCompare(b, "en", { numeric: true })).at(-1)!
}

it("the gate's Effect is the oldest of the peer range", () => {
  assert.strictEqual(range, `~${manifest.devDependencies.effect}`)
})

it.runIf(isFull)("the types and the tests hold with the newest Effect of the peer range", {
  timeout: 3_600_000
}, async () => {
  const newest = await findNewest()
  const { remove, root } = checkOut("HEAD")
  onTestFinished(remove)
  const pinned = /("(?:effect|@effect\/(?:platform-node|sql-pg|vitest))": )"\d[^"]*"/g
  for (const name of globSync(["package.json", "{*,packages/*,scripts/*,tests/*}/package.json"], { cwd: root })) {
    writeFileSync(join(root, name), readFileSync(join(root, name), "utf8").replaceAll(pinned, `$1"${newest}"`))
  }
  const runNpm = (...args: ReadonlyArray<string>): Promise<string> => readOutput(["npm", ...args], { cwd: root, env })
  await runNpm("run", "relock")
  const installed = readFileSync(join(root, "packages/effect/node_modules/effect/package.json"), "utf8")
  assert.strictEqual(JSON.parse(installed).version, newest)
  await runNpm("test", "--", "--only", "types,tests", "packages/effect/", "--exclude", "**/NewestEffect.*")
})

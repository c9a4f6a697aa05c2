/**
 * Checks `distkv/promises` as users get it: packs distkv, installs it outside the checkout, and runs it on Node, Bun
 * and Deno. It downloads the last two from their makers' npm packages.
 *
 *   npm run runtimes [-- --only bun]
 */
import { spawnSync } from "node:child_process"
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, dirname, join } from "node:path"
import { endWithUsage, readArguments } from "./arguments.mjs"
import { manifestIn, root } from "./published.mjs"

const usage = "npm run runtimes -- [--only node|bun|deno]"
const { only } = readArguments(usage, { only: { type: "string" } })
if (only !== undefined && !["node", "bun", "deno"].includes(only)) endWithUsage(usage, `${only} is not a runtime`)

const versions = { bun: "1.5.0", deno: "2.9.6", pnpm: "12.21.0" }
const { arch, platform } = process
const bunPackage = `@oven/bun-${platform}-${arch === "arm64" ? "aarch64" : arch}`
const denoPackage = `@deno/${platform}-${arch}${platform === "linux" ? "-glibc" : ""}`

const folder = mkdtempSync(join(tmpdir(), "distkv-runtimes-"))
process.once("exit", () => rmSync(folder, { recursive: true, force: true }))

/** As a user's shell has it: without what npm tells the commands that it runs, except how to reach the registry. */
const env = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) =>
      !/^(npm_|DISTKV_)/i.test(name) || /^npm_config_(registry|cache|cafile|userconfig|proxy|https_proxy)$/i.test(name)
    )
  ),
  PATH: dirname(process.execPath) + delimiter + (process.env["PATH"] ?? ""),
  DENO_DIR: join(folder, "deno"),
  DENO_NO_UPDATE_CHECK: "1",
  BUN_INSTALL_CACHE_DIR: join(folder, "bun-cache")
}

/**
 * Runs a step and prints its result. It passes if the command ends by itself, without an error and with this output.
 * @param {string} title
 * @param {string} cwd
 * @param {ReadonlyArray<string>} command
 * @param {string} [expected]
 */
const check = (title, cwd, [name = "", ...args], expected) => {
  const { error, status, stderr, stdout } = spawnSync(name, args, { cwd, env, encoding: "utf8", timeout: 300_000 })
  const passes = status === 0 && (expected === undefined || stdout === expected)
  console.log(`${passes ? "ok    " : "FAILED"} ${title}`)
  if (passes) return true
  console.log([error?.message, stdout, stderr].filter(Boolean).join("\n"))
  process.exitCode = 1
  return false
}

/** @param {string} name */
const readProgram = (name) =>
  readFileSync(join(root, "packages/promises/test/children", name), "utf8")
    .replace('"../../src/index.ts"', '"distkv/promises"')
    .replace('"../../src/adapters/index.ts"', '"distkv/adapters"')

const required = `const { open } = require("distkv/promises")
open({ memory: true }).then(async (kv) => {
  await kv.set("a", "ok")
  console.log((await kv.get("a")).text())
  await kv.close()
})
`

/** An exit gives up after 5 seconds if the node's thread does not answer. */
const exiting = `import { open } from "distkv/promises"
const kv = await open({ dataDir: process.argv.at(-1), thread: true })
const calls = Array.from({ length: 1000 }, (_, i) => kv.set("k" + i, "v").then(() => kv.get("k" + i)))
await Promise.race(calls)
const began = performance.now()
process.on("exit", () => console.log(performance.now() - began < 4900 ? "ok" : "the thread did not answer"))
process.exit(0)
`

/** Replicas on different runtimes must make the same entries, whether a write or the filling makes them. */
const indexing = String.raw`import { open } from "distkv/promises"
import { Buffer } from "node:buffer"
import { readFileSync } from "node:fs"
const kv = await open({ dataDir: process.argv.at(-1), logLevel: "error" })
for (const [n, example] of JSON.parse(readFileSync("goldenKeys.json", "utf8")).entries()) {
  const { defaults = [], entry, hex, name, nulls = "omit", value } = example
  const on = example.on.map((path, at) => defaults[at] == null ? path : { path, default: defaults[at] })
  const [prefix, bytes] = [n + 100 + "/", hex === undefined ? Buffer.from(value) : Buffer.from(hex, "hex")]
  // A collection declares no index over a record that is too deep for it.
  if (name !== "101 levels") await kv.set(prefix + "a", bytes)
  await kv.collection(prefix, undefined, { indexes: { only: { on, nulls } } }).index.only.ready()
  await kv.set(prefix + "b", bytes)
  const { entries } = await kv.list({ prefix: ".distkv/index/4:" + prefix })
  const found = entries.flatMap(({ key }) => /^[^:]*:\d+\/\/\d+\/(.*)/s.exec(key)?.[1] ?? [])
  if (found.join() !== (entry === null ? "" : entry + "a," + entry + "b")) console.log(name, JSON.stringify(found))
}
await kv.close()
console.log("ok")
`

/**
 * A user's project, in which `command` has installed these packages. The run ends if that fails.
 * @param {string} name
 * @param {ReadonlyArray<string>} command
 * @param {ReadonlyArray<string>} packages
 */
const install = (name, command, packages) => {
  const project = join(folder, name)
  mkdirSync(project)
  writeFileSync(join(project, "package.json"), '{ "private": true, "type": "module" }')
  for (const name of ["tour.ts", "slips.ts"]) writeFileSync(join(project, name), readProgram(name))
  writeFileSync(join(project, "required.cjs"), required)
  writeFileSync(join(project, "exiting.mjs"), exiting)
  writeFileSync(join(project, "indexing.mjs"), indexing)
  cpSync(join(root, "packages/core/test/indexes/goldenKeys.json"), join(project, "goldenKeys.json"))
  cpSync(join(root, "examples/express"), join(project, "express"), { recursive: true })
  if (!check(`${name}: installs`, project, [...command, ...packages])) process.exit(1)
  return project
}

const packed = join(folder, "packed")
if (!check("packs", root, [process.execPath, "scripts/pack.mjs", "--to", packed])) process.exit(1)
const tarball = join(packed, readdirSync(packed).find((name) => /^distkv-\d/.test(name)) ?? "")

const npm = ["npm", "install", "--no-audit", "--no-fund"]
const downloads = [`${bunPackage}@${versions.bun}`, `${denoPackage}@${versions.deno}`]
const tools = join(install("runtimes", [...npm, "--ignore-scripts"], downloads), "node_modules")
const bun = join(tools, bunPackage, "bin", "bun")
const runtimes = { node: [process.execPath], bun: [bun], deno: [join(tools, denoPackage, "deno"), "run", "-A"] }

// No project names Effect: the package manager must add it.
const { dependencies = {} } = manifestIn(join(root, "examples"))
const project = install("npm", npm, [tarball, ...["express", "zod"].map((name) => `${name}@${dependencies[name]}`)])
const output = readFileSync(join(project, "express", "output.txt"), "utf8")

for (const [name, command] of Object.entries(runtimes)) {
  if (only !== undefined && only !== name) continue
  const runTour = [...command, "tour.ts"]
  check(`${name}: a cluster of one, and a client`, project, [...runTour, `${name}-data`], "ok\n")
  check(`${name}: the same in a thread`, project, [...runTour, `${name}-thread`, "thread"], "ok\n")
  check(`${name}: an exit beside a busy thread`, project, [...command, "exiting.mjs", `${name}-exit`], "ok\n")
  check(`${name}: the keys of indexes`, project, [...command, "indexing.mjs", `${name}-indexes`], "ok\n")
  check(`${name}: mistakes in a transaction`, project, [...command, "slips.ts", `${name}-slips`], "ok\n")
  check(`${name}: require`, project, [...command, "required.cjs"], "ok\n")
  check(`${name}: the Express example`, project, [process.execPath, "express/demo.ts", ...command], output)
}

if (only === undefined) {
  const pnpm = ["npx", "--yes", `pnpm@${versions.pnpm}`, "add", "--ignore-scripts"]
  check("pnpm: runs", install("pnpm", pnpm, [tarball]), [...runtimes.node, "tour.ts", "data"], "ok\n")
  check("bun add: runs", install("bun add", [bun, "add"], [tarball]), [bun, "tour.ts", "data"], "ok\n")
}

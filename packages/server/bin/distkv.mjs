#!/usr/bin/env node
/**
 * Starts the program. This file is plain JavaScript without dependencies, because it must run on any Node from 18 on.
 * If that Node is too old for the program, it restarts on `node_modules/.bin/node` of this or an outer directory. An
 * installed package runs its bundle. A clone runs its bundle if that is newer than all sources, and the sources if not.
 *
 * Commands that run nodes get three V8 options:
 *
 * - A limit for the young generation of the heap. By default, it grows to 128 MiB on a large machine, although a node
 *   needs only 32 MiB and is no faster with more.
 * - One thread for V8's own work instead of four. When three nodes shared two processors, these threads kept nodes from
 *   running for up to 12 ms. With one thread, the 99th percentile of their writes is a fifth lower.
 * - No allocation directly in the old generation. V8 decides on that from a sample, and with many connections it may
 *   choose objects that refer to requests. Finished requests then survive, and a write costs a sixth more.
 *
 * They must be set before the heap exists, so the program is restarted in the same process.
 */
import { spawn, spawnSync } from "node:child_process"
import { existsSync, readdirSync, realpathSync, statSync } from "node:fs"
import * as module from "node:module"
import { constants } from "node:os"
import { dirname, join } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import { setFlagsFromString } from "node:v8"
import { flawOfText } from "./encoding.mjs"

const neededVersion = [24, 2]
const self = realpathSync(fileURLToPath(import.meta.url))
const packageDir = dirname(dirname(self))
const sources = join(packageDir, "src", "main.ts")
const isCheckout = existsSync(sources)

const isNewEnough = (version) => {
  const [major, minor] = version.replace(/^v/, "").split(".").map(Number)
  return major > neededVersion[0] || (major === neededVersion[0] && minor >= neededVersion[1])
}

/** An existing Node may not run here: one that was built for glibc does not run on Alpine. */
const runs = (node) => {
  const { status, stdout } = spawnSync(node, ["--version"], { encoding: "utf8" })
  return status === 0 && isNewEnough(stdout)
}

const newerNode = () => {
  for (let dir = packageDir;; dir = dirname(dir)) {
    const node = join(dir, "node_modules", ".bin", process.platform === "win32" ? "node.exe" : "node")
    if (existsSync(node) && runs(node)) return node
    if (dirname(dir) === dir) return undefined
  }
}

/** The time of the latest change below `dir`. Removing a file changes the time of its folder. */
const latestChange = (dir) => {
  let latest = statSync(dir).mtimeMs
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name)
    latest = Math.max(latest, entry.isDirectory() ? latestChange(path) : statSync(path).mtimeMs)
  }
  return latest
}

const isFresh = (bundle) => {
  if (!existsSync(bundle)) return false
  const root = join(packageDir, "..", "..")
  const inputs = readdirSync(join(root, "packages")).map((name) => join(root, "packages", name, "src"))
  inputs.push(join(packageDir, "dashboard"))
  const built = statSync(bundle).mtimeMs
  return inputs.every((dir) => !existsSync(dir) || latestChange(dir) < built) &&
    ["pnpm-lock.yaml", "scripts/bundle.mjs", "scripts/dashboard.mjs"].every((file) =>
      !existsSync(join(root, file)) || statSync(join(root, file)).mtimeMs < built
    )
}

/** The bundle is beside this file in the package `distkv`, and in `dist` in `@distkv/server`. */
const entry = () => {
  const bundle = join(packageDir, "dist", "distkv.bundle.mjs")
  if (!isCheckout) return existsSync(bundle) ? bundle : join(packageDir, "distkv.bundle.mjs")
  return process.env["DISTKV_SOURCES"] === undefined && isFresh(bundle) ? bundle : sources
}

/** The names of the options that are already set for this process. */
const givenOptions = [...process.execArgv, ...(process.env["NODE_OPTIONS"] ?? "").split(/\s+/)]
  .map((option) => option.split("=")[0].replaceAll("_", "-"))

/**
 * V8 lets a small heap grow by so little that each checkpoint can cause a full garbage collection. With an initial
 * size, it lets the heap grow at least that far. A process with a limited heap is short of memory, and goes without.
 */
const heapFloor = givenOptions.some((given) => /^--max-(old-space|heap)-size/.test(given))
  ? []
  : ["--initial-old-space-size=128"]

const heapOptions = ["--max-semi-space-size=16", "--v8-pool-size=1", "--no-allocation-site-pretenuring", ...heapFloor]

const missingOptions = () => heapOptions.filter((option) => !givenOptions.includes(option.split("=")[0]))

/**
 * By default, V8 marks its whole heap after every 64 MiB of allocated buffers, even if they were released at once. With
 * large values, that took half of a node's processor time. With this option, buffers count as part of the heap. It is
 * set only on the Node version that is known to have it, because others would print a warning.
 */
const weighBuffers = () => {
  const option = "external-memory-accounted-in-global-limit"
  if (Number.parseInt(process.versions.node, 10) !== neededVersion[0]) return
  if (!givenOptions.some((given) => given.endsWith(option))) setFlagsFromString(`--${option}`)
}

const command = process.argv.slice(2).find((argument) => !argument.startsWith("-"))
const runsNodes = ["start", "demo"].includes(command)

/** Commands that only call a cluster. All others work on files. */
const callsOnly = ["get", "set", "delete", "list", "compact", "status", "member", "transfer", "bench"].includes(command)

const flaw = flawOfText(!callsOnly)
if (flaw !== undefined) {
  const json = process.argv.includes("--json") || /^(true|yes|on|1|y)$/i.test(process.env["DISTKV_JSON"] ?? "")
  console.error(json ? JSON.stringify({ code: "Usage", message: flaw, applied: "no" }) : `distkv: ${flaw}`)
  process.exit(2)
}

/** True if this process needs the V8 options and can be replaced by one that has them. */
const mayStartAnew = () =>
  runsNodes && process.execve !== undefined && process.platform !== "win32" && process.channel === undefined

if (isNewEnough(process.versions.node)) {
  const missing = missingOptions()
  if (missing.length > 0 && mayStartAnew()) {
    try {
      const options = [...process.execArgv, ...missing]
      process.execve(process.execPath, [process.execPath, ...options, self, ...process.argv.slice(2)])
    } catch {
      // Replacing the process is not allowed here, so it runs without the options.
    }
  }
  if (runsNodes) weighBuffers()
  module.enableCompileCache?.()
  await import(pathToFileURL(entry()).href)
} else {
  const node = newerNode()
  if (node === undefined) {
    const remedy = isCheckout
      ? "`npm run setup` installs one if it supports this machine"
      : "install a newer Node and try again"
    console.error(
      `distkv needs Node ${neededVersion.join(".")} or newer, but this is ${process.versions.node}: ${remedy}`
    )
    process.exit(1)
  }
  const child = spawn(node, [...heapOptions, self, ...process.argv.slice(2)], { stdio: "inherit" })
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]) process.on(signal, () => child.kill(signal))
  child.on("error", (error) => {
    console.error(`distkv cannot run ${node}: ${error.message}`)
    process.exit(1)
  })
  child.on("exit", (code, signal) => process.exit(code ?? 128 + (constants.signals[signal] ?? 0)))
}

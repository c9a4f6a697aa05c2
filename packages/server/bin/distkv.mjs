#!/usr/bin/env node
/**
 * Starts the program. This file is plain JavaScript without dependencies, because it must run on any Node from 18 on.
 * If that Node is too old for the program, it restarts on `node_modules/.bin/node` of this or an outer directory. An
 * installed package runs its bundle. A clone runs its bundle if that is newer than all sources, and the sources if not.
 *
 * Commands that run nodes need the options of `tuning.mjs`, so for them the program is restarted in the same process.
 */
import { spawn, spawnSync } from "node:child_process"
import { existsSync, readdirSync, realpathSync, statSync, writeFileSync } from "node:fs"
import * as module from "node:module"
import { constants } from "node:os"
import { dirname, join } from "node:path"
import { isatty } from "node:tty"
import { fileURLToPath, pathToFileURL } from "node:url"
import { setFlagsFromString } from "node:v8"
import { findInheritedStdio } from "./descriptors.mjs"
import { findInvalidText } from "./encoding.mjs"
import {
  chooseBufferOption,
  chooseCodeOptions,
  chooseHeapOptions,
  chooseStreamingOption,
  readNamedMemory
} from "./tuning.mjs"

// Log rotation sends SIGUSR1. Without a handler, Node would open its debugger, which asks for no token.
if (process.platform !== "win32") process.on("SIGUSR1", () => undefined)

const command = process.argv.slice(2).find((argument) => !argument.startsWith("-"))

// A reload may come while the program loads. It needs no action then, since the node has yet to read its files.
if (command === "start") process.on("SIGHUP", () => undefined)

// Node 24 appears as MainThread in ps and top. Setting process.title would also erase the arguments there.
if (process.platform === "linux") {
  try {
    writeFileSync("/proc/self/comm", "distkv", { flag: "r+" })
  } catch {
    // Without a writable /proc, the process keeps its name.
  }
}

const self = realpathSync(fileURLToPath(import.meta.url))
const packageDir = dirname(dirname(self))
const sources = join(packageDir, "src", "main.ts")
const isCheckout = existsSync(sources)
/** The sources need a Node that runs TypeScript. */
const neededVersion = isCheckout ? [24, 2] : [22, 13]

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

/** The bundle is one folder above this file in an installed package, and in `dist` in a clone. */
const entry = () => {
  if (!isCheckout) return join(packageDir, "distkv.bundle.mjs")
  const bundle = join(packageDir, "dist", "distkv.bundle.mjs")
  return process.env["DISTKV_SOURCES"] === undefined && isFresh(bundle) ? bundle : sources
}

const givenOptions = [...process.execArgv, ...(process.env["NODE_OPTIONS"] ?? "").split(/\s+/)]

const runsNodes = ["start", "run", "demo"].includes(command)
const runsCommand = ["lock", "elect", "run"].includes(command) && process.argv.includes("--")
const servesRedis = command === "run" || process.env["DISTKV_REDIS"] !== undefined ||
  process.argv.some((argument) => /^--redis(=|$)/.test(argument))
const memoryLimit = readNamedMemory(process.argv, process.env) ?? process.constrainedMemory?.() ?? 0
// Redis' keys take about half of a container.
const v8Options = [
  ...chooseHeapOptions(givenOptions, memoryLimit / (servesRedis ? 2 : 1)),
  ...chooseCodeOptions(givenOptions, process.versions.node)
]

/** Commands that only call a cluster. All others work on files. */
const callsOnly = ["get", "set", "delete", "list", "compact", "status", "member", "transfer", "bench"].includes(command)

const flaw = findInvalidText({ usesFiles: !callsOnly, runsCommand })
if (flaw !== undefined) {
  const json = process.argv.includes("--json") || /^(true|yes|on|1|y)$/i.test(process.env["DISTKV_JSON"] ?? "")
  console.error(json ? JSON.stringify({ code: "Usage", message: flaw, applied: "no" }) : `distkv: ${flaw}`)
  process.exit(2)
}

/**
 * True if this process needs the V8 options and can be replaced by one that has them. That closes all descriptors but
 * the standard three, which the command of `run` may need.
 */
const canRestart = () =>
  runsNodes && process.execve !== undefined && process.platform !== "win32" && process.channel === undefined &&
  !(runsCommand && findInheritedStdio().length > 3)

/** Runs the program on another Node, passes signals on, and ends as the program does. */
const runOn = (node) => {
  const options = runsNodes ? v8Options : []
  const child = spawn(node, [...options, self, ...process.argv.slice(2)], {
    stdio: findInheritedStdio()
  })
  const forwarded = [
    "SIGINT",
    "SIGTERM",
    "SIGHUP",
    "SIGQUIT",
    ...process.platform === "win32" ? [] : ["SIGUSR1", "SIGUSR2"],
    // On a terminal, Ctrl-Z must suspend this process too.
    ...command !== "run" || process.platform === "win32" || [0, 1, 2].some((descriptor) => isatty(descriptor))
      ? []
      : ["TSTP", "TTIN", "TTOU", "CONT", "WINCH", "ALRM", "VTALRM", "URG", "IO", "PWR"].map((name) => `SIG${name}`)
  ]
  for (const signal of forwarded) process.on(signal, () => child.kill(signal))
  child.on("error", (error) => {
    console.error(`distkv cannot run ${node}: ${error.message}`)
    process.exit(1)
  })
  child.on("exit", (code, signal) => {
    // A shell stops a script at Ctrl-C only if its child was ended by the signal.
    if (signal === "SIGINT") process.removeAllListeners(signal).kill(process.pid, signal)
    process.exit(code ?? 128 + (constants.signals[signal] ?? 0))
  })
}

if (isNewEnough(process.versions.node)) {
  if (v8Options.length > 0 && canRestart()) {
    try {
      // The last option also covers the time before the handler above exists. It blocks the signal for every handler,
      // so a command would never get it.
      const options = [...process.execArgv, ...v8Options, ...runsCommand ? [] : ["--disable-sigusr1"]]
      process.execve(process.execPath, [process.execPath, ...options, self, ...process.argv.slice(2)])
    } catch {
      // Replacing the process is not allowed here, so it runs without the options.
    }
  }
  const bufferOption = runsNodes ? chooseBufferOption(givenOptions, process.versions.node) : undefined
  if (bufferOption !== undefined) setFlagsFromString(bufferOption)
  const streamingOption = chooseStreamingOption(command, givenOptions, process.versions.node)
  if (streamingOption !== undefined) setFlagsFromString(streamingOption)
  if (runsCommand) globalThis[Symbol.for("distkv.inheritedStdio")] = findInheritedStdio()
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
  runOn(node)
}

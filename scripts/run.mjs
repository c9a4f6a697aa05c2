#!/usr/bin/env node
// Runs a command of this repository: node scripts/run.mjs [--install-only | --relock] [command …]
//
// It needs only Node 18 or later, so a clean clone works with one command. If the manifests or the lockfile have
// changed, it first installs with a pinned pnpm, fetched by npx. Then it runs the command with node_modules/.bin, which
// has the pinned Node 24, first on the PATH. If nothing has changed, it only hashes a few small files.
import { spawn, spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { constants } from "node:os"
import { delimiter, dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { toCommandLine } from "./commandLine.mjs"

const pnpmVersion = "12.21.0"
const neededNode = { major: 24, minor: 2 }
const root = join(dirname(fileURLToPath(import.meta.url)), "..")
const bin = join(root, "node_modules", ".bin")
const stampFile = join(root, "node_modules", ".distkv-stamp")
const lock = join(root, ".bootstrap.lock")
const lockAgeMaxMs = 10 * 60_000
const onWindows = process.platform === "win32"

/** The files that determine what is installed. */
const manifests = () => {
  const folders = ["packages", "tests"].flatMap((parent) =>
    readdirSync(join(root, parent)).sort().map((name) => join(parent, name))
  )
  const tools = ["bench", "examples", "scripts", "scripts/reference", "tests"]
  const files = [".", ...tools, ...folders].map((folder) => join(folder, "package.json"))
  return [...files, "pnpm-lock.yaml", "pnpm-workspace.yaml", ".npmrc"].filter((file) => existsSync(join(root, file)))
}

const stamp = () => {
  const hash = createHash("sha256").update(`${process.platform} ${process.arch} ${pnpmVersion}\0`)
  for (const file of manifests()) hash.update(file).update("\0").update(readFileSync(join(root, file))).update("\0")
  return hash.digest("hex")
}

const isInstalled = () => existsSync(stampFile) && existsSync(bin) && readFileSync(stampFile, "utf8") === stamp()

/** npm passes its settings in the environment, which would confuse pnpm. Only those for the registry are kept. */
const installEnvironment = () => {
  /** @type {NodeJS.ProcessEnv} */
  const env = { ...process.env, CI: "true" } // CI: pnpm asks no questions
  const registrySetting =
    /^npm_config_(registry|cache|cafile|userconfig|globalconfig|proxy|https_proxy|noproxy|strict_ssl)$/i
  for (const name of Object.keys(env)) if (/^npm_/i.test(name) && !registrySetting.test(name)) delete env[name]
  return env
}

const pause = (/** @type {number} */ ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

const isRunning = (/** @type {number} */ pid) => {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return /** @type {NodeJS.ErrnoException} */ (error).code === "EPERM"
  }
}

/** True if the lock's owner has exited without removing it. */
const lockIsStale = () => {
  const made = statSync(lock, { throwIfNoEntry: false })?.mtimeMs
  if (made === undefined) return false
  const ageMs = Date.now() - made
  const ownerFile = join(lock, "pid")
  if (!existsSync(ownerFile)) return ageMs > 5_000 // the owner may be about to write its pid
  return ageMs > lockAgeMaxMs || !isRunning(Number(readFileSync(ownerFile, "utf8")))
}

/** Takes the lock. Returns false if another run has installed meanwhile. */
const takeLock = () => {
  while (true) {
    try {
      mkdirSync(lock)
      writeFileSync(join(lock, "pid"), String(process.pid))
      return true
    } catch (error) {
      if (/** @type {NodeJS.ErrnoException} */ (error).code !== "EEXIST") throw error
    }
    if (lockIsStale()) {
      const stale = `${lock}.${process.pid}` // renaming is atomic, so only one waiting run removes it
      try {
        renameSync(lock, stale)
        rmSync(stale, { recursive: true, force: true })
      } catch (error) {
        if (/** @type {NodeJS.ErrnoException} */ (error).code !== "ENOENT") throw error
      }
      continue
    }
    pause(300)
    if (isInstalled()) return false
  }
}

/** Bundling takes a second, and makes commands start three times as fast. Without a current bundle, the sources run. */
const bundle = () => {
  const env = { ...process.env, PATH: bin + delimiter + (process.env["PATH"] ?? "") }
  const args = [join("scripts", "bundle.mjs")]
  const { status } = spawnSync("node", args, { cwd: root, env, shell: onWindows, stdio: ["ignore", "ignore", 2] })
  if (status !== 0) console.error("distkv: the program could not be bundled; it runs from its sources")
}

/**
 * Installs the dependencies, or exits. The installer prints dozens of lines, and warns of a Node that is too old for
 * the packages, although they will run on the pinned one. So a quiet installation shows them only if it fails.
 * @param {ReadonlyArray<string>} flags
 * @param {{ quiet: boolean }} options
 */
const install = async (flags, { quiet }) => {
  if (!takeLock()) return
  let failure = ""
  let output = ""
  try {
    console.error("distkv: installing dependencies (the first time this takes about half a minute)")
    const result = spawnSync("npx", ["-y", `pnpm@${pnpmVersion}`, "install", "--ignore-scripts", ...flags], {
      cwd: root,
      env: installEnvironment(),
      shell: onWindows,
      encoding: "utf8",
      maxBuffer: Infinity,
      stdio: quiet ? ["ignore", "pipe", "pipe"] : ["ignore", 2, 2] // keeps standard output free for the command
    })
    if (result.status === 0) writeFileSync(stampFile, stamp())
    else {
      failure = result.error?.message ?? `pnpm ended with ${result.signal ?? result.status}`
      output = `${result.stdout ?? ""}${result.stderr ?? ""}`
    }
  } finally {
    rmSync(lock, { recursive: true, force: true })
  }
  if (failure !== "") {
    const report = `${output}distkv: the installation failed: ${failure}\n` +
      "distkv: if a manifest has changed, update the lockfile with `npm run relock`\n"
    // An immediate exit would drop what a pipe has not taken yet.
    await new Promise((resolve) => process.stderr.write(report, resolve))
    process.exit(1)
  }
}

/** True if this Node runs here and is new enough. @param {string} node */
const isUsable = (node) => {
  const { stdout } = spawnSync(node, ["--version"], { encoding: "utf8" })
  const [major = 0, minor = 0] = (stdout ?? "").replace(/^v/, "").split(".").map(Number)
  return major > neededNode.major || (major === neededNode.major && minor >= neededNode.minor)
}

/**
 * The packaged Node is built for glibc, so it does not run on Alpine. There it is replaced by a link to the machine's
 * Node, because the commands in `node_modules/.bin` look in that folder first.
 */
const requireNode = () => {
  const packaged = join(bin, onWindows ? "node.CMD" : "node")
  const isThere = lstatSync(packaged, { throwIfNoEntry: false }) !== undefined
  if (isThere && (onWindows || isUsable(packaged))) return
  if (!isUsable(process.execPath)) {
    console.error(
      `distkv: no packaged Node runs on this ${process.platform}-${process.arch}, and the machine's own is ` +
        `${process.versions.node}: install Node ${neededNode.major}.${neededNode.minor} or newer`
    )
    process.exit(1)
  }
  if (!isThere) return
  rmSync(packaged)
  symlinkSync(process.execPath, packaged)
}

/** @param {ReadonlyArray<string>} command */
const run = (command) => {
  const { args, file, shell } = toCommandLine(command)
  const path = bin + delimiter + (process.env["PATH"] ?? "")
  const child = spawn(file, args, {
    cwd: root,
    stdio: "inherit",
    env: { ...process.env, PATH: path },
    shell
  })
  let isSignalled = false // a second signal would cut the child's graceful shutdown short
  const forward = (/** @type {NodeJS.Signals} */ signal) => {
    isSignalled = true
    child.kill(signal)
  }
  process.on("SIGINT", () => {
    if (process.stdin.isTTY) isSignalled = true // Ctrl-C in a terminal reaches the child directly
    else forward("SIGINT")
  })
  for (const signal of /** @type {const} */ (["SIGTERM", "SIGHUP"])) process.on(signal, forward)
  // npm does not forward SIGTERM. If npm or its shell is gone, the child must stop too.
  const parent = process.ppid
  const watch = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(watch)
    if (!isSignalled) forward("SIGTERM")
  }, 500)
  child.on("error", (error) => {
    console.error(`distkv: ${error.message}`)
    process.exit(127)
  })
  child.on("exit", (code, signal) => process.exit(code ?? 128 + (signal === null ? 0 : constants.signals[signal])))
}

const args = process.argv.slice(2)
const installsOnly = args[0] === "--relock" || args[0] === "--install-only"
if (installsOnly && args.length > 1) {
  const wantsHelp = args[1] === "--help"
  console[wantsHelp ? "log" : "error"]("usage: npm run setup, or npm run relock, without options")
  process.exit(wantsHelp ? 0 : 2)
}
const isMissing = !isInstalled()
if (args[0] === "--relock") await install(["--no-frozen-lockfile"], { quiet: false })
else if (isMissing) await install(["--frozen-lockfile", "--prefer-offline"], { quiet: true })
requireNode()
if (isMissing || installsOnly) bundle()
if (installsOnly) process.exit(0)
if (args.length > 0) run(args)

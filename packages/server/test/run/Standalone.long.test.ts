/** The folder of `npm run pack -- --standalone`: read-only, below a path with a space, and without Node on the PATH. */
import { type Command, drawPort, end, readOutput, start, system, until } from "@distkv/harness"
import { spawnSync, type SpawnSyncReturns } from "node:child_process"
import * as fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, beforeAll, describe, it, onTestFinished } from "vitest"
import { chromiumFile } from "../dashboard/Chromium.ts"
import { expectText, region, sharedBrowser } from "../dashboard/Visits.ts"

type Environment = Readonly<Record<string, string>>

const repository = join(import.meta.dirname, "..", "..", "..", "..")
const timeout = 300_000
const lmdbAddon = `lib/node_modules/@lmdb/lmdb-linux-${process.arch}/node.napi.glibc.node`

let scratch: string
let folder: string
/** The whole PATH. It has `python3`, and a relative link to a link to `bin/distkv`. */
let programs: string

const unpack = async (): Promise<void> => {
  scratch = fs.mkdtempSync(join(tmpdir(), "distkv standalone "))
  folder = join(scratch, "distkv")
  programs = join(scratch, "programs")
  await readOutput([process.execPath, join(repository, "scripts", "pack.mjs"), "--standalone", "--to", scratch])
  const { version } = JSON.parse(fs.readFileSync(join(repository, "package.json"), "utf8"))
  system("tar", "-xpzf", join(scratch, `distkv-${version}-linux-${process.arch}.tar.gz`), "-C", scratch)
  system("chmod", "-R", "a-w", folder)
  fs.mkdirSync(programs)
  fs.symlinkSync(join(folder, "bin", "distkv"), join(scratch, "link"))
  fs.symlinkSync("../link", join(programs, "distkv"))
  fs.symlinkSync("/usr/bin/python3", join(programs, "python3"))
  fs.cpSync(join(repository, "deploy", "run", "python", "server.py"), join(scratch, "server.py"))
  system("chmod", "a+rX", scratch, programs, join(scratch, "server.py"))
}

const makeWorkingDirectory = (): string => {
  const directory = fs.mkdtempSync(join(scratch, "service "))
  fs.chmodSync(directory, 0o777)
  return directory
}

/** Runs a command as an ordinary user, with only these variables and the PATH. */
const asUser = (env: Environment, command: Command): Command => [
  "setpriv",
  ...process.getuid?.() === 0 ? ["--reuid=65534", "--regid=65534", "--clear-groups"] : [],
  ...["env", "-i", ...Object.entries({ PATH: programs, ...env }).map(([name, value]) => `${name}=${value}`)],
  ...command
]

const run = (command: Command, env: Environment = {}, input = ""): SpawnSyncReturns<string> => {
  const [name, ...args] = asUser(env, command)
  return spawnSync(name, args, { cwd: makeWorkingDirectory(), encoding: "utf8", input, timeout })
}

/** Runs a copy of the folder in which one binary asks for something that this system lacks. */
const runChanged = (binary: string, from: string, to: string): SpawnSyncReturns<string> => {
  const copy = join(makeWorkingDirectory(), "distkv")
  system("cp", "--archive", "--link", folder, copy)
  system("find", copy, "-type", "d", "-exec", "chmod", "u+w", "{}", "+")
  const bytes = fs.readFileSync(join(copy, binary))
  bytes.write(to, bytes.indexOf(from))
  fs.rmSync(join(copy, binary))
  fs.writeFileSync(join(copy, binary), bytes)
  fs.chmodSync(join(copy, binary), 0o555)
  fs.symlinkSync(join(copy, "bin", "distkv"), `${copy}-link`)
  return run([`${copy}-link`, "--version"])
}

/** The newest version of glibc that any of the binaries needs, according to binutils. */
const findLeastGlibc = (): string => {
  const binaries = fs.globSync(["lib/node", "**/*.node"], { cwd: folder }).map((path) => join(folder, path))
  const needs = system("objdump", "--private-headers", ...binaries).matchAll(/GLIBC_2\.(\d+)/g)
  return `2.${Math.max(...Array.from(needs, ([, minor]) => Number(minor)))}`
}

const countVisit = async (port: number): Promise<number> =>
  Number(await (await fetch(`http://127.0.0.1:${port}/visits`, { method: "POST" })).text())

const drawReplica = async (): Promise<{ cwd: string; raft: string; http: string; port: number }> => ({
  cwd: makeWorkingDirectory(),
  raft: `127.0.0.1:${await drawPort()}`,
  http: `127.0.0.1:${await drawPort()}`,
  port: await drawPort()
})

describe.runIf(process.platform === "linux")("the standalone folder", { timeout }, () => {
  beforeAll(unpack, timeout)
  afterAll(() => {
    system("chmod", "-R", "u+w", scratch)
    fs.rmSync(scratch, { recursive: true })
  })

  it.each(["/bin/sh", "/bin/bash"])("adds only REDIS_URL to the environment, if its shell is %s", (shell) => {
    const env = {
      "spring.profiles.active": "a b",
      "log-level": "'\"$x\\\n=é",
      "BASH_FUNC_greet%%": "() { echo; }",
      EMPTY: "",
      IFS: "/",
      OLDPWD: "/gone",
      NODE_OPTIONS: "--no-deprecation",
      lib: "mine",
      DISTKV_REDIS: "127.0.0.1:0"
    }
    const { stderr, stdout } = run([shell, join(programs, "distkv"), "run", "--", "/usr/bin/env", "--null"], env)
    const { REDIS_URL, ...others } = Object.fromEntries(
      stdout.split("\0").slice(0, -1).map((one) => one.split(/=(.*)/s))
    )
    assert.match(REDIS_URL, /^redis:/, stderr)
    assert.deepStrictEqual(others, { ...env, PATH: programs })
  })

  it("passes on arguments, input and the exit status, and shows the service no Node", () => {
    const script = "import shutil, sys; print(shutil.which('node'), sys.argv[1:], input()); sys.exit(7)"
    const env = { PATH: `${folder}/bin:${programs}`, DISTKV_REDIS: "127.0.0.1:0" }
    const { status, stderr, stdout } = run(
      ["distkv", "run", "--", "python3", "-c", script, "a b", "", "*"],
      env,
      "in\n"
    )
    assert.deepStrictEqual([status, stdout], [7, "None ['a b', '', '*'] in\n"], stderr)
  })

  it.each([
    ["an older glibc", lmdbAddon, "GLIBC_2.28", "GLIBC_9.28"],
    ["no glibc", "lib/node", "/ld-linux", "/no-linux"],
    ["no libstdc++", "lib/node", "libstdc++.so.6", "libstdc++.so.0"]
  ])("says what it needs on a system with %s", (_, binary, from, to) => {
    const { status, stderr, stdout } = runChanged(binary, from, to)
    assert.deepStrictEqual([status, stdout], [126, ""])
    assert.include(stderr, `cannot run here. It needs Linux on ${process.arch}, glibc ${findLeastGlibc()} or newer`)
  })

  it("says so if bin/distkv was copied without the folder", () => {
    const copy = join(makeWorkingDirectory(), "distkv")
    fs.cpSync(join(folder, "bin", "distkv"), copy)
    const { status, stderr } = run([copy, "--version"])
    assert.strictEqual(status, 126)
    assert.include(stderr, "link to bin/distkv instead of copying it")
  })

  it("needs the glibc that its README and the manual name", () => {
    for (const file of [join(folder, "README.txt"), join(repository, "docs", "reference", "operating-systems.md")]) {
      assert.include(fs.readFileSync(file, "utf8"), `glibc ${findLeastGlibc()} or newer`)
    }
  })

  it("has the licence of each package, and of what is compiled or bundled in", () => {
    const licences = fs.readFileSync(join(folder, "LICENSES.txt"), "utf8")
    const packages = fs.globSync(["[!@]*", "@*/*"], { cwd: join(folder, "lib", "node_modules"), exclude: ["distkv"] })
    assert.includeMembers(packages, ["koffi", "lmdb", "ssh2"])
    for (const name of [...packages, "effect", "preact", "Lua"]) assert.match(licences, new RegExp(`^${name} \\d`, "m"))
    for (const text of ["Node.js is licensed", "The OpenLDAP Public License", "LZ4 Library"]) {
      assert.include(licences, text)
    }
    // The npm packages have only the bundle's own list.
    const ofBundle = fs.readFileSync(join(folder, "lib", "node_modules", "distkv", "bundle", "LICENSES.txt"), "utf8")
    assert.include(ofBundle, "Lua 5.1\n\nCopyright (c) 1994-2012 Lua.org, PUC-Rio.")
  })

  describe.runIf(chromiumFile !== undefined)("below a Python service", () => {
    const visit = sharedBrowser()

    it("serves three replicas, with Lua and the dashboard, and keeps their keys through a restart", async () => {
      const replicas = await Promise.all([drawReplica(), drawReplica(), drawReplica()])
      const common = {
        DISTKV_PEERS: replicas.map(({ raft }) => raft).join(),
        DISTKV_SECRET: run(["distkv", "secret"]).stdout.trim(),
        DISTKV_REDIS: "127.0.0.1:0"
      }
      let visits = 0
      for (const shown of replicas.slice(0, 2)) {
        const children = await Promise.all(replicas.map(async ({ cwd, http, port, raft }) => {
          const service: Command = ["distkv", "run", "--", "python3", "../server.py", "127.0.0.1", String(port)]
          const command = asUser({ ...common, DISTKV_RAFT: raft, DISTKV_HTTP: http }, service)
          const child = start(command, join(cwd, "log"), { cwd, ipc: false })
          onTestFinished(() => end(child))
          await until("the service listens", timeout / 3, () => fetch(`http://127.0.0.1:${port}/readyz`), 200)
            .catch((error: unknown) => assert.fail(`${String(error)}\n${fs.readFileSync(join(cwd, "log"), "utf8")}`))
          assert.notStrictEqual(fs.statSync(join(cwd, "raft")).uid, 0)
          return child
        }))
        // The service counts with a Lua script.
        for (const { port } of replicas) assert.strictEqual(await countVisit(port), ++visits)

        const page = await visit(`http://${shown.http}`)
        await page.getByRole("link", { name: "Cluster", exact: true }).click()
        await expectText(region(page, "Members"), /Voters 3 /)
        await page.getByRole("link", { name: "Redis", exact: true }).click()
        await expectText(page.locator("main"), "last-visitor")
        await page.close()

        await Promise.all(children.map((child) => end(child, "SIGTERM")))
        assert.deepStrictEqual(children.map(({ exitCode }) => exitCode), [0, 0, 0])
      }
    })
  })
})

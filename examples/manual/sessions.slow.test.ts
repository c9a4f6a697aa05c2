/** Follows each page of the manual as a reader would: in an empty folder, with its files and its shell commands. */
import { open } from "distkv/promises"
import { Effect } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import * as path from "node:path"
import { assert, it, onTestFinished } from "vitest"
import { freePort } from "../workflow/Processes.ts"
import types from "./frozen/recorded/types.json" with { type: "json" }
import { type Block, listPromised, makeProject, readBlocks, readPrograms, root, testedPages } from "./Pages.ts"

const isRun = ({ language, marks }: Block): boolean => language === "sh" && !marks.has("not run")

/** Stands for the installed command. It spells out the default ports, so that they are replaced like all others. */
const command = `#!/bin/bash
[[ $1 == start ]] && export DISTKV_HTTP=127.0.0.1:11000
[[ $* == *--data-dir* ]] || export DISTKV_ENDPOINT=http://127.0.0.1:11000
exec node "${root}/packages/server/bin/distkv.mjs" "$@"
`

const preamble = `set -eo pipefail
npx() { "$@"; }
export DISTKV_RAFT=127.0.0.1:12000
trap 'kill -9 $(jobs -pr) 2> /dev/null || true' EXIT
set -x
`

const makeFolder = (): string => {
  const folder = makeProject()
  onTestFinished(() => fs.rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** Returns a function that replaces the manual's ports by free ones. */
const choosePorts = async (): Promise<(text: string) => string> => {
  const ports = new Map<string, string>()
  for (const base of [11_000, 12_000]) {
    for (let i = 0; i < 4; i++) ports.set(String(base + i), await Effect.runPromise(freePort))
  }
  return (text) => text.replaceAll(/\b1[12]00\d\b/g, (port) => ports.get(port) ?? assert.fail(`port ${port} is fixed`))
}

const runScript = async (script: string, cwd: string): Promise<string> => {
  const { NODE_COMPILE_CACHE, PATH } = process.env
  const env = { HOME: cwd, NODE_COMPILE_CACHE, PATH: [cwd, path.dirname(process.execPath), PATH].join(":") }
  const shell = spawn("bash", ["-c", script], { cwd, env, detached: true, stdio: ["ignore", "pipe", "pipe"] })
  const closed = once(shell, "close")
  onTestFinished(async () => {
    if (shell.exitCode === null) process.kill(-shell.pid!, "SIGKILL")
    await closed
  })
  let [output, transcript] = ["", ""]
  shell.stdout.on("data", (chunk) => output += chunk)
  for (const stream of [shell.stdout, shell.stderr]) stream.on("data", (chunk) => transcript += chunk)
  assert.deepStrictEqual(await closed, [0, null], transcript)
  return output
}

/** The commands of the internals are those of the repository, such as the one that runs this test. */
const sessions = testedPages.filter((page) => !page.startsWith("docs/internals/") && readBlocks(page).some(isRun))

it.each(sessions)("%s: the commands work as it says", async (page) => {
  const [folder, movePorts, blocks] = [makeFolder(), await choosePorts(), readBlocks(page)]
  fs.writeFileSync(path.join(folder, "distkv"), movePorts(command), { mode: 0o755 })
  for (const { code, marks } of blocks) {
    if (marks.has("file")) fs.writeFileSync(path.join(folder, marks.get("file")!), movePorts(code))
  }
  const isMarked = (mark: string): boolean => blocks.some(({ marks }) => marks.has(mark))
  await using node = isMarked("with a running node") || isMarked("with a stopped node")
    ? await open({ dataDir: path.join(folder, "n1"), http: { port: Number(movePorts("11000")) } })
    : null
  if (isMarked("with a stopped node")) await node?.close()

  const script = movePorts(preamble + blocks.filter(isRun).map(({ code }) => code).join(""))
  // Each group of promises is compared with the output since the group before it.
  const groups = /(?:^# => .*\n)+/gm
  const outputs = (await runScript(script.replaceAll(groups, "printf '\\f'\n"), folder)).split("\f")
  for (const [i, group] of (script.match(groups) ?? []).entries()) {
    for (const promised of listPromised(group)) assert.include(outputs[i], promised, outputs[i])
  }
})

/** A module that imports each type that 0.9.0 shows. A member of a namespace comes with that namespace. */
const importFrozenTypes = (entry: string, names: string): string =>
  names.split(" ").map((name, i) =>
    name.includes(".")
      ? `export type Type${i} = import("${entry}").${name}\n`
      : `export type { ${name} } from "${entry}"\n`
  ).join("")

it("the TypeScript examples have no type errors, and the types of 0.9.0 exist", () => {
  const folder = makeFolder()
  for (const [entry, names] of Object.entries(types)) {
    fs.writeFileSync(path.join(folder, `${entry.replaceAll("/", "-")}.ts`), importFrozenTypes(entry, names))
  }
  for (const page of testedPages) {
    const files = readBlocks(page).filter(({ language, marks }) => language === "ts" && marks.has("file")).map((
      { code }
    ) => code)
    for (const [i, code] of [...readPrograms(page), ...files].entries()) {
      fs.writeFileSync(path.join(folder, `${page.replaceAll("/", "-")}-${i + 1}.ts`), code)
    }
  }
  const config = {
    extends: path.join(root, "tsconfig.program.json"),
    compilerOptions: { noUnusedLocals: false, typeRoots: [path.join(root, "node_modules/@types")] },
    references: [{ path: path.join(root, "packages/distkv") }]
  }
  fs.writeFileSync(path.join(folder, "tsconfig.json"), JSON.stringify(config))
  const { status, stdout } = spawnSync(path.join(root, "node_modules/.bin/tsc"), ["-b", folder], { encoding: "utf8" })
  assert.strictEqual(status, 0, stdout)
})

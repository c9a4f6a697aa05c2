/** `npm run toolchains`: installs the packed package into small real projects, and runs it there. */
import { atExit, readOutput, repository } from "@distkv/harness"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { endWithUsage, readArguments } from "../../scripts/arguments.mjs"
import { rows } from "./rows/index.ts"
import { hasSandbox, runRow } from "./runRow.ts"

const usage = `npm run toolchains -- [--only ROW,ROW] [--packed DIRECTORY] [--keep]

  --packed  take the tarballs that npm run pack has written there
  --keep    keep the projects

${Array.from(rows, ([name, { description }]) => `  ${name.padEnd(18)} ${description}`).join("\n")}`

const options = readArguments(usage, {
  only: { type: "string" },
  packed: { type: "string" },
  keep: { type: "boolean" }
})
const names = options.only?.split(",") ?? [...rows.keys()]
const unknown = names.find((name) => !rows.has(name))
if (unknown !== undefined) endWithUsage(usage, `there is no row ${unknown}`)
if (!hasSandbox() && names.some((name) => rows.get(name)?.isQuick !== true)) {
  endWithUsage(usage, "some tools ask their makers for updates, so these rows need Linux with unshare and ip")
}

const folder = mkdtempSync(join(tmpdir(), "distkv-toolchains-"))
if (options.keep === true) console.log(`the projects are kept in ${folder}`)
else atExit(() => rmSync(folder, { recursive: true, force: true }))

const packed = resolve(options.packed ?? join(folder, "packed"))
if (options.packed === undefined) {
  await readOutput([process.execPath, join(repository, "scripts", "pack.mjs"), "--to", packed])
}

let failed = 0
for (const name of names) {
  const began = performance.now()
  const problem = await runRow(name, packed, folder).then(() => null, (error: Error) => error.message)
  const seconds = ((performance.now() - began) / 1000).toFixed(0)
  console.log(`${problem === null ? "ok    " : "FAILED"} ${name}: ${rows.get(name)?.description} (${seconds} s)`)
  if (problem === null) continue
  console.log(problem)
  failed++
}
console.log(`${names.length - failed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1

/**
 * Packs what is published into `packed`: `distkv`, which holds everything, and `@distkv/promises`, which is all of that
 * without the API for Effect. With `--standalone`, it packs the folder with Node inside instead.
 */
import { execFileSync } from "node:child_process"
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { endWithUsage, readArguments } from "./arguments.mjs"
import { describeDistKv, describePromises, root } from "./published.mjs"
import { packStandalone } from "./standalone/archive.mjs"

const usage = "npm run pack -- [--to DIRECTORY] [--standalone]"
const { standalone = false, to = "packed" } = readArguments(usage, {
  to: { type: "string" },
  standalone: { type: "boolean" }
})
if (standalone && (process.platform !== "linux" || !["x64", "arm64"].includes(process.arch))) {
  endWithUsage(usage, "--standalone packs this machine's binaries: run it on Linux on x64 or arm64, or in a container")
}
const target = resolve(root, to)
const onWindows = process.platform === "win32"

const packDistKv = () => {
  const copy = join(copies, "distkv")
  for (const part of ["dist", "docs", "CHANGELOG.md", "LICENSE", "README.md", "SECURITY.md"]) {
    cpSync(join(root, part), join(copy, part), { recursive: true })
  }
  packCopy(copy, describeDistKv())
}

const packPromises = () => {
  const copy = join(copies, "promises")
  cpSync(join(root, "dist", "promises"), join(copy, "dist"), { recursive: true })
  for (const part of ["bin", "bundle", "distkv.bundle.mjs"]) {
    cpSync(join(root, "dist", "server", part), join(copy, "program", part), { recursive: true })
  }
  cpSync(join(root, "packages", "promises", "README.md"), join(copy, "README.md"))
  cpSync(join(root, "LICENSE"), join(copy, "LICENSE"))
  packCopy(copy, describePromises())
}

/** @param {string} copy @param {object} manifest */
const packCopy = (copy, manifest) => {
  writeFileSync(join(copy, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`)
  const args = ["pack", copy, "--ignore-scripts", "--silent", "--pack-destination", target]
  execFileSync("npm", args, { cwd: root, stdio: ["ignore", "inherit", "inherit"], shell: onWindows })
}

if (standalone) {
  packStandalone(target)
  process.exit(0)
}

execFileSync(process.execPath, [join(root, "scripts", "build.mjs")], { stdio: "inherit" })
mkdirSync(target, { recursive: true })
for (const name of readdirSync(target)) if (/^distkv-.*\.tgz$/.test(name)) rmSync(join(target, name))
const copies = mkdtempSync(join(tmpdir(), "distkv-pack-"))
try {
  packDistKv()
  packPromises()
} finally {
  rmSync(copies, { recursive: true, force: true })
}

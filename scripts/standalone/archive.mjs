/**
 * Packs the standalone folder, which runs where no Node is installed.
 *
 *     distkv/bin/distkv          the only file in `bin`, so that Node stays off the PATH
 *     distkv/lib/node            the pinned Node
 *     distkv/lib/node_modules    the program, and the packages that its bundle leaves outside
 */
import { execFileSync } from "node:child_process"
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { manifestIn, root } from "../published.mjs"
import { copyPackage, findPackage, listPackages, readLicences } from "./dependencies.mjs"

const { version } = manifestIn(root)
const launcher = join(import.meta.dirname, "launcher")

/**
 * What a system needs to load these binaries. Their string tables name each symbol version that they use.
 * @param {ReadonlyArray<string>} binaries
 * @returns {string}
 */
const describeRequirements = (binaries) => {
  const used = binaries.flatMap((file) => readFileSync(file, "latin1").match(/\bGLIBC(XX)?_\d[\d.]+(?=\0)/g) ?? [])
    .sort(new Intl.Collator("en", { numeric: true }).compare)
  const [glibc, cxx] = ["GLIBC_", "GLIBCXX_"].map((prefix) => used.findLast((name) => name.startsWith(prefix)))
  if (glibc === undefined || cxx === undefined) throw new Error("the binaries name no version of glibc or libstdc++")
  return `Linux on ${process.arch}, glibc ${glibc.slice("GLIBC_".length)} or newer, and libstdc++ with ${cxx}`
}

/**
 * The program looks for lmdb from the nearest package `distkv`. So it gets that name, or it might use a service's.
 * @param {string} target
 * @returns {void}
 */
const buildProgram = (target) => {
  execFileSync(process.execPath, [join(root, "scripts", "bundle.mjs"), target], { stdio: "inherit" })
  cpSync(join(root, "packages", "server", "bin"), join(target, "bin"), { recursive: true })
  writeFileSync(join(target, "package.json"), `${JSON.stringify({ name: "distkv", version, type: "module" })}\n`)
}

/** @param {string} requirements @returns {string} */
const makeReadme = (requirements) =>
  `distkv ${version}, with its own Node

It needs ${requirements}.

Put bin on your PATH, or make a symbolic link to bin/distkv. Then start your service:

    distkv run -- YOUR COMMAND

LICENSE is the licence of distkv, and LICENSES.txt has those of the software that it includes.
`

/**
 * @param {string} folder
 * @returns {string} What a system needs to run it.
 */
const assemble = (folder) => {
  const lib = join(folder, "lib")
  const program = join(lib, "node_modules", "distkv")
  const node = findPackage(`node-linux-${process.arch}`, join(root, "scripts"))
  const packages = listPackages(["koffi", "lmdb", "ssh2"])
  buildProgram(program)
  cpSync(join(node, "bin", "node"), join(lib, "node"))
  for (const [name, source] of packages) copyPackage(source, join(lib, "node_modules", name))

  const addons = globSync("**/*.node", { cwd: lib }).sort()
  const requirements = describeRequirements(["node", ...addons].map((path) => join(lib, path)))
  writeFileSync(join(lib, "addons.json"), `${JSON.stringify(addons)}\n`)
  for (const name of ["probe.mjs", "start.mjs"]) cpSync(join(launcher, name), join(lib, name))
  const script = readFileSync(join(launcher, "distkv.sh"), "utf8")
  if (!script.includes("@REQUIREMENTS@")) throw new Error("distkv.sh has no place for the requirements")
  mkdirSync(join(folder, "bin"))
  writeFileSync(join(folder, "bin", "distkv"), script.replace("@REQUIREMENTS@", requirements), { mode: 0o755 })

  const licences = [
    readFileSync(join(program, "bundle", "LICENSES.txt"), "utf8"),
    ...[findPackage("preact", root), ...packages.values(), node].flatMap(readLicences)
  ]
  writeFileSync(join(folder, "LICENSES.txt"), licences.join("\n\n"))
  cpSync(join(root, "LICENSE"), join(folder, "LICENSE"))
  writeFileSync(join(folder, "README.txt"), makeReadme(requirements))
  return requirements
}

/**
 * Writes the archive for this machine's architecture into `target`, in place of those of other versions.
 * @param {string} target
 * @returns {void}
 */
export const packStandalone = (target) => {
  const suffix = `linux-${process.arch}.tar.gz`
  const name = `distkv-${version}-${suffix}`
  const staging = mkdtempSync(join(tmpdir(), "distkv-pack-"))
  try {
    const requirements = assemble(join(staging, "distkv"))
    // Every user can run the files, whoever has packed them and with whatever umask.
    const access = ["--owner=0", "--group=0", "--numeric-owner", "--mode=u=rwX,go=rX"]
    execFileSync("tar", ["-czf", name, "--sort=name", ...access, "distkv"], { cwd: staging, stdio: "inherit" })
    mkdirSync(target, { recursive: true })
    for (const old of globSync(`distkv-*-${suffix}`, { cwd: target })) rmSync(join(target, old))
    cpSync(join(staging, name), join(target, name))
    console.log(name)
    console.error(`It needs ${requirements}.`)
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}

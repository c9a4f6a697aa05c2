/**
 * Builds what is published: each package's `dist`, the bundles of the program and of the Promise API, and from these
 * the root's `dist`, which is the package `distkv`. Old output is deleted first, so nothing of a removed file stays.
 *
 * npm also runs this as `prepare` when distkv is installed from a git URL. There is no workspace then, so this script
 * links the packages.
 */
import { execFileSync } from "node:child_process"
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { dirname, join, relative, sep } from "node:path"
import { readArguments } from "./arguments.mjs"
import { copyDeclarations } from "./bundling/declarations.mjs"
import { collectLicences } from "./bundling/licences.mjs"
import { checkNode } from "./bundling/nodeVersion.mjs"
import { bundleAdapters, bundlePromises } from "./bundling/promises.mjs"
import { luaFile, threadProgramModule } from "./bundling/redis.mjs"
import { pageModule } from "./dashboard.mjs"
import { manifestIn, packages, root } from "./published.mjs"

readArguments("npm run build", {})

const dist = join(root, "dist")

const linkPackages = () => {
  for (const { manifest, path } of packages) {
    const link = join(root, "node_modules", manifest.name)
    if (existsSync(link)) continue
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(path, link, "junction")
  }
}

/**
 * The relative path by which `file` imports an entry point of one of our packages.
 * @param {string} specifier
 * @param {string} file
 */
const toRelative = (specifier, file) => {
  const found = packages.find(({ manifest: { name } }) => specifier === name || specifier.startsWith(`${name}/`))
  const source = found?.manifest.exports?.[`.${specifier.slice(found.manifest.name.length)}`]
  if (found === undefined || typeof source !== "string") {
    throw new Error(`${specifier} is not an entry point of a package`)
  }
  const entry = join(dist, found.folder, source.replace(/^\.\/src\/(.*)\.ts$/, "$1.js"))
  const path = relative(dirname(file), entry).split(sep).join("/")
  return path.startsWith(".") ? path : `./${path}`
}

/** Lets all modules and declarations import our packages by relative paths, since users have only `distkv`. */
const makeImportsRelative = () => {
  for (const name of readdirSync(dist, { recursive: true, encoding: "utf8" })) {
    if (!/\.(js|d\.ts)$/.test(name)) continue
    const file = join(dist, name)
    const text = readFileSync(file, "utf8")
    const replaced = text.replace(
      /(\bfrom |\bimport |\bimport\()"(@distkv\/[^"]+)"/g,
      (_, before, specifier) => `${before}"${toRelative(specifier, file)}"`
    )
    if (replaced !== text) writeFileSync(file, replaced)
  }
}

/** The modules of the program and of the Promise API are left out, since bundles contain them. @param {string} path */
const isPublished = (path) =>
  !/\.tsbuildinfo$|[\\/]server[\\/]dist[\\/](cli$|main\.)|[\\/]promises[\\/]dist$|[\\/]dist[\\/](promises|adapters)\./
    .test(path) && !/[\\/]dist[\\/](register\.|promises$)/.test(path)

/** Writes the entry for browsers: the names of `distkv` with core's own `DistKvLayer`, which needs nothing of Node. */
const writePortableEntry = () => {
  const entry = readFileSync(join(dist, "distkv", "index.js"), "utf8")
  writeFileSync(join(dist, "portable.js"), entry.replace("@distkv/server/internal/layer", "@distkv/core"))
}

const assemble = () => {
  for (const { folder, path } of packages) {
    cpSync(join(path, "dist"), join(dist, folder), { recursive: true, filter: isPublished })
    if (existsSync(join(path, "bin"))) cpSync(join(path, "bin"), join(dist, folder, "bin"), { recursive: true })
  }
  writePortableEntry()
  makeImportsRelative()
}

/** The other entry points also run in browsers. */
const guardNodeEntries = () => {
  writeFileSync(join(dist, "checkNode.js"), `${checkNode}\n`)
  for (const name of ["backup", "lmdb", "server", "ssh"]) {
    const entry = join(dist, "distkv", `${name}.js`)
    writeFileSync(entry, `import "../checkNode.js";\n${readFileSync(entry, "utf8")}`)
  }
}

/** `distkv` must list the dependencies of its packages, in the same versions. */
const checkDependencies = () => {
  const own = manifestIn(root).dependencies ?? {}
  for (const { manifest } of packages) {
    for (const [name, version] of Object.entries(manifest.dependencies ?? {})) {
      if (version.startsWith("workspace:") || own[name] === version) continue
      console.error(`${manifest.name} depends on ${name} ${version}: the root's package.json must list it too`)
      process.exit(1)
    }
  }
}

/** @param {string} script @param {ReadonlyArray<string>} args */
const run = (script, ...args) =>
  execFileSync(process.execPath, [join(root, script), ...args], { cwd: root, stdio: "inherit" })

// For a git address, npm runs `prepare` twice in its temporary clone: when it installs there, which it tells by the
// variable below, and when it packs. The first run leaves this file, so that the second can skip the build.
const builtForGit = join(root, "node_modules", ".distkv-built")
const isPrepare = process.env["npm_lifecycle_event"] === "prepare"
if (isPrepare && existsSync(builtForGit) && existsSync(dist)) {
  rmSync(builtForGit)
  process.exit(0)
}

checkDependencies()
for (const path of [root, ...packages.map((one) => one.path)]) {
  rmSync(join(path, "dist"), { recursive: true, force: true })
}
if (!existsSync(join(root, "packages", "server", "node_modules"))) linkPackages()
try {
  run("node_modules/typescript/bin/tsc", "-b", ...packages.map(({ path }) => path))
  run("scripts/bundle.mjs")
} catch {
  process.exit(1) // the command has printed the reason
}
const page = join(root, "packages", "server", "dist", "http", "routes", "DashboardPage.js")
if (!existsSync(page)) throw new Error(`${page} was not built, so the dashboard cannot be put in its place`)
writeFileSync(page, await pageModule())
const program = join(root, "packages", "redis", "dist", "execution", "ThreadProgram.js")
if (!existsSync(program)) throw new Error(`${program} was not built, so Redis' thread cannot be put in its place`)
writeFileSync(program, await threadProgramModule())
writeFileSync(join(dirname(program), "LICENSES.txt"), collectLicences([], [luaFile]))
assemble()
guardNodeEntries()
await bundlePromises(join(dist, "promises"))
await bundleAdapters(join(dist, "promises", "adapters"))
copyDeclarations(join(root, "packages", "promises", "dist"), join(dist, "promises"))
if (isPrepare && process.env["_PACOTE_NO_PREPARE_"] !== undefined) writeFileSync(builtForGit, "")

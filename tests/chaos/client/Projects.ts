/** Folders outside the checkout in which `distkv` can be imported, each with a copy of the programs. */
import { checkOut, repository } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"

export interface Project {
  readonly directory: string
  /** Its `distkv.mjs`. */
  readonly program: string
}

const createProject = (directory: string, programs: string = join(import.meta.dirname, "programs")): void => {
  cpSync(programs, directory, { recursive: true })
  writeFileSync(join(directory, "package.json"), JSON.stringify({ private: true, type: "module" }))
}

/** Packs a checkout as for a release, and returns the tarball of `distkv`. */
export const packCheckout = (directory: string, root: string = repository): string => {
  const script = join(root, "scripts", "pack.mjs")
  // A checkout that knows this flag would otherwise also pack eight packages that no run installs.
  const flags = readFileSync(script, "utf8").includes("--no-parts") ? ["--no-parts"] : []
  execFileSync(process.execPath, [script, "--to", directory, ...flags], { cwd: root, stdio: ["ignore", "ignore", 2] })
  const name = readdirSync(directory).find((one) => /^distkv-\d.*\.tgz$/.test(one))
  if (name === undefined) throw new Error(`packing left no tarball of distkv in ${directory}`)
  return join(directory, name)
}

/** The tarball of a release: the one in the folder `given`, or else one that is packed from the git history. */
export const packRelease = (directory: string, version: string, given: string | undefined): string =>
  given === undefined ? packCheckout(directory, checkOut(version).root) : resolve(given, `distkv-${version}.tgz`)

export const installTarball = (
  directory: string,
  tarball: string,
  others: ReadonlyArray<string> = [],
  programs?: string
): Project => {
  createProject(directory, programs)
  // `npm run` sets this variable, which would make the checkout the project.
  const env = { ...process.env, npm_config_local_prefix: undefined }
  execFileSync("npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts", tarball, ...others], {
    cwd: directory,
    env,
    stdio: ["ignore", "ignore", 2]
  })
  return { directory, program: realpathSync(join(directory, "node_modules", ".bin", "distkv")) }
}

/** Uses the packages that another project has installed, and leaves that project as it is. */
export const linkProject = (directory: string, installed: string, programs: string): Project => {
  createProject(directory, programs)
  symlinkSync(join(installed, "node_modules"), join(directory, "node_modules"))
  return { directory, program: realpathSync(join(directory, "node_modules", ".bin", "distkv")) }
}

/** A release from the git history. It runs from its sources. */
export const installRelease = (directory: string, version: string): Project => {
  const { program, root } = checkOut(version)
  const modules = join(directory, "node_modules")
  createProject(directory)
  mkdirSync(modules)
  symlinkSync(join(root, "packages", "distkv"), join(modules, "distkv"))
  symlinkSync(join(root, "packages", "core", "node_modules", "effect"), join(modules, "effect"))
  return { directory, program }
}

/** The libraries as arguments of `npm install`, in the versions that a folder of the repository uses. */
export const withVersionsOf = (folder: string, ...names: ReadonlyArray<string>): ReadonlyArray<string> => {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(repository, folder, "package.json"), "utf8"))
  return names.map((name) => `${name}@${dependencies[name] ?? devDependencies[name]}`)
}

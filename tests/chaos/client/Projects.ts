/** Folders outside the checkout in which `distkv` can be imported, each with a copy of the programs. */
import { checkOut, repository } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"

export interface Project {
  readonly directory: string
  /** Its `distkv.mjs`. */
  readonly program: string
  /** The file name of its load. */
  readonly load: string
}

const createProject = (directory: string, programs: string = join(import.meta.dirname, "programs")): void => {
  cpSync(programs, directory, { recursive: true })
  writeFileSync(join(directory, "package.json"), JSON.stringify({ private: true, type: "module" }))
}

/** Packs a checkout as for a release, and returns the tarball of `distkv`. */
export const packCheckout = (directory: string, root: string = repository): string => {
  execFileSync(process.execPath, [join(root, "scripts", "pack.mjs"), "--to", directory], {
    cwd: root,
    stdio: ["ignore", "ignore", 2]
  })
  const name = readdirSync(directory).find((one) => /^distkv-\d.*\.tgz$/.test(one))
  if (name === undefined) throw new Error(`packing left no tarball of distkv in ${directory}`)
  return join(directory, name)
}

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
  return { directory, program: realpathSync(join(directory, "node_modules", ".bin", "distkv")), load: "load.ts" }
}

/** Uses the packages that another project has installed, and leaves that project as it is. */
export const linkProject = (directory: string, installed: string, programs: string): Project => {
  createProject(directory, programs)
  symlinkSync(join(installed, "node_modules"), join(directory, "node_modules"))
  return { directory, program: realpathSync(join(directory, "node_modules", ".bin", "distkv")), load: "load.ts" }
}

/** A release from the git history. It runs from its sources. In 0.1.0, the client was in the package of the server. */
export const installRelease = (directory: string, version: string): Project => {
  const { program, root } = checkOut(version)
  const isFirst = version === "0.1.0"
  const modules = join(directory, "node_modules")
  createProject(directory)
  mkdirSync(modules)
  symlinkSync(join(root, "packages", isFirst ? "server" : "distkv"), join(modules, "distkv"))
  symlinkSync(join(root, "packages", "core", "node_modules", "effect"), join(modules, "effect"))
  return { directory, program, load: isFirst ? "first-release.ts" : "load.ts" }
}

/** The libraries as arguments of `npm install`, in the versions that a folder of the repository uses. */
export const withVersionsOf = (folder: string, ...names: ReadonlyArray<string>): ReadonlyArray<string> => {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(repository, folder, "package.json"), "utf8"))
  return names.map((name) => `${name}@${dependencies[name] ?? devDependencies[name]}`)
}

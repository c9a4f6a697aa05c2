/** Projects that have installed a package with npm, as users do. */
import { atExit, checkOut, readOutput, repository } from "@distkv/harness"
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

/** The release that this checkout is compared with. */
export const release = "0.3.0"

export const ioredis = "ioredis@6.2.0"

export interface Project {
  readonly root: string
  /** Its copy of `probe.mjs`, which imports what the project has installed. */
  readonly probe: string
  /** A module that exports all of the project's `distkv/promises`. */
  readonly entry: string
}

/** `specs` are what `npm install` takes. */
export const install = async (root: string, ...specs: ReadonlyArray<string>): Promise<Project> => {
  console.error(`installing ${specs.join(", ")}`)
  mkdirSync(root, { recursive: true })
  writeFileSync(join(root, "package.json"), '{ "private": true }\n')
  await readOutput(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", ...specs], { cwd: root })
  const project = { root, probe: join(root, "probe.mjs"), entry: join(root, "entry.mjs") }
  cpSync(join(import.meta.dirname, "probe.mjs"), project.probe)
  writeFileSync(project.entry, 'export * from "distkv/promises"\n')
  return project
}

export interface Packed {
  readonly distkv: string
  /** `@distkv/promises`, if that checkout has it. */
  readonly promises: string | undefined
}

/** Packs the checkout at `root` into the folder `to`. */
export const pack = async (root: string, to: string): Promise<Packed> => {
  // Without this flag, the commits that have it would pack eight more packages.
  const flags = readFileSync(join(root, "scripts", "pack.mjs"), "utf8").includes("--no-parts") ? ["--no-parts"] : []
  await readOutput(["npm", "run", "pack", "--", ...flags, "--to", to], { cwd: root })
  const find = (name: RegExp): string | undefined =>
    readdirSync(to).filter((file) => name.test(file)).map((file) => join(to, file))[0]
  const distkv = find(/^distkv-\d.*\.tgz$/)
  if (distkv === undefined) throw new Error(`npm run pack in ${root} has left no package in ${to}`)
  return { distkv, promises: find(/^distkv-promises-\d.*\.tgz$/) }
}

let own: Promise<Packed> | undefined

/** Packs this checkout once for all sections, since that takes over a minute. */
export const packOwn = (): Promise<Packed> => {
  if (own !== undefined) return own
  const to = mkdtempSync(join(tmpdir(), "distkv-packed-"))
  atExit(() => rmSync(to, { recursive: true, force: true }))
  return own = pack(repository, to)
}

export const packRelease = async (to: string, revision: string = release): Promise<Packed> => {
  const { remove, root } = checkOut(revision)
  try {
    return await pack(root, to)
  } finally {
    remove()
  }
}

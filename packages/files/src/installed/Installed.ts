/**
 * Finds and loads the packages with native code. Bundlers fail at their binaries, so no import names them. This module
 * may then run from an application's bundle, far from the package that it came in.
 */
import type * as NodeModule from "node:module"
import type * as Util from "node:util"
import { codeOf } from "../Cause.ts"

/** With pnpm, or beside another version of it, a dependency can only be found from the package that names it. */
const ourPackages = ["distkv", "@distkv/promises"]

/** Jest puts a subclass in place of Node's `Module`. That one would load a package anew for each test file. */
const findNodeModule = (): Pick<typeof NodeModule, "createRequire"> => {
  const given = process.getBuiltinModule("node:module")
  const parent: Partial<typeof NodeModule> | null = Object.getPrototypeOf(given)
  return parent?.createRequire === undefined ? given : { createRequire: parent.createRequire }
}

/** A bundler may have removed it, or left a name that its output does not define. */
const readModuleUrl = (): string | undefined => {
  try {
    return import.meta.url
  } catch {
    return undefined
  }
}

const readRunningFile = (): string | undefined => {
  const util: Partial<typeof Util> = process.getBuiltinModule("node:util")
  return util.getCallSites?.(1, { sourceMap: false })[0]?.scriptName
}

const isFile = (place: string | undefined): place is string =>
  place !== undefined && (place.startsWith("file:") || process.getBuiltinModule("node:path").isAbsolute(place))

export const requireFrom = (place: string): NodeJS.Require => findNodeModule().createRequire(place)

const tryResolve = (place: string, name: string): string | undefined => {
  try {
    return requireFrom(place).resolve(name)
  } catch (cause) {
    if (codeOf(cause) === "MODULE_NOT_FOUND" || codeOf(cause) === "ERR_PACKAGE_PATH_NOT_EXPORTED") return undefined
    throw cause
  }
}

/** The working directory is not among them: whoever may write there must not choose the code that runs. */
function* listPlaces(): Generator<string> {
  for (const read of [readModuleUrl, readRunningFile, () => process.argv[1]]) {
    const place = read()
    if (!isFile(place)) continue
    for (const name of ourPackages) {
      const manifest = tryResolve(place, `${name}/package.json`)
      if (manifest !== undefined) yield manifest
    }
    yield place
  }
}

/** A file from which `require` finds the package; undefined if the package is not installed. */
export const findPlace = (name: string): string | undefined => {
  for (const place of listPlaces()) if (tryResolve(place, name) !== undefined) return place
  return undefined
}

/** Throws if the package is not installed, or cannot be loaded. */
export const loadInstalled = (name: string): unknown => {
  const place = findPlace(name)
  if (place === undefined) throw new Error(`${name} is not installed`)
  return requireFrom(place)(name)
}

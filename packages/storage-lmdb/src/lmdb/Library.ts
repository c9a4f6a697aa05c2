/** Loads the package `lmdb`, which stays outside of every bundle. */
import { InvalidRequest } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { findPlace, requireFrom } from "@distkv/files/internal"
import { Effect } from "effect"
import type * as Lmdb from "lmdb"
import { dirname, join } from "node:path"

/** The version in our manifests; a row of `npm run toolchains` compares them. */
const lmdbVersion = "3.5.12"

interface Library {
  readonly open: typeof Lmdb.open
  /** The path of its CommonJS build, for other threads. */
  readonly path: string
  /** The file of Yarn's Plug'n'Play, without which those threads find no package; null if that is not used. */
  readonly resolver: string | null
}

const isNextStandalone = (): boolean => process.env["__NEXT_PRIVATE_STANDALONE_CONFIG"] !== undefined

const findRemedy = (): string =>
  !isNextStandalone()
    ? `run "npm install lmdb@${lmdbVersion}" in the folder of the bundle, on the machine that runs it`
    : "Next's standalone output gets it only from a flat node_modules, and when it is built by Turbopack on the " +
      'platform that runs it. With pnpm, add the line "nodeLinker: hoisted" to pnpm-workspace.yaml'

const explainMissing = (flaw: string): InvalidRequest =>
  new InvalidRequest({
    message: `a node on disk needs the package lmdb, which ${flaw}. It has native code, so no bundle can contain it: ` +
      findRemedy()
  })

/** The error for a package that is installed, but whose binary is missing or does not run here. */
export const explainUnloadable = (path: string, reason: string): InvalidRequest => {
  const flaw = `cannot be loaded from ${path} (${reason.split("\n")[0]})`
  const isOldSystem = /GLIBC(XX)?_\d/.test(reason)
  if (!isOldSystem && isNextStandalone()) return explainMissing(flaw)
  const remedy = isOldSystem
    ? "Its binary needs glibc 2.34: use a newer system, such as Debian 12 or Ubuntu 22.04"
    : `Its binary is in the optional package @lmdb/lmdb-${process.platform}-${process.arch}: ` +
      'run "npm install --include=optional" on the machine that runs it, and do not use --omit=optional'
  return new InvalidRequest({ message: `a node on disk needs the package lmdb, which ${flaw}. ${remedy}` })
}

/**
 * The package has one build for `import` and one for `require`. They share their addon's buffer for values, so with
 * both in one thread, reads return wrong bytes. We take the one that the application has required, and otherwise the
 * one that it would import.
 */
const load = (): Library => {
  const place = findPlace("lmdb")
  if (place === undefined) throw explainMissing("is not installed beside this program")
  const require = requireFrom(place)
  const path = require.resolve("lmdb")
  try {
    const { open }: typeof Lmdb = require(path in require.cache ? path : join(dirname(path), "..", "node-index.js"))
    return { open, path, resolver: "pnp" in process.versions ? require.resolve("pnpapi") : null }
  } catch (cause) {
    throw explainUnloadable(path, describeThrown(cause))
  }
}

let loaded: Library | undefined

export const loadLmdb = (): Library => loaded ??= load()

/** Runs before anything is written, so that a missing package is not taken for a damaged directory. */
export const requireLmdb: Effect.Effect<void, InvalidRequest> = Effect.suspend(() => {
  try {
    loadLmdb()
    return Effect.void
  } catch (cause) {
    return cause instanceof InvalidRequest ? Effect.fail(cause) : Effect.die(cause)
  }
})

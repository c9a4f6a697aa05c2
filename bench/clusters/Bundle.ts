/** The program as it is published: a bundle, which starts faster and needs less memory than the sources. */
import { atExit, bundleProgram, repository } from "@distkv/harness"
import { existsSync, rmSync } from "node:fs"
import { join } from "node:path"

const dist = join(repository, "packages", "server", "dist")
const bundle = join(dist, "distkv.bundle.mjs")

/** The code that `distkv` runs in a measurement. */
export type Runs = "the bundle" | "the sources"

/** With `DISTKV_SOURCES` set, all processes run the sources. */
export const defaultRuns: Runs = process.env["DISTKV_SOURCES"] === undefined ? "the bundle" : "the sources"

/** The environment of a process that must run the sources. */
export const fromSources = { DISTKV_SOURCES: "1" }

/** Builds a bundle of the current sources for `use`. Removes it afterwards if there was none before. */
export const withBundle = async <A>(use: () => Promise<A>): Promise<A> => {
  const remove = existsSync(bundle) ? undefined : atExit(() => {
    for (const path of [bundle, join(dist, "bundle")]) rmSync(path, { force: true, recursive: true })
  })
  try {
    bundleProgram()
    return await use()
  } finally {
    remove?.()
  }
}

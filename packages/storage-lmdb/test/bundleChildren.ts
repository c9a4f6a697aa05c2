/** Bundles the scripts in `children` before the tests. They then start five times as fast as from the sources. */
import { mkdtempSync, readdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { build } from "rolldown"
import type { TestProject } from "vitest/node"

declare module "vitest" {
  interface ProvidedContext {
    /** The directory of the bundled scripts. */
    bundledChildren: string
  }
}

export const setup = async (project: TestProject): Promise<() => void> => {
  const children = join(import.meta.dirname, "children")
  // Inside the package, because the bundles have to find LMDB.
  const dir = mkdtempSync(join(import.meta.dirname, "..", "node_modules", ".children-"))
  await build({
    input: readdirSync(children).map((name) => join(children, name)),
    platform: "node",
    external: ["lmdb"],
    logLevel: "warn",
    output: { dir, entryFileNames: "[name].mjs", chunkFileNames: "[name]-[hash].mjs" }
  })
  project.provide("bundledChildren", dir)
  return () => rmSync(dir, { recursive: true, force: true })
}

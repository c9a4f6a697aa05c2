/** The entry points that users can import, read from the manifests. */
import { readdirSync, readFileSync } from "node:fs"
import { join, sep } from "node:path"

export interface Entry {
  /** As a user imports it, such as `distkv/client`. */
  readonly specifier: string
  /** The path of its source file. */
  readonly source: string
}

interface Manifest {
  readonly name: string
  readonly private?: boolean
  readonly exports: Record<string, string | null>
  readonly publishConfig: { readonly exports: Record<string, unknown> }
}

/** The entry points of `distkv` in the checkout at `root`. */
export const readMainEntries = (root: string): ReadonlyArray<Entry> => {
  const folder = join(root, "packages", "distkv", "src")
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".ts"))
    .map((file) => ({
      specifier: file === "index.ts" ? "distkv" : `distkv/${file.slice(0, -".ts".length).replaceAll(sep, "/")}`,
      source: join(folder, file)
    }))
    .sort((a, b) => a.specifier < b.specifier ? -1 : 1)
}

/** The entry points of the `@distkv/*` packages, without those that are closed when they are published. */
export const readPartEntries = (root: string): ReadonlyArray<Entry> =>
  readdirSync(join(root, "packages")).sort().flatMap((name) => {
    const folder = join(root, "packages", name)
    const manifest: Manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))
    if (manifest.private === true) return []
    return Object.entries(manifest.publishConfig.exports).filter(([, target]) => target !== null).map(([path]) => {
      const specifier = manifest.name + path.slice(1)
      // The published core includes jobs and the simulator, and the build gives it the entry points of `distkv`.
      const source = name === "core" ? `../distkv/src/${path === "." ? "index" : path}.ts` : manifest.exports[path]
      if (source == null) throw new Error(`${specifier} is published, but "exports" gives no source for it`)
      return { specifier, source: join(folder, source) }
    })
  })

/** The entry points that users can import. */
import { readdirSync } from "node:fs"
import { join, sep } from "node:path"

export interface Entry {
  /** As a user imports it, such as `distkv/client`. */
  readonly specifier: string
  /** The path of its source file. */
  readonly source: string
}

/** The entry points of `distkv` in the checkout at `root`. */
export const readEntries = (root: string): ReadonlyArray<Entry> => {
  const folder = join(root, "packages", "distkv", "src")
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".ts"))
    .map((file) => ({
      specifier: file === "index.ts" ? "distkv" : `distkv/${file.slice(0, -".ts".length).replaceAll(sep, "/")}`,
      source: join(folder, file)
    }))
    .sort((a, b) => a.specifier < b.specifier ? -1 : 1)
}

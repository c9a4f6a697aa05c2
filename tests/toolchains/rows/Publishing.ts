/** What npm and the linters of packages say about the tarballs. Nothing is published. */
import { readFileSync } from "node:fs"
import { resolve } from "node:path"
import type { Row, Rows } from "./Row.ts"

const lint = (name: string, entryPoints: ReadonlyArray<string>): Row => ({
  description: `npm publish --dry-run, publint and attw find nothing wrong in ${name}`,
  template: "node",
  tools: ["publint@0.3.25", "@arethetypeswrong/cli@0.18.5"],
  check: async (project) => {
    const manifest: { dependencies: Record<string, string> } = JSON.parse(
      readFileSync(project.path("package.json"), "utf8")
    )
    const tarball = resolve(project.directory, manifest.dependencies[name]!.replace("file:", ""))
    await project.expect(
      ["npm", "publish", tarball, "--dry-run", "--offline", "--loglevel=warn"],
      new RegExp(`^\\+ ${name}@`)
    )
    await project.run(["publint", "run", tarball, "--strict"])
    await project.expect(
      ["attw", tarball, "--no-definitely-typed", "--entrypoints", ...entryPoints],
      /No problems found/
    )
  }
})

export const publishing: Rows = {
  // The entry points for Effect are ES modules only, as Effect is.
  "publish": lint("distkv", ["promises", "promises/testing", "adapters"]),
  "publish-promises": { ...lint("@distkv/promises", [".", "testing", "adapters"]), isAlone: true }
}

/** The paths and headings that the documents name exist. */
import { assert, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"

const root = path.join(import.meta.dirname, "..")
const files = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard"], {
  cwd: root,
  encoding: "utf8"
}).split("\n").filter((file) => file !== "" && fs.existsSync(path.join(root, file)))

const readProse = (page: string): string => fs.readFileSync(path.join(root, page), "utf8").replace(/```.*?```/gs, "")

/** The matches of `pattern` in all documents for which `exists` is false. */
const findMissing = (pattern: RegExp, exists: (name: string, page: string) => boolean): ReadonlyArray<string> =>
  files.filter((file) => file.endsWith(".md")).flatMap((page) =>
    [...readProse(page).matchAll(pattern)].flatMap(([, name = ""]) => exists(name, page) ? [] : [`${page}: ${name}`])
  )

it("every source file that a document names exists", () => {
  const exists = (name: string) => files.some((file) => `/${file}`.endsWith(`/${name}`))
  assert.deepStrictEqual(findMissing(/`([\w/.-]+\.(?:tsx?|mjs))`/g, exists), [])
})

it("every heading that a document links to exists", () => {
  const exists = (link: string, page: string) => {
    const [file = "", anchor] = link.split("#")
    const headings = readProse(file === "" ? page : path.join(path.dirname(page), file)).match(/(?<=^#+ ).*/gm) ?? []
    return headings.some((heading) => heading.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-") === anchor)
  }
  assert.deepStrictEqual(findMissing(/\]\(([^):\s]*#[^)\s]+)\)/g, exists), [])
})

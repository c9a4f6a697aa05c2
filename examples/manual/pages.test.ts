/** The paths, headings and code that the documents show exist, and the manual keeps its shape. */
import { assert, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { pages, read, readBlocks, root, testedPages } from "./Pages.ts"

const files = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard"], {
  cwd: root,
  encoding: "utf8"
}).split("\n").filter((file) => file !== "" && fs.existsSync(path.join(root, file)))

const readProse = (page: string): string => read(page).replace(/```.*?```/gs, "")

/** The matches of `pattern` in all documents for which `exists` is false. */
const findMissing = (pattern: RegExp, exists: (name: string, page: string) => boolean): ReadonlyArray<string> =>
  files.filter((file) => file.endsWith(".md")).flatMap((page) =>
    [...readProse(page).matchAll(pattern)].flatMap(([, name = ""]) => exists(name, page) ? [] : [`${page}: ${name}`])
  )

it("every source file that a document names exists", () => {
  const exists = (name: string, page: string) =>
    files.some((file) => `/${file}`.endsWith(`/${name}`)) ||
    readBlocks(page).some(({ marks }) => marks.get("file") === name)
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

it("an example that is marked as tested is part of that file", () => {
  const excerpts = testedPages.flatMap((page) =>
    readBlocks(page).filter(({ marks }) => marks.has("tested")).map((block) => ({ ...block, page }))
  )
  assert.isNotEmpty(excerpts)
  for (const { code, marks, page } of excerpts) assert.include(read(marks.get("tested")!), code, page)
})

it("a marked TypeScript example is tested elsewhere, or run by a command of its page", () => {
  for (const page of pages) {
    for (const { language, marks } of readBlocks(page)) {
      if (language !== "ts" || marks.size === 0 || marks.has("tested")) continue
      assert.include(read(page), `node ${marks.get("file")}`, page)
    }
  }
})

it("every page is in the contents", () => {
  const isListed = (page: string) =>
    ["docs", "docs/internals/decisions"].some((dir) =>
      read(`${dir}/README.md`).includes(`(${path.relative(dir, page)})`)
    )
  assert.deepStrictEqual(pages.filter((page) => !isListed(page)), ["docs/README.md"])
})

it("no page has more than 1,200 words, except in the reference and the internals", () => {
  const isLong = (page: string) => readProse(page).split(/\s+/).filter((word) => /\w/.test(word)).length > 1200
  assert.deepStrictEqual(pages.filter((page) => !/^docs\/(reference|internals)\//.test(page) && isLong(page)), [])
})

/** The public interface grows only on purpose, and all of it is described. */
import { globSync, readFileSync } from "node:fs"
import { dirname, join, relative } from "node:path"
import { assert, beforeAll, expect, it } from "vitest"
import { readEntries } from "./Entries.ts"
import { type Name, readNames } from "./Names.ts"

const root = dirname(dirname(import.meta.dirname))
let entries: ReadonlyArray<readonly [specifier: string, names: ReadonlyArray<Name>]>

beforeAll(() => {
  entries = [...readNames(readEntries(root))]
})

// If a change of the names is intended, `vitest run --project reference --update` writes it into the list.
it("each entry point exports the names in names.txt, and no others", async () => {
  const lists = entries.map(([specifier, names]) =>
    `${specifier}\n${names.map(({ kind, name }) => `  ${name}: ${kind}\n`).join("")}`
  )
  await expect(lists.join("\n")).toMatchFileSnapshot("names.txt")
})

it("each entry point lists its names", () => {
  const isOpen = (source: string): boolean => /^export (type )?\*/m.test(readFileSync(source, "utf8"))
  assert.deepStrictEqual(readEntries(root).filter(({ source }) => isOpen(source)), [])
})

it("each name has a comment", () => {
  const bare = entries.flatMap(([, names]) => names)
    .filter(({ hasComment }) => !hasComment)
    .map(({ file, name }) => `${name} in ${relative(root, file)}`)
  assert.deepStrictEqual([...new Set(bare)], [])
})

/** The names that a page imports or that begin a code span, and the objects whose members it uses, with those. */
const listShown = (page: string): ReadonlyArray<string> => {
  const text = readFileSync(join(root, page), "utf8")
  const imported = [...text.matchAll(/^import \{([^}]*)\} from "distkv/gm)].flatMap(([, list = ""]) =>
    list.split(/\W+/)
  )
  const spans = [...text.replace(/^```.*?^```/gms, "").matchAll(/`(\w*)[^`]*`/g)].map(([, name = ""]) => name)
  const members = [...text.matchAll(/\b([A-Z]\w+)\.\w+/g)].flat()
  return [...imported, ...spans, ...members]
}

it("the manual or the reference shows each value", () => {
  const shown = new Set(globSync("docs/**/*.md", { cwd: root, exclude: ["docs/internals/**"] }).flatMap(listShown))
  const hidden = entries.flatMap(([specifier, names]) =>
    names.filter(({ kind, name }) => kind !== "type" && !shown.has(name)).map(({ name }) => `${name} of ${specifier}`)
  )
  assert.deepStrictEqual(hidden, [])
})

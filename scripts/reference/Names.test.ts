/** The public interface grows only on purpose, and all of it is described. */
import { dirname, relative } from "node:path"
import { assert, beforeAll, expect, it } from "vitest"
import { readMainEntries, readPartEntries } from "./Entries.ts"
import { type Name, readNames } from "./Names.ts"

const root = dirname(dirname(import.meta.dirname))
let entries: ReadonlyArray<readonly [specifier: string, names: ReadonlyArray<Name>]>

beforeAll(() => {
  entries = [...readNames([...readMainEntries(root), ...readPartEntries(root)])]
})

const describeName = ({ isDeprecated, kind, name }: Name): string =>
  `  ${name}: ${kind}${isDeprecated ? ", deprecated" : ""}\n`

// A new name is released for good. If that is intended, `vitest run --project reference --update` adds it to the list.
it("each entry point exports the names in names.txt, and no others", async () => {
  /** Entry points with the same names share one list. */
  const lists = Map.groupBy(entries, ([, names]) => names.map(describeName).join(""))
  const text = [...lists].map(([list, same]) => `${same.map(([specifier]) => specifier).join(", ")}\n${list}`)
  await expect(text.join("\n")).toMatchFileSnapshot("names.txt")
})

it("each name that is not deprecated has a comment", () => {
  const bare = entries.flatMap(([, names]) => names)
    .filter(({ hasComment, isDeprecated }) => !hasComment && !isDeprecated)
    .map(({ file, name }) => `${name} in ${relative(root, file)}`)
  assert.deepStrictEqual([...new Set(bare)], [])
})

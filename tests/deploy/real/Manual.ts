/** Takes commands from the manual, so that the check runs exactly what an operator would. */
import assert from "node:assert/strict"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { repository } from "../Run.ts"

/** Returns the shell blocks below a heading. Their number must fit, so that a new block cannot stay untested. */
export const readCommands = <const Name extends string>(
  page: string,
  heading: string,
  names: ReadonlyArray<Name>
): Readonly<Record<Name, string>> => {
  const section = readFileSync(join(repository, "docs/operations", page), "utf8").split(/^## /m)
    .find((text) => text.startsWith(`${heading}\n`))
  const blocks = section?.match(/(?<=^```sh\n).*?(?=^```)/gms) ?? []
  assert.equal(blocks.length, names.length, `"${heading}" in ${page} must have these blocks: ${names.join(", ")}`)
  return Object.fromEntries(names.map((name, i) => [name, blocks[i]])) as Record<Name, string>
}

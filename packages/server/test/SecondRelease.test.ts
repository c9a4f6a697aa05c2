/**
 * The exports of version 0.2.0, as recorded from it. None may be removed, and the programs of the two releases use each
 * of them. `ExportedTypes.ts` lists its types; `Commands.test.ts` and `Routes.test.ts` check their own coverage.
 *
 * These programs stand for those of users, and pass on 0.2.0. If one fails, mend distkv, not the program.
 */
import { assert, it } from "@effect/vitest"
import { globSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import recorded from "./secondRelease/recorded/values.json" with { type: "json" }

const packages = join(import.meta.dirname, "..", "..")
const values = Object.entries(recorded).map(([entry, names]) => ({ entry, names: names.split(" ") }))

/** A package can import itself by its name, so this also finds those that the server does not depend on. */
const load = (entry: string): Promise<object> =>
  import(createRequire(join(packages, entry.split("/")[1]!, "package.json")).resolve(entry))

for (const { entry, names } of values) {
  it(`${entry} exports what the second release did`, async () => {
    const module = await load(entry)
    const isThere = (name: string) =>
      name.split(".").reduce<unknown>((outer, part) => Reflect.get(Object(outer), part), module) !== undefined
    assert.deepStrictEqual(names.filter((name) => !isThere(name)), [])
  })
}

it("the programs use each value", () => {
  const files = ["server/test/{first,second}Release/*.ts", "effect/test/SecondRelease.test.ts"]
  const code = globSync(files, { cwd: packages })
    .filter((file) => !file.endsWith("Types.ts"))
    .map((file) => readFileSync(join(packages, file), "utf8"))
    .join("\n")
    .replace(/^import [^]*? from .*$|\/\*[^]*?\*\/|"(?:[^"\\\n]|\\.)*"/gm, "")
  const isUsed = (name: string) => new RegExp(`\\b${name.replace(".", "\\s*\\.")}\\b`).test(code)
  assert.deepStrictEqual(values.flatMap(({ names }) => names).filter((name) => !isUsed(name)), [])
})

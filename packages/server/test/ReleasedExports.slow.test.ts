/**
 * The exports of 0.2.0, and those that each later release added, as recorded from them. None may be removed, and the
 * programs of the releases use each of them. `ExportedTypes.ts` lists a release's types; the programs for commands and
 * routes check their own coverage.
 *
 * These programs stand for those of users, and pass on their releases. If one fails, mend distkv, not the program.
 */
import { assert, it } from "@effect/vitest"
import { globSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import eighth from "./eighthRelease/recorded/values.json" with { type: "json" }
import fifth from "./fifthRelease/recorded/values.json" with { type: "json" }
import fourth from "./fourthRelease/recorded/values.json" with { type: "json" }
import second from "./secondRelease/recorded/values.json" with { type: "json" }
import seventh from "./seventhRelease/recorded/values.json" with { type: "json" }
import third from "./thirdRelease/recorded/values.json" with { type: "json" }

const packages = join(import.meta.dirname, "..", "..")
const values = Object.entries({ second, third, fourth, fifth, seventh, eighth }).flatMap(([release, recorded]) =>
  Object.entries(recorded).map(([entry, names]) => ({ release, entry, names: names.split(" ") }))
)

/** The packed `@distkv/core` includes jobs and the simulator. `Installed.slow.test.ts` checks the packed files. */
const packedAs: Readonly<Record<string, string>> = {
  "@distkv/core": "@distkv/distkv",
  "@distkv/core/testing": "@distkv/distkv/testing"
}

/** A package can import itself by its name, so this also finds those that the server does not depend on. */
const load = (released: string): Promise<object> => {
  const entry = packedAs[released] ?? released
  return import(createRequire(join(packages, entry.split("/")[1]!, "package.json")).resolve(entry))
}

for (const { entry, names, release } of values) {
  it(`${entry} exports what the ${release} release did`, async () => {
    const module = await load(entry)
    const isThere = (name: string) =>
      name.split(".").reduce<unknown>((outer, part) => Reflect.get(Object(outer), part), module) !== undefined
    assert.deepStrictEqual(names.filter((name) => !isThere(name)), [])
  })
}

it("the programs use each value", () => {
  const files = ["*/test/*Release/*.ts", "effect/test/SecondRelease.slow.test.ts"]
  const code = globSync(files, { cwd: packages })
    .filter((file) => !file.endsWith("Types.ts"))
    .map((file) => readFileSync(join(packages, file), "utf8"))
    .join("\n")
    .replace(/^import [^]*? from .*$|\/\*[^]*?\*\/|"(?:[^"\\\n]|\\.)*"/gm, "")
  const isUsed = (name: string) => new RegExp(`\\b${name.replace(".", "\\s*\\.")}\\b`).test(code)
  assert.deepStrictEqual(values.flatMap(({ names }) => names).filter((name) => !isUsed(name)), [])
})

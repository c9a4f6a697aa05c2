/** The keys of entries are stored, and replicas must agree on them. `npm run runtimes` checks the same examples. */
import { assert, it } from "@effect/vitest"
import type { Key } from "../../src/domain/Entry.ts"
import { type IndexSpec, toIndexShape } from "../../src/domain/indexes/Definition.ts"
import { findRecordStart, toIndexKeys } from "../../src/domain/indexes/IndexKeys.ts"
import { findIndexed, toCopyKey, toCopyText, toEntryBase } from "../../src/domain/indexes/Layout.ts"
import golden from "./goldenKeys.json" with { type: "json" }

const base = ".distkv/index/3:😀//17/"

const toShape = (prefix: string, on: ReadonlyArray<string>, rest: Partial<IndexSpec> = {}) => ({
  ...toIndexShape({ prefix: prefix as Key, on: on as ReadonlyArray<Key>, unique: false, ...rest }, 17),
  base
})

it("the keys of an index name its collection", () => {
  assert.strictEqual(toEntryBase("😀/", 17), base)
  assert.strictEqual(
    toCopyKey({ prefix: "u/", on: ["a.b", "c"], unique: true }),
    '.distkv/index/2:u//unique/["a.b","c"]'
  )
  assert.strictEqual(toCopyKey({ prefix: "u", on: ["a"], unique: false }), '.distkv/index/1:u/plain/["a"]')
  assert.strictEqual(toCopyText(17, "ready"), '{"id":17,"state":"ready"}')
  assert.deepStrictEqual(findIndexed(`${base}x`), { prefix: "😀/", stem: ".distkv/index/3:😀//" })
  for (const rest of ["", "2:u/", "2:u/x", "02:u//", "9:u//", ":/"]) assert.isNull(findIndexed(`.distkv/index/${rest}`))
})

it("the key of a copy has the defaults and the order of nulls, if the index states them", () => {
  const [spec, defaults] = [{ prefix: "u/", on: ["a", "b", "c", "d"], unique: false }, [null, "/\ud800", -1.5, false]]
  const plain = '.distkv/index/2:u//plain/["a","b","c","d"]'
  const withDefaults = `${plain}/defaults/[null,"/\\ud800",-1.5,false]`
  assert.deepStrictEqual(
    [{}, { nulls: "first" }, { defaults }, { defaults, nulls: "first" }].map((rest) => toCopyKey({ ...spec, ...rest })),
    [plain, `${plain}/nulls/first`, withDefaults, `${withDefaults}/nulls/first`]
  )
})

it.each(golden)("the entry for $name", ({ defaults, entry, hex, nulls, on, value }) => {
  const index = toShape("😀/", on, { defaults, nulls } as Partial<IndexSpec>)
  const [key] = toIndexKeys([index], "😀/k\0", hex === undefined ? Buffer.from(value) : Buffer.from(hex, "hex"))
  assert.strictEqual(key, entry === null ? null : `${base}${entry}k\0`)
  if (typeof key === "string") assert.strictEqual(key.slice(findRecordStart(base, on.length, key)), "k\0")
})

it("a value of a million brackets is in no index", () => {
  const value = Buffer.from(`{"a":1,"b":${"[".repeat(500_000)}${"]".repeat(500_000)}}`)
  assert.deepStrictEqual(toIndexKeys([toShape("u/", ["a"])], "u/k", value), [null])
})

it("a field that no key can hold is not escaped, and still differs from every other", () => {
  const shape = toShape("u/", ["a"])
  const keys = ["\0".repeat(2000), "\0".repeat(2001), "\x010".repeat(2000)].map((a) =>
    toIndexKeys([shape], "u/k", Buffer.from(JSON.stringify({ a })))[0]!
  )
  assert.strictEqual(new Set(keys).size, 3)
  assert.isBelow(keys[0]!.length, 2100)
})

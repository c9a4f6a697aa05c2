/** I250: an unknown field stays with its element, or a warning names it. */
import { type } from "arktype"
import { assert, it } from "vitest"
import { z } from "zod"
import type { StandardSchema } from "../../src/index.ts"
import { openForTest } from "../Stores.ts"

const item = z.object({ a: z.number() })
const items = z.array(item)
const filled = z.array(item.extend({ n: z.number().default(7) }))
const sorted = filled.transform((all) => all.toSorted((p, q) => p.a - q.a))
const scaled = z.array(z.object({ a: z.number().transform((a) => 2 * a) }))
const plan = z.object({ plan: z.enum(["free", "pro"]).catch("free") })
const derived = item.transform(({ a }) => ({ a, b: 2 * a }))
const ark = type({ a: "number" })
const long = "1234567890123456789"
const two = "[{a:1,x:1},{a:2,x:2}]"

/** Quotes the names and words. */
const toJson = (text: string): string => text.replace(/[a-z]+/gi, '"$&"')

// The stored value, the function's result, what must be stored if that differs, and the warning.
it.each<[string, unknown, string, string, string | null, RegExp?]>([
  ["equal elements of an unchanged array", items, "[{a:1,x:1},{a:1}]", "[{a:1},{a:1}]", "[{a:1,x:1},{a:1}]"],
  ["moved elements", items, two, "[{a:3},{a:2},{a:1}]", "[{a:3},{a:2,x:2},{a:1,x:1}]"],
  ["a removed element", items, two, "[{a:2}]", "[{a:2,x:2}]"],
  ["a changed element", items, two, "[{a:1},{a:3}]", "[{a:1,x:1},{a:3}]", /"1\.x".*changed element/],
  ["an element that becomes like another", items, two, "[{a:1},{a:1}]", "[{a:1,x:1},{a:1}]", /"1\.x"/],
  ["equal elements of a changed array", items, "[{a:1,x:1},{a:1,x:2}]", "[{a:1}]", null, /"0\.x"/],
  ["identical elements", items, "[{a:1,x:1},{x:1,a:1}]", "[{a:1}]", "[{a:1,x:1}]"],
  ["nested arrays", z.array(items), `[${two},[]]`, "[[],[{a:1},{a:2}]]", `[[],${two}]`],
  ["elements with defaults", filled, two, "[{a:2,n:7}]", "[{a:2,n:7,x:2}]"],
  ["a sorting schema", sorted, "[{a:2,n:7,x:2},{a:1,n:7}]", "[{a:1,n:7},{a:2,n:7}]", "[{a:1,n:7},{a:2,n:7,x:2}]"],
  ["transformed elements", scaled, "[{a:3,x:1},{a:5,x:2}]", "[{a:5}]", "[{a:5,x:2}]"],
  ["a deliberate write of the field", item, "{a:1,x:1}", "{a:1,x:2}", null],
  ["a long number", items, `[{a:1,x:[${long}]}]`, "[{a:1}]", `[{a:1,x:[${long}]}]`],
  ["a long number that is passed on", ark, `{a:1,x:${long}}`, `{a:2,x:${long}}`, null],
  ["an object that passes fields on", ark, "{a:1,x:1,y:1}", "{a:2}", null, /"x", "y".*Spread/],
  ["the removal of such an object", ark.array(), "[{a:1,x:1},{a:2}]", "[{a:2}]", null],
  ["a record of any values", z.record(z.string(), z.unknown()), "{a:1,x:1}", "{a:1}", null],
  ["a fallback", plan, "{plan:team}", "{plan:free}", null, /^(?!.*team).*"plan".*fallback/],
  ["a fallback in an element", plan.array(), "[{plan:team,x:1}]", "[{plan:free}]", "[{plan:free,x:1}]", /"0\.plan"/],
  ["a write over a fallback", plan, "{plan:team}", "{plan:pro}", null],
  ["a write of the fallback's value", plan, "{plan:pro}", "{plan:free}", null],
  ["a tidied field", z.object({ s: z.string().toLowerCase() }), "{s:A}", "{s:a}", null],
  ["a derived field", derived, "{a:2,b:2}", "{a:3,b:4}", null]
])("an update with %s", async (...[_, schema, stored, result, expected, warning]) => {
  const warnings: Array<string> = []
  const kv = await openForTest({ memory: true, logLevel: "warn", log: ({ message }) => void warnings.push(message) })
  const values = kv.collection("v/", schema as StandardSchema<unknown, unknown>, { keepUnknownFields: true })
  for (const key of ["first", "second"]) {
    await kv.set(values.key(key), toJson(stored))
    await values.update(key, () => JSON.parse(toJson(result)))
    assert.strictEqual((await kv.get(values.key(key)))?.text(), toJson(expected ?? result))
  }
  assert.match(warnings.join(), warning ?? /^$/)
  assert.isAtMost(warnings.length, 1)
})

it("the schema runs a few times for 2,000 elements, and only twice if no field is at stake", async () => {
  const kv = await openForTest()
  let runs = 0
  const values = kv.collection("v/", filled.refine(() => ++runs > 0), { keepUnknownFields: true })
  for (const [extra, most] of [[{ x: 1 }, 20], [{ n: 7 }, 2]] as const) {
    await kv.set("v/k", JSON.stringify(Array.from({ length: 2000 }, (_, a) => ({ a, ...extra }))))
    runs = 0
    await values.update("k", (all) => all.toReversed())
    assert.isAtMost(runs, most)
    assert.deepStrictEqual(JSON.parse((await kv.get("v/k"))!.text())[0], { a: 1999, n: 7, ...extra })
  }
})

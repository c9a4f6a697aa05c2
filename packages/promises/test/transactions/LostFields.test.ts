/** I250: an unknown field stays with its element, or a warning names it. */
import { type } from "arktype"
import { assert, it } from "vitest"
import { z } from "zod"
import type { DistKv, StandardSchema } from "../../src/index.ts"
import { openForTest } from "../Stores.ts"

const item = z.object({ a: z.number() })
const items = z.array(item)
const filled = z.array(item.extend({ n: z.number().default(7) }))
const sorted = filled.transform((all) => all.toSorted((p, q) => p.a - q.a))
const scaled = z.array(z.object({ a: z.number().transform((a) => 2 * a) }))
const plan = z.object({ plan: z.enum(["free", "pro"]).catch("free") })
const derived = item.transform(({ a }) => ({ a, b: 2 * a }))
const ark = type({ a: "number" })
const board = z.object({ p: items, q: items, one: item, log: z.array(z.object({ t: z.number() })) }).partial()
const arkBoard = type({ p: ark.array(), q: ark.array() })
const long = "1234567890123456789"
const two = "[{a:1,x:1},{a:2,x:2}]"

const openWithWarnings = async (): Promise<{ readonly kv: DistKv; readonly warnings: ReadonlyArray<string> }> => {
  const warnings: Array<string> = []
  const kv = await openForTest({ memory: true, logLevel: "warn", log: ({ message }) => void warnings.push(message) })
  return { kv, warnings }
}

/** Quotes the names and words. */
const toJson = (text: string): string => text.replace(/(?<!#)\b(?!null|true)[a-z]+/gi, '"$&"')

/** In `text`, `#1` stands for the given element with that index, and `#p1` for that of `p`. Other objects are new. */
const toResult = (text: string, given: unknown): unknown =>
  JSON.parse(
    toJson(text).replace(/#\w+/g, '"$&"'),
    (_, part: unknown) =>
      typeof part === "string" && part[0] === "#"
        ? part.slice(1).split("").reduce((value, step) => Reflect.get(value as object, step), given)
        : part
  )

// The stored value, the function's result, what must be stored if that differs, and the warning.
it.each<[string, unknown, string, string, string | null, RegExp?]>([
  ["equal elements of an unchanged array", items, "[{a:1,x:1},{a:1}]", "[{a:1},{a:1}]", "[{a:1,x:1},{a:1}]"],
  ["moved elements", items, two, "[{a:3},#1,#0]", "[{a:3},{a:2,x:2},{a:1,x:1}]"],
  ["a removed element", items, two, "[#1]", "[{a:2,x:2}]"],
  ["a changed element", items, two, "[{a:1},{a:3}]", "[{a:1,x:1},{a:3}]", /"1\.x".*changed element/],
  ["an element that becomes like another", items, two, "[#0,{a:1}]", "[{a:1,x:1},{a:1}]", /"1\.x"/],
  ["equal elements of a changed array", items, "[{a:1,x:1},{a:1,x:2}]", "[{a:1}]", null, /"0\.x"/],
  ["toggled elements", items, two, "[{a:2},{a:1}]", null, /"0\.x"/],
  ["incremented elements", items, two, "[{a:2},{a:3}]", null, /"0\.x"/],
  ["elements that are decremented and filtered", items, two, "[{a:1}]", null, /"0\.x"/],
  ["an equal element in front", items, "[{a:1,x:1}]", "[{a:1},#0]", "[{a:1},{a:1,x:1}]"],
  ["an equal element beside a copy", items, "[{a:1,x:1}]", "[{a:1},{a:1}]", null, /"0\.x"/],
  ["equal elements that swap", items, "[{a:1,x:1},{a:1,x:2}]", "[#1,#0]", "[{a:1,x:2},{a:1,x:1}]"],
  ["a long number that moves", z.array(z.number()), `[1,${long}]`, `[${long}]`, null],
  ["identical elements", items, "[{a:1,x:1},{x:1,a:1}]", "[{a:1}]", "[{a:1,x:1}]"],
  ["nested arrays", z.array(items), `[${two},[]]`, "[#1,#0]", `[[],${two}]`],
  ["elements with defaults", filled, two, "[#1]", "[{a:2,n:7,x:2}]"],
  ["a sorting schema", sorted, "[{a:2,n:7,x:2},{a:1,n:7}]", "[#0,#1]", "[{a:1,n:7},{a:2,n:7,x:2}]"],
  ["transformed elements", scaled, "[{a:3,x:1},{a:5,x:2}]", "[{a:3},{a:5},{a:7}]", "[{a:3,x:1},{a:5,x:2},{a:7}]"],
  ["a transformed element that may have moved", scaled, "[{a:3,x:1},{a:5,x:2}]", "[{a:5}]", null, /"0\.x"/],
  ["moved copies", items, two, "[{a:3},{a:2},{a:1}]", "[{a:3},{a:2,x:2},{a:1}]", /"0\.x"/],
  ["filtered copies", items, two, "[{a:2}]", null, /"0\.x"/],
  ["a copy that becomes like another", items, two, "[{a:1},{a:1}]", null, /"0\.x"/],
  ["copies of nested arrays", z.array(items), `[${two},[]]`, "[[],[{a:1},{a:2}]]", null, /"0\.0\.x"/],
  ["filtered copies with defaults", filled, two, "[{a:2,n:7}]", null, /"0\.x"/],
  ["sorted copies", sorted, "[{a:2,n:7,x:2},{a:1,n:7}]", "[{a:1,n:7},{a:2,n:7}]", null, /"0\.x"/],
  ["a move to another array", board, `{p:${two}}`, "{p:[#p1],q:[#p0]}", "{p:[{a:2,x:2}],q:[{a:1,x:1}]}"],
  ["a move beside a removal", board, `{p:${two}}`, "{q:[#p1]}", "{q:[{a:2,x:2}]}"],
  ["a move between nested arrays", z.array(items), `[${two},[]]`, "[[#01],[#00]]", "[[{a:2,x:2}],[{a:1,x:1}]]"],
  [
    "equal elements that swap arrays",
    board,
    "{p:[{a:1,x:1}],q:[{a:1}]}",
    "{p:[#q0],q:[#p0]}",
    "{p:[{a:1}],q:[{a:1,x:1}]}"
  ],
  [
    "a move out of a sorted array",
    z.object({ p: sorted, q: filled }),
    "{p:[{a:2},{a:1,x:1}],q:[]}",
    "{p:[],q:[#p0]}",
    "{p:[],q:[{a:1,n:7}]}",
    /"p\.1\.x"/
  ],
  [
    "an equal element in the place of a moved one",
    board,
    `{p:${two}}`,
    "{p:[{a:1},#p1],q:[#p0]}",
    "{p:[{a:1},{a:2,x:2}],q:[{a:1}]}",
    /"p\.0\.x"/
  ],
  ["an element in two arrays", board, `{p:${two}}`, "{p:[#p0,#p1],q:[#p0]}", `{p:${two},q:[{a:1}]}`],
  ["a changed element in another array", board, `{p:${two}}`, "{p:[],q:[{a:3}]}", null, /"p\.0\.x"/],
  ["an element that replaces a field", board, `{p:${two},one:{a:3}}`, "{one:#p1}", "{one:{a:2}}", /"p\.1\.x"/],
  ["a field that becomes an element", board, "{one:{a:1,x:1}}", "{p:[{a:1}]}", null, /"one\.x"/],
  ["a renamed entry", z.record(z.string(), item), "{p:{a:1,x:1}}", "{q:{a:1}}", null, /"p\.x"/],
  ["a removal beside other changes", board, `{p:${two},one:{a:3}}`, "{p:[],one:{a:4},log:[{t:1}]}", null],
  [
    "a long number in another array",
    z.record(z.string(), z.array(z.number())),
    `{p:[${long}]}`,
    `{q:[${Number(long)}]}`,
    null,
    /rounded.*"p\.0"/
  ],
  ["a deliberate write of the field", item, "{a:1,x:1}", "{a:1,x:2}", null],
  ["a long number", items, `[{a:1,x:[${long}]}]`, "[{a:1}]", `[{a:1,x:[${long}]}]`],
  ["a long number that is passed on", ark, `{a:1,x:${long}}`, `{a:2,x:${long}}`, null],
  ["an object that passes fields on", ark, "{a:1,x:1,y:1}", "{a:2}", null, /"x", "y".*Spread/],
  ["the removal of such an object", ark.array(), "[{a:1,x:1},{a:2}]", "[#1]", "[{a:2}]"],
  ["its removal from whole copies", ark.array(), "[{a:1,x:1},{a:2,x:2}]", "[{a:2,x:2}]", null],
  ["its rewriting into one that is removed", ark.array(), "[{a:1,x:1},{a:2}]", "[{a:2}]", null, /"0\.x".*Spread/],
  ["its move as a whole copy", arkBoard, "{p:[{a:1,x:1},{a:2}],q:[]}", "{p:[{a:3}],q:[{a:1,x:1}]}", null],
  ["its move without the field", arkBoard, "{p:[{a:1,x:1}],q:[]}", "{p:[],q:[{a:1}]}", null, /"p\.0\.x".*Spread/],
  ["a record of any values", z.record(z.string(), z.unknown()), "{a:1,x:1}", "{a:1}", null],
  ["a fallback", plan, "{plan:team}", "{plan:free}", null, /^(?!.*team).*"plan".*fallback/],
  ["a fallback in an element", plan.array(), "[{plan:team,x:1}]", "[{plan:free}]", "[{plan:free,x:1}]", /"0\.plan"/],
  ["a fallback for null", plan, "{plan:null}", "{plan:free}", null, /"plan".*fallback/],
  ["a coerced boolean", z.object({ b: z.coerce.boolean() }), "{b:1}", "{b:true}", null],
  ["a fallback to true", z.object({ b: z.boolean().catch(true) }), "{b:1}", "{b:true}", null, /"b".*fallback/],
  ["a write over a fallback", plan, "{plan:team}", "{plan:pro}", null],
  ["a write of the fallback's value", plan, "{plan:pro}", "{plan:free}", null],
  ["a tidied field", z.object({ s: z.string().toLowerCase() }), "{s:A}", "{s:a}", null],
  ["a derived field", derived, "{a:2,b:2}", "{a:3,b:4}", null]
])("an update with %s", async (...[_, schema, stored, result, expected, warning]) => {
  const { kv, warnings } = await openWithWarnings()
  const values = kv.collection("v/", schema as StandardSchema<unknown, unknown>, { keepUnknownFields: true })
  for (const key of ["first", "second"]) {
    await kv.set(values.key(key), toJson(stored))
    await values.update(key, (given) => toResult(result, given))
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
    // An update right after another one of its key would first try the entry that it remembers.
    await kv.set(`v/${most}`, JSON.stringify(Array.from({ length: 2000 }, (_, a) => ({ a, ...extra }))))
    runs = 0
    await values.update(`${most}`, (all) => all.toReversed())
    assert.isAtMost(runs, most)
    assert.deepStrictEqual(JSON.parse((await kv.get(`v/${most}`))!.text())[0], { a: 1999, n: 7, ...extra })
  }
})

const renamed = z.array(z.object({ a: z.number(), old: z.number().optional() }).transform(({ a }) => ({ a })))

it.each<[string, z.ZodType, string, string, number, RegExp?]>([
  ["nothing at stake", filled, "[{a:1},{a:2}]", "[{a:1,n:7},{a:2,n:7}]", 5],
  ["unknown fields", filled, two, "[{a:1,n:7,x:1},{a:2,n:7,x:2}]", 12],
  ["a sorting schema", sorted, "[{a:2,x:2},{a:1}]", "[{a:1,n:7},{a:2,n:7}]", 300, /"u1\.0\.x"/],
  ["too many fields to try", renamed, "[{a:1,old:1,x:1}]", "[{a:1,x:1}]", 300, /\.0\.old".*too many fields/]
])(
  "the schema's runs are bounded for a record of 400 arrays with %s",
  async (...[_, schema, stored, expected, most, warning]) => {
    const { kv, warnings } = await openWithWarnings()
    let runs = 0
    const counted = z.unknown().refine(() => ++runs > 0).pipe(z.record(z.string(), schema))
    const fill = (text: string, from: number): object =>
      Object.fromEntries(Array.from({ length: 400 - from }, (_, i) => [`u${from + i}`, JSON.parse(toJson(text))]))
    await kv.set("v/k", JSON.stringify(fill(stored, 0)))
    await kv.collection("v/", counted, { keepUnknownFields: true }).update("k", ({ u0: _, ...rest }) => rest, {
      timeout: "60s"
    })
    assert.isAtMost(runs, most)
    assert.deepStrictEqual(JSON.parse((await kv.get("v/k"))!.text()), fill(expected, 1))
    assert.match(warnings.join(), warning ?? /^$/)
  }
)

it("a transaction knows the elements of each of its reads of a key", async () => {
  const kv = await openForTest()
  const values = kv.collection("v/", items, { keepUnknownFields: true })
  await kv.set("v/k", toJson(two))
  await kv.transaction(async (tx) => {
    const own = tx.collection(values)
    own.set("k", [(await own.get("k"))![1]!, (await own.list()).entries[0]!.value[0]!])
  })
  assert.strictEqual((await kv.get("v/k"))?.text(), toJson("[{a:2,x:2},{a:1,x:1}]"))
})

it("an element that is changed in place, and replaces an equal one of another array, causes a warning", async () => {
  const { kv, warnings } = await openWithWarnings()
  await kv.set("v/k", toJson("{p:[{a:1,x:1}],q:[{a:2}]}"))
  await kv.collection("v/", board, { keepUnknownFields: true })
    .update("k", ({ p }) => ({ p: [], q: [Object.assign(p![0]!, { a: 2 })] }))
  assert.strictEqual((await kv.get("v/k"))?.text(), toJson("{p:[],q:[{a:2}]}"))
  assert.match(warnings.join(), /"p\.0\.x"/)
})

it("an element that gets a random default loses its fields with a warning", async () => {
  const { kv, warnings } = await openWithWarnings()
  const schema = z.array(item.extend({ id: z.string().default(() => crypto.randomUUID()) }))
  await kv.set("v/k", toJson(two))
  await kv.collection("v/", schema, { keepUnknownFields: true }).update("k", (all) => all)
  assert.notInclude((await kv.get("v/k"))?.text(), '"x"')
  assert.match(warnings.join(), /"0\.x"/)
})

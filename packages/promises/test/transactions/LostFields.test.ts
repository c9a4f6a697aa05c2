/** I250: a hidden field stays with its object, or the update is refused. */
import { type } from "arktype"
import { assert, it } from "vitest"
import { z } from "zod"
import type { StandardSchema } from "../../src/index.ts"
import { openForTest, rejection } from "../Stores.ts"

const item = z.object({ a: z.number() })
const items = z.array(item)
const filled = z.array(item.extend({ n: z.number().default(7) }))
const sorted = filled.transform((all) => all.toSorted((p, q) => p.a - q.a))
const scaled = z.array(z.object({ a: z.number().transform((a) => 2 * a) }))
const plan = z.object({ plan: z.enum(["free", "pro"]).catch("free") })
const derived = item.transform(({ a }) => ({ a, b: 2 * a }))
const ark = type({ a: "number" })
const board = z.object({ p: items, q: items, one: item, log: z.array(z.object({ t: z.number() })) }).partial()
const long = "1234567890123456789"
const two = "[{a:1,x:1},{a:2,x:2}]"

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

// The stored value, the function's result, and what must be stored if that differs, or the refusal.
it.each<[string, unknown, string, string, (string | RegExp)?]>([
  ["equal elements of an unchanged array", items, "[{a:1,x:1},{a:1}]", "[{a:1},{a:1}]", "[{a:1,x:1},{a:1}]"],
  ["moved elements", items, two, "[{a:3},#1,#0]", "[{a:3},{a:2,x:2},{a:1,x:1}]"],
  ["a removed element", items, two, "[#1]", "[{a:2,x:2}]"],
  ["a rebuilt element", items, two, "[#0,{a:3}]", /"1\.x".*spread/],
  ["an element that becomes like another", items, two, "[#0,{a:1}]", /"1\.x"/],
  ["equal elements of a changed array", items, "[{a:1,x:1},{a:1,x:2}]", "[{a:1}]", /"0\.x"/],
  ["toggled elements", items, two, "[{a:2},{a:1}]", /"0\.x"/],
  ["elements that are decremented and filtered", items, two, "[{a:1}]", /"0\.x"/],
  ["an equal element in front", items, "[{a:1,x:1}]", "[{a:1},#0]", "[{a:1},{a:1,x:1}]"],
  ["copies with a further element", items, two, "[{a:1},{a:2},{a:3}]", "[{a:1,x:1},{a:2,x:2},{a:3}]"],
  ["equal elements that swap", items, "[{a:1,x:1},{a:1,x:2}]", "[#1,#0]", "[{a:1,x:2},{a:1,x:1}]"],
  ["a removal beside an element without hidden fields", items, "[{a:1,x:1},{a:2}]", "[#1]", "[{a:2}]"],
  ["an element with other fields", z.array(item.partial()), "[{x:1},{}]", "[#1,{a:1}]", /"0\.x"/],
  ["a long number that moves", z.array(z.number()), `[1,${long}]`, `[${long}]`],
  ["the removal of one of two that read alike", undefined, `[${long},1234567890123456788]`, `[${long}]`, /"1"/],
  ["a rebuilt element in an old spelling", z.object({ a: z.coerce.number() }).array(), '[{a:"1"}]', "[{a:2}]"],
  [
    "old spellings that the schema filters",
    z.string().toLowerCase().array().transform((all) => [...new Set(all)]),
    "[A,a]",
    "[a,b]"
  ],
  ["a long number without a schema", undefined, `{a:1,x:${long}}`, `{a:2,x:${long}}`],
  ["nested arrays", z.array(items), `[${two},[]]`, "[#1,#0]", `[[],${two}]`],
  ["a copy of a whole nested array", z.array(items), `[${two},[]]`, "[[],[{a:1},{a:2}]]", `[[],${two}]`],
  ["elements with defaults", filled, two, "[#1]", "[{a:2,n:7,x:2}]"],
  [
    "an untouched array that the schema sorts",
    sorted,
    "[{a:2,n:7,x:2},{a:1,n:7}]",
    "[#0,#1]",
    "[{a:2,n:7,x:2},{a:1,n:7}]"
  ],
  ["a changed array that the schema sorts", sorted, "[{a:2,n:7,x:2},{a:1,n:7}]", "[#1]", /"0"/],
  ["a sorted array", sorted, "[{a:1,n:7},{a:2,n:7,x:2}]", "[#1]", "[{a:2,n:7,x:2}]"],
  ["an array that the schema filters", z.array(z.int()).catch([]), "[1,new]", "[2]", /"0"/],
  ["transformed elements", scaled, "[{a:3,x:1},{a:5,x:2}]", "[{a:3},{a:5},{a:7}]", "[{a:3,x:1},{a:5,x:2},{a:7}]"],
  ["a transformed element that may have moved", scaled, "[{a:3,x:1},{a:5,x:2}]", "[{a:5}]", /"0\.x"/],
  ["a move to another array", board, `{p:${two}}`, "{p:[#p1],q:[#p0]}", "{p:[{a:2,x:2}],q:[{a:1,x:1}]}"],
  [
    "equal elements that swap arrays",
    board,
    "{p:[{a:1,x:1}],q:[{a:1}]}",
    "{p:[#q0],q:[#p0]}",
    "{p:[{a:1}],q:[{a:1,x:1}]}"
  ],
  [
    "an equal element in the place of a moved one",
    board,
    `{p:${two}}`,
    "{p:[{a:1},#p1],q:[#p0]}",
    "{p:[{a:1},{a:2,x:2}],q:[{a:1,x:1}]}"
  ],
  ["an element in two arrays", board, `{p:${two}}`, "{p:[#p0,#p1],q:[#p0]}", `{p:${two},q:[{a:1,x:1}]}`],
  ["a rebuilt element in another array", board, `{p:${two}}`, "{p:[],q:[{a:3}]}", /"p\.0\.x"/],
  ["an element that replaces a field", board, `{p:${two},one:{a:3}}`, "{one:#p1}", "{one:{a:2,x:2}}"],
  ["a field that is rebuilt as an element", board, "{one:{a:1,x:1}}", "{p:[{a:1}]}", /"one\.x"/],
  ["a new object in a field", board, "{one:{a:1,x:1}}", "{one:{a:2}}", /"one\.x"/],
  ["an equal copy in a field", board, "{one:{a:1,x:1}}", "{one:{a:1},p:[]}", "{one:{a:1,x:1},p:[]}"],
  ["a renamed entry", z.record(z.string(), item), "{p:{a:1,x:1}}", "{q:#p}", "{q:{a:1,x:1}}"],
  ["a removal beside other changes", board, `{p:${two},one:{a:3}}`, "{p:[],one:{a:4},log:[{t:1}]}"],
  ["a field that the schema would remove", item, "{a:1,x:1}", "{a:1,x:2}", "{a:1,x:1}"],
  ["a long number", items, `[{a:1,x:[${long}]}]`, "[{a:1}]", `[{a:1,x:[${long}]}]`],
  ["a long number that is passed on", ark, `{a:1,x:${long}}`, `{a:2,x:${long}}`],
  ["the removal of a field that is passed on", ark, "{a:1,x:1}", "{a:2}"],
  ["a fallback", plan, "{plan:team}", "{plan:free}", "{plan:team}"],
  ["a fallback in a moved element", plan.array(), "[{plan:pro},{plan:team}]", "[#1]", "[{plan:team}]"],
  ["a fallback in a rebuilt element", plan.array(), "[{plan:pro},{plan:team}]", "[{plan:free}]", /"1\.plan"/],
  ["a fallback among values", plan.shape.plan.array(), "[pro,team]", "[free,pro,pro]", "[team,pro,pro]"],
  [
    "a fallback for an object",
    z.object({ o: plan.extend({ a: z.int() }).catch({ a: 0, plan: "free" }) }),
    "{o:{plan:pro}}",
    "{o:#o}",
    "{o:{plan:pro}}"
  ],
  [
    "a change of such a fallback",
    z.object({ a: z.int(), b: z.int() }).catch({ a: 0, b: 0 }),
    "{a:one,b:2}",
    "{a:0,b:1}",
    /read differently/
  ],
  ["a write over a fallback", plan, "{plan:team}", "{plan:pro}"],
  ["a write of the fallback's value", plan, "{plan:pro}", "{plan:free}"],
  ["an untouched field in an old form", z.object({ s: z.string().toLowerCase() }), "{s:A}", "{s:a}", "{s:A}"],
  ["a derived field", derived, "{a:2}", "{a:3,b:4}", "{a:3}"],
  [
    "a hidden field that another case of a union would read",
    z.union([z.object({ t: z.literal(1) }), z.object({ t: z.literal(2), x: z.int().optional() })]),
    "{t:1,x:1}",
    "{t:2}",
    /read differently.*"x"/
  ]
])("an update with %s", async (...[_, schema, stored, result, expected = result]) => {
  const kv = await openForTest()
  const values = kv.collection("v/", schema as StandardSchema<unknown, unknown>)
  await kv.set("v/k", toJson(stored))
  const update = values.update("k", (given) => toResult(result, given))
  if (typeof expected === "string") await update
  else assert.match((await rejection("InvalidRequest", update)).message, expected)
  assert.strictEqual((await kv.get("v/k"))?.text(), toJson(typeof expected === "string" ? expected : stored))
})

it("the schema runs a few times for 2,000 elements, and only twice if no field is at stake", async () => {
  const kv = await openForTest()
  let runs = 0
  const values = kv.collection("v/", filled.refine(() => ++runs > 0))
  for (const [extra, most] of [[{ x: 1 }, 10], [{ n: 7 }, 2]] as const) {
    // An update right after another one of its key would first try the entry that it remembers.
    await kv.set(`v/${most}`, JSON.stringify(Array.from({ length: 2000 }, (_, a) => ({ a, ...extra }))))
    runs = 0
    await values.update(`${most}`, (all) => all.toReversed())
    assert.isAtMost(runs, most)
    assert.deepStrictEqual(JSON.parse((await kv.get(`v/${most}`))!.text())[0], { a: 1999, n: 7, ...extra })
  }
})

it("a transaction knows the elements of each of its reads of a key, and of no other key", async () => {
  const kv = await openForTest()
  await kv.setMany([["v/k", toJson(two)], ["v/other", toJson("[{a:3,x:3}]")]])
  await kv.transaction(async (tx) => {
    const [own, twin] = [tx.collection(kv.collection("v/", items)), tx.collection(kv.collection("v/", items))]
    const [second, { entries }] = [(await own.get("k"))![1]!, await own.list()]
    twin.set("k", [second, entries[0]!.value[0]!, entries[1]!.value[0]!])
  })
  assert.strictEqual((await kv.get("v/k"))?.text(), toJson("[{a:2,x:2},{a:1,x:1},{a:3}]"))
})

it("elements that get a random default keep their fields, and the result has no marks", async () => {
  const kv = await openForTest()
  const schema = z.array(plan.extend({ id: z.string().default(() => crypto.randomUUID()) }).readonly())
  await kv.set("v/k", toJson("[{plan:team,x:1}]"))
  const { value } = await kv.collection("v/", schema).update("k", (all) => all)
  assert.deepStrictEqual((await kv.get("v/k"))?.json(), [{ plan: "team", id: value[0]!.id, x: 1 }])
  assert.deepStrictEqual(Reflect.ownKeys(value[0]!), ["plan", "id"])
})

it("an object into which two were spread has the hidden fields of both", async () => {
  const kv = await openForTest()
  await kv.set("v/k", toJson("{p:{a:1,x:1,y:1},q:{a:2,y:2}}"))
  await kv.collection("v/", z.record(z.string(), item)).update("k", ({ p, q }) => ({ p: { ...p, ...q! } }))
  assert.strictEqual((await kv.get("v/k"))?.text(), toJson("{p:{a:2,x:1,y:2}}"))
})

it("a schema that sorts by a converted field moves no hidden one", async () => {
  const kv = await openForTest()
  const byTime = z.object({ at: z.coerce.date() }).array().transform((all) => all.toSorted((p, q) => +p.at - +q.at))
  await kv.set("v/k", '[{"at":"2031-01-01","x":1},{"at":"2030-01-01","x":2}]')
  const update = kv.collection("v/", byTime).update("k", (all) => all.map((one, i) => ({ ...one, at: new Date(i) })))
  assert.match((await rejection("InvalidRequest", update)).message, /would lose/)
})

/** I305: an index agrees with `get`, or the call fails. These are the forms that drawn schemas do not have. */
import { assert, it } from "vitest"
import { z } from "zod"
import type { DistKv } from "../../src/index.ts"
import { openForTest, rejection } from "../Stores.ts"

type Page = Promise<{ readonly entries: ReadonlyArray<{ readonly key: string }> }>

const listKeys = async (page: Page): Promise<string> => (await page).entries.map(({ key }) => key).join()

const refusal = async (call: Promise<unknown>): Promise<string> => (await rejection("InvalidRequest", call)).message

const countIndexKeys = async (kv: DistKv): Promise<number> =>
  (await kv.list({ prefix: ".distkv/index/" })).entries.length

/** A collection with the field `a`, and a record for each value, whose key is its place. */
const openWith = async (field: z.ZodType, values: ReadonlyArray<unknown>) => {
  const kv = await openForTest()
  const records = kv.collection("r/", z.object({ a: field }), { indexes: { byA: { on: ["a"], unique: true } } })
  for (const [place, a] of values.entries()) await records.set(`${place}`, { a })
  return { kv, records, byA: records.index.byA }
}

// fails-with: pass-reads-one-page, pass-ignores-absent-records, spelling-needs-no-normal-form
it.each<[string, string, RegExp, { readonly lease?: true }?]>([
  ["lacks a default", '{"n":1,"at":1}', /lacks "plan".* \{ path: "plan", default: "free" \}, or migrate/],
  ["has a numeral for a number", '{"plan":"a","n":"1","at":1}', /stores "n" otherwise.*keepUnknownFields: false/],
  ["has no later field", '{"plan":"a","n":1}', /has no value in "at".*nulls: "first"/],
  ["is too long", JSON.stringify({ plan: "a".repeat(1000), n: 1, at: 1 }), /more than 1024 bytes/],
  ["is too deep", `{"x":${"[".repeat(100)}${"]".repeat(100)},"n":1}`, /more than 100 deep/],
  ["is on a lease", '{"plan":"a","n":1,"at":1}', /is on a lease/, { lease: true }]
])("no index is declared while an older record %s", async (_, text, message, options) => {
  const kv = await openForTest()
  await kv.setMany(Array.from({ length: 700 }, (_, n) => [`r/${n}`, n === 0 ? "no JSON" : '{"plan":"a","n":1,"at":1}']))
  await kv.set("r/old", text, options && { lease: (await kv.leases.grant({ ttl: "1h" })).id })
  const Record = z.object({ plan: z.string().default("free"), n: z.coerce.number(), at: z.unknown().optional() })
  const { all } = kv.collection("r/", Record, { indexes: { all: { on: ["plan", "n", "at"] } } }).index
  for (const call of [() => all.ready(), () => all.list()]) {
    assert.match(
      await refusal(call()),
      new RegExp(`cannot be declared, because the record "r/old" .*${message.source}`)
    )
  }
  assert.strictEqual(await countIndexKeys(kv), 0)
  await kv.delete("r/old")
  assert.strictEqual((await all.list({ count: true, limit: 1 })).count, 699)
})

// fails-with: lookup-trusts-its-records
it("a lookup fails at a record that a writer without the schema has stored in another form", async () => {
  const { byA, kv, records } = await openWith(z.string().toLowerCase(), ["ann"])
  await kv.set("r/raw", '{"a":"Bob"}')
  const within = kv.transaction((tx) => tx.collection(records).index.byA.list())
  for (const message of await Promise.all([byA.list(), byA.get(["Bob"]), within].map(refusal))) {
    assert.include(message, 'has met the record "r/raw", which stores "a" otherwise than it reads')
  }
  assert.strictEqual((await byA.get(["ann"]))?.key, "0")
})

// fails-with: text-passes-for-ordered, empty-range-takes-no-sample
it.each<[string, z.ZodType, readonly [string, string]]>([
  ["a bigint", z.coerce.bigint(), ["9", "10"]],
  ["a number", z.string().transform(Number), ["9.5", "10"]],
  ["a time with a zone", z.string().transform((text) => ({ toJSON: () => text })), [
    "2030-01-07T10:00+05:00[Asia/Karachi]",
    "2030-01-07T09:00+00:00[UTC]"
  ]]
])("text that reads as %s has no order, but equality works", async (_, field, [low, high]) => {
  const { byA, kv, records } = await openWith(field, [low, high])
  assert.match(await refusal(byA.list()), /stores "a" as text.*pass ordered: false$/)
  const empty = { from: low, to: high, ordered: false }
  for (const bounds of [empty, { from: high, ordered: false }]) {
    assert.match(await refusal(byA.list(bounds)), /to bound it$/)
  }
  await refusal(kv.transaction((tx) => tx.collection(records).index.byA.list(empty)))
  assert.strictEqual(await listKeys(byA.list({ ordered: false })), "1,0")
  assert.deepStrictEqual([(await byA.get([low]))?.key, await listKeys(byA.list({ prefix: [high] }))], ["0", "1"])
})

it("numerals that read as text keep their order, also below another name, and a bigint has one spelling", async () => {
  const kv = await openForTest()
  const Place = z.object({ zip: z.string() }).transform(({ zip }) => ({ code: { zip } }))
  const places = kv.collection("places/", Place, { indexes: { byZip: { on: ["zip"] } } })
  for (const zip of ["9", "10"]) await places.set(zip, { zip })
  assert.strictEqual(await listKeys(places.index.byZip.list({ from: "1" })), "10,9")
  const { records } = await openWith(z.coerce.bigint(), ["42"])
  assert.match(await refusal(records.set("twin", { a: 42 })), /same value/)
})

// fails-with: value-is-sought-as-given, fallback-is-sought, bound-of-another-type
it("a lookup takes a value as a write does, but not a fallback for it", async () => {
  const cases: ReadonlyArray<readonly [z.ZodType, ReadonlyArray<unknown>]> = [
    [z.email().toLowerCase(), ["Ann@x.com", "Bob@x.com"]],
    [z.coerce.number().int(), ["9", "10"]],
    [z.coerce.date(), [1e12, 3e12]],
    [z.coerce.date(), ["2030-01-07", "2030-01-07T10:00:00+02:00"]],
    [z.iso.datetime().transform((time) => new Date(time)), ["2030-01-07T10:00:00Z", "2030-01-07T11:00:00Z"]]
  ]
  for (const [place, [field, values]] of cases.entries()) {
    const [{ byA }, [low, high]] = [await openWith(field, values), values as ReadonlyArray<string>]
    assert.deepStrictEqual([(await byA.get([low!]))?.key, (await byA.get([high!]))?.key], ["0", "1"])
    if (place === 0) continue
    assert.deepStrictEqual([await listKeys(byA.list({ to: high })), await listKeys(byA.list({ from: high }))], [
      "0",
      "1"
    ])
    if (place === 1) assert.include(await refusal(byA.list({ to: "9.5" })), 'has a number in "a", so the bound must')
  }
  assert.isNull(await (await openWith(z.enum(["free", "pro"]).catch("free"), ["free"])).byA.get(["team"]))
})

// fails-with: renamed-field-is-stored-as-given
it("a field that the schema renames is unique as it reads", async () => {
  const User = z.object({ e_mail: z.email().toLowerCase() }).transform((user) => ({ email: user.e_mail }))
  const users = (await openForTest()).collection("users/", User, { indexes: { i: { on: ["e_mail"], unique: true } } })
  await users.set("a", { e_mail: "Ann@x.com" })
  assert.include(await refusal(users.set("b", { e_mail: "ANN@x.com" })), "same value")
  assert.strictEqual((await users.index.i.get(["aNN@x.com"]))?.key, "a")
})

const start = Date.UTC(2030, 0, 1)
const day = 86_400_000

// fails-with: midnight-sorts-after-its-date, bound-ignores-the-precision, date-is-sought-in-full
it.each<[string, number, (iso: string) => string]>([
  ["plain dates", day, (iso) => iso.slice(0, 10)],
  ["minutes", 60_000, (iso) => `${iso.slice(0, 16)}Z`],
  ["seconds", 1000, (iso) => `${iso.slice(0, 19)}Z`],
  ["tenths", 100, (iso) => `${iso.slice(0, 21)}Z`],
  ["milliseconds", 1, (iso) => iso],
  ["microseconds", 1, (iso) => iso.replace("Z", "000Z")]
])("a Date bounds and finds %s exactly", async (_, step, spell) => {
  const times = [-1, 0, 1, 2].map((steps) => start + steps * step)
  const { byA } = await openWith(z.string(), times.map((time) => spell(new Date(time).toISOString())))
  const select = (holds: (time: number) => boolean): string =>
    times.flatMap((time, key) => holds(time) ? key : []).join()
  for (const at of times.flatMap((time) => [time - 1, time, time + 1])) {
    const date = new Date(at)
    assert.deepStrictEqual(
      await Promise.all(
        [{ from: date }, { to: date }, { prefix: [date] as const }].map((range) => listKeys(byA.list(range)))
      ),
      [select((time) => time >= at), select((time) => time < at), select((time) => time === at)],
      date.toISOString()
    )
  }
})

// fails-with: date-meets-any-text, bound-trusts-its-sample
it.each<[string, ReadonlyArray<unknown>]>([
  ["offsets", ["2030-01-01T10:00:00+02:00"]],
  ["no zone", ["2030-01-01T10:00:00"]],
  ["milliseconds since 1970", [start]],
  ["an offset after others", ["2030-01-01T00:00:00.000Z", "2030-01-01T10:00:00+02:00"]]
])("a Date is refused for times with %s", async (_, values) => {
  const { byA } = await openWith(z.unknown(), values)
  for (const bounds of [{ from: new Date(start) }, { to: new Date(start + day) }, { from: new Date(start + day) }]) {
    assert.include(await refusal(byA.list(bounds)), 'has "a" in a form that a Date cannot be compared with')
  }
})

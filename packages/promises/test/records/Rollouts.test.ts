/** I227, I234, I250: drawn schemas, records and updates of an old and a new version, against a plain model. */
import { makePrng } from "@distkv/simulator"
import { assert, it } from "vitest"
import { Change } from "./Changes.ts"
import { drawFields, drawRecord, readRecord } from "./Shapes.ts"
import { type Store, stores } from "./Stores.ts"

const seeds = 60

/** Returns whether the update was refused. */
const play = async ({ encodes, getText, open, setText }: Store, seed: number): Promise<boolean> => {
  const [random, prefix, hint] = [makePrng(seed), `s${seed}/`, `seed ${seed}`]
  const fields = drawFields(random, 2)
  const [older, newer] = [await open(prefix, fields, false), await open(prefix, fields, true)]
  const given = drawRecord(random, fields, true, true)
  const whole = readRecord(fields, given, true)
  await newer.set("set", encodes ? { ...whole, password: "secret" } : given)
  assert.deepStrictEqual(await newer.get("set"), whole, hint)
  assert.deepStrictEqual(JSON.parse((await getText(`${prefix}set`))!), whole, hint)

  // An earlier release has stored inputs as they were given.
  const text = JSON.stringify(seed % 2 === 0 ? whole : drawRecord(random, fields, true, false))
  for (const key of ["changed", "other"]) await setText(prefix + key, text)
  const before = readRecord(fields, JSON.parse(text), true)
  let [change, expected] = [new Change(random), before]
  const refusal = await older.update("changed", (value) => {
    change = new Change(makePrng(seed).fork("change"))
    const changed = change.record(fields, value, before)
    expected = changed.expected
    return changed.value
  }, seed % 4 < 2).then(() => null, String)
  if (refusal === null) assert.deepStrictEqual(await newer.get("changed"), expected, hint)
  else {
    assert.isTrue(change.hasRebuilt && refusal.includes("would lose the stored field"), `${hint}: ${refusal}`)
    assert.strictEqual(await getText(`${prefix}changed`), text, hint)
  }
  assert.deepStrictEqual(await older.get("other"), readRecord(fields, JSON.parse(text), false), hint)
  return refusal !== null
}

it.each(stores)("records of %s read as they were written and changed", async (_, open) => {
  const store = await open()
  let refusals = 0
  for (let seed = 0; seed < seeds; seed++) if (await play(store, seed)) refusals++
  assert.isAbove(refusals, 0)
})

/** I227, I234, I250: drawn schemas, records and updates of an old and a new version, against a plain model. */
import { Collection, DistKv, DistKvLayer, Transaction } from "@distkv/core"
import { makePrng } from "@distkv/simulator"
import { Effect, Layer, Logger, ManagedRuntime, Option, type Schema } from "effect"
import { assert, it, onTestFinished } from "vitest"
import type { StandardSchema } from "../../src/index.ts"
import { openForTest } from "../Stores.ts"
import { Change } from "./Changes.ts"
import { standardSchemas, withEffect } from "./Libraries.ts"
import { drawFields, drawRecord, type Field, type Json, readRecord } from "./Shapes.ts"

/** A collection of either API. */
interface Records {
  readonly set: (key: string, value: Json) => Promise<unknown>
  readonly get: (key: string) => Promise<Json | null>
  readonly update: (key: string, f: (value: Json) => Json, inTransaction: boolean) => Promise<unknown>
}

interface Store {
  readonly open: (prefix: string, fields: ReadonlyArray<Field>, isNew: boolean) => Promise<Records>
  readonly getText: (key: string) => Promise<string>
  readonly setText: (key: string, text: string) => Promise<unknown>
  /** An Effect Schema is given what it reads, and not its input. */
  readonly encodes: boolean
}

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
  assert.deepStrictEqual(JSON.parse(await getText(`${prefix}set`)), whole, hint)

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

const countRefusals = async (store: Store): Promise<number> => {
  let refusals = 0
  for (let seed = 0; seed < seeds; seed++) if (await play(store, seed)) refusals++
  return refusals
}

it.each(Object.entries(standardSchemas))("records of %s read as they were written and changed", async (_, build) => {
  const kv = await openForTest()
  const refusals = await countRefusals({
    encodes: false,
    getText: async (key) => (await kv.get(key))!.text(),
    setText: (key, text) => kv.set(key, text),
    open: async (prefix, fields, isNew) => {
      const records = kv.collection(prefix, build(fields, isNew) as StandardSchema<Json, Json>)
      const changeWithin = (key: string, f: (value: Json) => Json) =>
        kv.transaction(async (tx) => tx.collection(records).set(key, f((await tx.collection(records).get(key))!)))
      return { ...records, update: (key, f, isWithin) => isWithin ? changeWithin(key, f) : records.update(key, f) }
    }
  })
  assert.isAbove(refusals, 0)
})

it("records of an Effect Schema read as they were written and changed", async () => {
  const runtime = ManagedRuntime.make(Layer.provide(DistKvLayer.memory, Logger.layer([])))
  onTestFinished(() => runtime.dispose())
  const { runPromise } = runtime
  const kv = await runPromise(DistKv.use(Effect.succeed))
  const refusals = await countRefusals({
    encodes: true,
    getText: async (key) => new TextDecoder().decode((await runPromise(kv.get(key))).value),
    setText: (key, text) => runPromise(kv.set(key, text)),
    open: async (prefix, fields, isNew) => {
      const records = await runPromise(
        Collection.make(prefix, withEffect(fields, isNew) as Schema.Codec<Json, unknown>)
      )
      const changeWithin = (key: string, f: (value: Json) => Json) =>
        Transaction.run((tx) =>
          Effect.flatMap(
            tx.collection(records).get(key),
            (one) => tx.collection(records).set(key, f(Option.getOrThrow(one)))
          )
        )
      return {
        set: (key, value) => runPromise(records.set(key, value)),
        get: (key) => runPromise(Effect.map(records.get(key), Option.getOrNull)),
        update: (key, f, isWithin) => isWithin ? runPromise(changeWithin(key, f)) : runPromise(records.update(key, f))
      }
    }
  })
  assert.isAbove(refusals, 0)
})

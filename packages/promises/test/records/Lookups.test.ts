/**
 * I305: drawn schemas get an index during a rollout. Each lookup equals a filter and sort of what `get` returns, and no
 * two records read with one unique value. A call is refused only for a cause that the model sees too.
 */
import { isFull } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import { compareValues, type IndexValue } from "@distkv/simulator/internal"
import { assert, it } from "vitest"
import { drawFields, drawLeaf, drawRecord, type Field, type Json, type Leaf, readLeaf, readRecord } from "./Shapes.ts"
import { type Records, type Store, stores } from "./Stores.ts"

type Value = IndexValue | null
type Cause = "older form" | "null" | "duplicate"

interface Indexed {
  readonly path: string
  readonly kind: Leaf
  readonly isNew: boolean
  /** The definition states the default. */
  readonly isStated: boolean
}

interface Index {
  readonly on: ReadonlyArray<Indexed>
  readonly unique: boolean
  readonly nulls: "omit" | "first" | undefined
}

/** Every schema has these too, so that each cause of a refusal is frequent. */
const usualFields: ReadonlyArray<Field> = [
  { name: "id", shape: { kind: "coerced" }, isNew: false },
  { name: "due", shape: { kind: "nullable" }, isNew: false }
]

const causes: ReadonlyArray<readonly [Cause, RegExp]> = [
  ["older form", /cannot be declared, because the record .* (lacks|stores) /],
  ["null", /has no value in/],
  ["duplicate", /another record has the same value/]
]

const findCause = (call: Promise<unknown>): Promise<Cause | null> =>
  call.then(
    () => null,
    (error) => causes.find(([, text]) => text.test(String(error)))?.[0] ?? assert.fail(String(error))
  )

const listLeaves = (fields: ReadonlyArray<Field>, above = ""): ReadonlyArray<Omit<Indexed, "isStated">> =>
  fields.flatMap(({ isNew, name, shape }) => {
    if ("fields" in shape) return shape.kind === "object" ? listLeaves(shape.fields, `${above}${name}.`) : []
    return shape.kind === "access" ? [] : [{ path: above + name, kind: shape.kind, isNew }]
  })

/** Old replicas go on writing records without the new fields, so those always state their default. */
const drawIndex = (random: Prng, fields: ReadonlyArray<Field>): Index => {
  const on = random.shuffle(listLeaves(fields)).slice(0, random.int(1, 3))
    .map((leaf) => ({ ...leaf, isStated: leaf.isNew || (leaf.kind === "defaulted" && random.chance(0.5)) }))
  return {
    on,
    unique: random.chance(0.4),
    nulls: on.length > 1 ? random.pick([undefined, "omit", "first"]) : undefined
  }
}

const readValues = ({ on }: Index, record: Json): ReadonlyArray<Value> =>
  on.map(({ isStated, path }) => {
    const value = path.split(".").reduce<unknown>((part, name) => (part as Json)[name], record)
    return (value ?? (isStated ? 7 : null)) as Value
  })

const compare = (a: Value, b: Value): number =>
  a === null || b === null ? Number(b === null) - Number(a === null) : compareValues(a, b)

const hasLaterNull = (values: ReadonlyArray<Value>): boolean => values.indexOf(null) > 0

class Rollout {
  readonly refusals: Array<Cause> = []
  private readonly store: Store
  private readonly random: Prng
  private readonly prefix: string
  private readonly fields: ReadonlyArray<Field>
  private index: Index
  /** What the new version must read. */
  private readonly records = new Map<string, Json>()

  constructor(store: Store, seed: number) {
    this.store = store
    this.random = makePrng(seed)
    this.prefix = `s${seed}/`
    this.fields = [...drawFields(this.random, 1), ...usualFields]
    this.index = drawIndex(this.random, this.fields)
  }

  async play(): Promise<void> {
    const { fields, prefix, random, store } = this
    const isAligned = await this.storeOlderRecords()
    const mustChoose = this.index.nulls === undefined &&
      [...this.records.values()].some((record) => hasLaterNull(readValues(this.index, record)))
    const cause = await findCause((await this.openIndexed()).lookUp({}, false))
    assert.include([!isAligned && "older form", mustChoose && "null", isAligned && !mustChoose && null], cause, prefix)
    if (cause !== null) await this.followAdvice(cause, mustChoose)
    const [older, newer] = [await store.open(prefix, fields, false), await this.openIndexed()]
    for (let step = 0; step < 10; step++) {
      await this.checkLookup(newer)
      const isNew = random.chance(0.6)
      await this.write(isNew ? newer : older, isNew)
    }
    for (const [key, record] of this.records) assert.deepStrictEqual(await newer.get(key), record, prefix + key)
    await this.checkLookup(newer)
  }

  /** An earlier release has stored inputs as they were given. True if the index would have them as they read. */
  private async storeOlderRecords(): Promise<boolean> {
    const { fields, index, prefix, random, records, store } = this
    let isAligned = true
    for (const key of ["a", "b", "c"].slice(random.int(0, 3))) {
      const given = drawRecord(random, fields, false, false)
      const read = readRecord(fields, given, true)
      if (this.isTaken(key, read)) continue
      await store.setText(prefix + key, JSON.stringify(given))
      records.set(key, read)
      isAligned &&= JSON.stringify(readValues(index, given)) === JSON.stringify(readValues(index, read))
    }
    return isAligned
  }

  private openIndexed(): Promise<Records> {
    const { nulls, on, unique } = this.index
    const one = { on: on.map(({ isStated, path }) => isStated ? { path, default: 7 } : path), unique, nulls }
    return this.store.open(this.prefix, this.fields, true, { indexes: { one } })
  }

  private async followAdvice(cause: Cause, mustChoose: boolean): Promise<void> {
    this.refusals.push(cause)
    if (mustChoose) this.index = { ...this.index, nulls: this.random.pick(["omit", "first"]) }
    const migrated = await this.store.open(this.prefix, this.fields, true, { keepUnknownFields: false })
    for (const key of this.records.keys()) await migrated.update(key, (record) => record, false)
  }

  private isTaken(key: string, record: Json): boolean {
    const { index, records } = this
    const values = readValues(index, record)
    return index.unique && !values.includes(null) &&
      [...records].some(([other, one]) =>
        other !== key && JSON.stringify(readValues(index, one)) === JSON.stringify(values)
      )
  }

  /** A set of a record, or an update of one of its indexed fields. */
  private async write(records: Records, isNew: boolean): Promise<void> {
    const { fields, index, prefix, random, store } = this
    const key = random.pick([..."abcde"])
    const [before, text] = [this.records.get(key), await store.getText(prefix + key)]
    const given = drawRecord(random, fields, isNew, false)
    const { kind, path } = random.pick([...index.on.filter((one) => isNew || !one.isNew), {
      path: "id",
      kind: "coerced" as const
    }])
    const value = readLeaf(kind, drawLeaf(random, kind, false), false)
    const change = (record: Json): Json => {
      const [name, inner] = path.split(".") as [string, string?]
      return { ...record, [name]: inner === undefined ? value : { ...record[name] as Json, [inner]: value } }
    }
    // To an old replica, a plan that it reads as the fallback is unchanged if its function returns that fallback.
    const isUpdate = before !== undefined && (isNew || kind !== "plan") && random.chance(0.5)
    const expected = isUpdate ? change(before) : readRecord(fields, given, true)
    const cause = await findCause(
      isUpdate
        ? records.update(key, change, random.chance(0.5))
        : records.set(key, store.encodes ? readRecord(fields, given, isNew) : given)
    )
    const mustChoose = isNew && index.nulls === undefined && hasLaterNull(readValues(index, expected))
    assert.strictEqual(cause, mustChoose ? "null" : this.isTaken(key, expected) ? "duplicate" : null, prefix + key)
    if (cause === null) return void this.records.set(key, expected)
    this.refusals.push(cause)
    assert.strictEqual(await store.getText(prefix + key), text)
  }

  private async checkLookup(records: Records): Promise<void> {
    const { index: { nulls, on }, random } = this
    const draw = ({ kind }: Indexed): Value => readLeaf(kind, drawLeaf(random, kind, true), true) as Value
    const drawn = on.slice(0, random.int(0, on.length)).map(draw)
    const unusable = drawn.findIndex((value, place) => value === null && (place === 0 || nulls !== "first"))
    const prefix = unusable < 0 ? drawn : drawn.slice(0, unusable)
    const next = on[prefix.length]
    const [from, to] = [0, 1].map(() => next !== undefined && random.chance(0.4) ? draw(next) ?? undefined : undefined)
    const expected = [...this.records].map(([key, value]) => ({ key, value, values: readValues(this.index, value) }))
      .filter(({ values }) => {
        const bounded = values[prefix.length] ?? null
        return !(nulls === "first" ? values.slice(0, 1) : values).includes(null) &&
          prefix.every((value, place) => value === values[place]) &&
          (from === undefined || compare(bounded, from) >= 0) &&
          (to === undefined || (bounded !== null && compare(bounded, to) < 0))
      })
      .sort((a, b) =>
        a.values.map((one, place) => compare(one, b.values[place]!)).find(Boolean) ?? compare(a.key, b.key)
      )
    const { entries } = await records.lookUp({ prefix, from, to }, random.chance(0.2))
    assert.deepStrictEqual(
      entries.map(({ key, value }) => [key, value]),
      expected.map(({ key, value }) => [key, value]),
      `${this.prefix} ${JSON.stringify({ prefix, from, to })}`
    )
  }
}

// fails-with: index-is-declared-unread, write-admits-nulls, bound-includes-nulls, default-is-not-passed-on
it.each(stores)("lookups with %s agree with get", { timeout: 600_000 }, async (_, open) => {
  const refusals: Array<Cause> = []
  for (let round = 0; round < (isFull ? 10 : 1); round++) {
    const store = await open()
    for (let seed = 40 * round; seed < 40 * (round + 1); seed++) {
      const rollout = new Rollout(store, seed)
      await rollout.play()
      refusals.push(...rollout.refusals)
    }
  }
  assert.sameMembers([...new Set(refusals)], causes.map(([cause]) => cause))
})

/** I227, I250: a new schema writes drawn values, and an old one makes drawn updates. */
import { Collection, DistKvLayer } from "@distkv/core"
import { makePrng, type Prng } from "@distkv/simulator"
import { type } from "arktype"
import { Array as Arr, Effect, Logger, Schema } from "effect"
import * as v from "valibot"
import { assert, describe, it } from "vitest"
import { z } from "zod"
import { open, type StandardSchema } from "../../src/index.ts"

/** Only the new schema knows `mark`. Each mark is unique, so a moved one shows. */
interface Part {
  readonly id: number
  readonly mark?: number
  readonly main?: Part
  readonly parts?: ReadonlyArray<Part>
}

const depth = 2

/** Makes the schema of a part from that of the parts below it. */
const nest = <S>(make: (isNew: boolean, below: S | undefined) => S) => (isNew: boolean): S =>
  Arr.range(1, depth).reduce((below) => make(isNew, below), make(isNew, undefined))

const addIf = (condition: unknown, make: () => object): object => condition ? make() : {}

const withArkType = (options: object): (isNew: boolean) => unknown =>
  nest<unknown>((isNew, below) =>
    type.raw({
      ...options,
      id: "number",
      ...isNew && { "mark?": "number" },
      ...addIf(below, () => ({ "main?": below, "parts?": [below, "[]"] }))
    })
  )

const withEffect = nest<Schema.Codec<Part>>((isNew, below) =>
  Schema.Struct({
    id: Schema.Finite,
    ...addIf(isNew, () => ({ mark: Schema.optionalKey(Schema.Finite) })),
    ...addIf(below, () => ({ main: Schema.optionalKey(below!), parts: Schema.optionalKey(Schema.Array(below!)) }))
  })
)

const standardSchemas: Readonly<Record<string, (isNew: boolean) => unknown>> = {
  Zod: nest<z.ZodType>((isNew, below) =>
    z.object({
      id: z.number(),
      ...isNew && { mark: z.number().optional() },
      ...below && { main: below.optional(), parts: below.array().optional() }
    })
  ),
  Valibot: nest<v.GenericSchema>((isNew, below) =>
    v.object({
      id: v.number(),
      ...addIf(isNew, () => ({ mark: v.optional(v.number()) })),
      ...addIf(below, () => ({ main: v.optional(below!), parts: v.optional(v.array(below!)) }))
    })
  ),
  ArkType: withArkType({}),
  "stripping ArkType": withArkType({ "+": "delete" }),
  "Effect as a Standard Schema": (isNew) => Schema.toStandardSchemaV1(withEffect(isNew))
}

const drawPart = (random: Prng, levels: number): Part => ({
  id: random.int(1, 2 ** 30),
  ...random.chance(0.6) && { mark: random.int(1, 2 ** 30) },
  ...levels > 0 && {
    main: drawPart(random, levels - 1),
    parts: Array.from({ length: random.int(0, 3) }, () => drawPart(random, levels - 1))
  }
})

const withoutMarks = (part: Part): Part => JSON.parse(JSON.stringify(part, ["id", "main", "parts"]))

/** A change negates an id. So the test still knows the part, and the store does not. */
const change = (random: Prng, part: Part, spreads: boolean): Part => {
  if (random.chance(0.3)) return part
  const own = { ...spreads && part, id: random.chance(0.5) ? -part.id : part.id }
  if (part.parts === undefined) return own
  const parts = part.parts.filter(() => random.chance(0.8)).map((one) => change(random, one, spreads))
  if (random.chance(0.3)) parts.push({ id: random.int(1, 2 ** 30) })
  return {
    ...own,
    main: change(random, part.main!, spreads),
    parts: random.chance(0.5) ? random.shuffle(parts) : parts
  }
}

/** Moves some of the innermost elements, changed or not, to other arrays of their level. */
const move = (random: Prng, root: Part): Part => {
  const holders = [root.main!, ...root.parts!]
  const arrays = holders.map((): Array<Part> => [])
  for (const [from, { parts = [] }] of holders.entries()) {
    for (const part of parts) arrays[random.chance(0.3) ? random.int(0, holders.length - 1) : from]!.push(part)
  }
  const [main, ...parts] = holders.map((holder, i) =>
    JSON.stringify(holder.parts) === JSON.stringify(arrays[i]) ? holder : { ...holder, parts: arrays[i]! }
  )
  return { ...root, main: main!, parts }
}

interface Placed {
  readonly part: Part
  readonly path: string
  /** The innermost element that it lies in. */
  readonly element: Part | undefined
}

const flatten = (part: Part, path = "", element?: Part): ReadonlyArray<Placed> => [
  { part, path, element },
  ...part.main ? flatten(part.main, `${path}main.`, element) : [],
  ...part.parts?.flatMap((one) => flatten(one, `${path}parts.N.`, one)) ?? []
]

interface Case {
  readonly prefix: string
  readonly before: Part
  readonly update: (part: Part) => Part
}

/** A store warns of 100 prefixes. */
const cases: ReadonlyArray<Case> = Arr.makeBy(100, (seed) => ({
  prefix: `seed-${seed}/`,
  before: drawPart(makePrng(seed), depth),
  update: (part) => change(makePrng(seed).fork("update"), part, seed % 4 < 2)
}))

const casesWithMoves: ReadonlyArray<Case> = cases.map((one, seed) => ({
  ...one,
  update: (part) => move(makePrng(seed).fork("move"), one.update(part))
}))

const expectKeptOrNamed = (
  { before, prefix, update }: Case,
  after: Part,
  log: ReadonlyArray<string>,
  mustKeep: boolean
): void => {
  assert.deepStrictEqual(withoutMarks(after), withoutMarks(update(before)), prefix)
  const warned = log.filter((line) => line.includes(`"${prefix}"`)).join().replace(/\.\d+\./g, ".N.")
  const older = new Map(flatten(before).map((placed) => [placed.part.id, placed]))
  const newer = flatten(after)
  const written = flatten(update(before))
  for (const [index, { part, path }] of newer.entries()) {
    const old = older.get(Math.abs(part.id))
    if (part.mark !== undefined || (mustKeep && written[index]!.element === old?.element)) {
      assert.strictEqual(part.mark, old?.part.mark, prefix + path)
    } else if (old?.part.mark !== undefined) assert.include(warned, `"${old.path}mark"`, prefix)
  }
  const countMarks = (all: ReadonlyArray<Placed>): number => all.filter(({ part }) => "mark" in part).length
  if (countMarks(newer) === countMarks([...older.values()])) assert.isEmpty(warned, prefix)
}

describe.each([
  [true, "within", cases],
  [true, "between", casesWithMoves],
  [undefined, "within", cases],
  [undefined, "between", casesWithMoves]
])("with keepUnknownFields: %s and moves %s arrays, no field moves or is lost in silence", (keeps, _, drawn) => {
  const options = { keepUnknownFields: keeps }

  it.each(Object.entries(standardSchemas))("with %s", async (name, make) => {
    const log: Array<string> = []
    await using kv = await open({ memory: true, logLevel: "warn", log: ({ message }) => void log.push(message) })
    const schemas = [false, true].map((isNew) => make(isNew) as StandardSchema<Part, Part>)
    for (const [index, one] of drawn.entries()) {
      const [older, newer] = [kv.collection(one.prefix, schemas[0], options), kv.collection(one.prefix, schemas[1])]
      await newer.set("k", one.before)
      await (index % 2 === 0 ? older.update("k", one.update) : kv.transaction(async (tx) => {
        tx.collection(older).set("k", one.update((await tx.collection(older).get("k"))!))
      }))
      expectKeptOrNamed(one, (await newer.get("k"))!, log, keeps === true && name !== "ArkType")
    }
  })

  it("with Effect", () => {
    const log: Array<string> = []
    const [oldSchema, newSchema] = [withEffect(false), withEffect(true)]
    const play = Effect.fnUntraced(function*(one: Case) {
      const newer = yield* Collection.make(one.prefix, newSchema)
      yield* newer.set("k", one.before)
      yield* (yield* Collection.make(one.prefix, oldSchema, options)).update("k", one.update)
      expectKeptOrNamed(one, yield* Effect.flatMap(newer.get("k"), Effect.fromOption), log, keeps === true)
    })
    return Effect.forEach(drawn, play).pipe(
      Effect.provide([DistKvLayer.memory, Logger.layer([Logger.make(({ message }) => log.push(String(message)))])]),
      Effect.runPromise
    )
  })
})

/** An element of a function's result. Equal ids are common here, so only this record tells where it comes from. */
interface Traced {
  readonly part: Part
  readonly from?: number
  readonly isUntouched?: boolean
}

const changeSmall = (random: Prng, given: Array<Part>): ReadonlyArray<Traced> => {
  const traced = given.flatMap((part, from): ReadonlyArray<Traced> => {
    if (random.chance(0.15)) return []
    if (random.chance(0.4)) return [{ part, from, isUntouched: true }]
    return [{ part: Object.assign(random.chance(0.3) ? part : { ...part }, { id: random.int(0, 2) }), from }]
  })
  if (random.chance(0.4)) traced.splice(random.int(0, traced.length), 0, { part: { id: random.int(0, 2) } })
  const result = random.chance(0.3) ? random.shuffle(traced) : traced
  given.splice(0, given.length, ...result.map(({ part }) => part))
  return result
}

it.each(Object.entries(standardSchemas))(
  "no field moves between elements with few values, with %s",
  async (_, make) => {
    const log: Array<string> = []
    await using kv = await open({ memory: true, logLevel: "warn", log: ({ message }) => void log.push(message) })
    const schema = make(false) as StandardSchema<Part, Part>
    for (const [seed, { prefix }] of cases.entries()) {
      const random = makePrng(seed)
      const before = Arr.makeBy(random.int(1, 4), (mark) => ({ id: random.int(0, 2), mark }))
      const older = kv.collection(prefix, schema, { keepUnknownFields: true })
      let [given, traced]: [ReadonlyArray<Part>, ReadonlyArray<Traced>] = [[], []]
      const update = (value: Part): Part => {
        given = [...value.parts!]
        traced = changeSmall(random, value.parts as Array<Part>)
        return value
      }
      await kv.set(older.key("k"), JSON.stringify({ id: 0, parts: before }))
      await (seed % 2 === 0 ? older.update("k", update) : kv.transaction(async (tx) => {
        tx.collection(older).set("k", update((await tx.collection(older).get("k"))!))
      }))
      const after = (await kv.collection<Part>(prefix).get("k"))!.parts!
      assert.deepStrictEqual(after.map(({ id }) => id), traced.map(({ part }) => part.id), prefix)
      const showsMove = after.length < before.length ||
        traced.some(({ part }, i) => given.includes(part) && given[i] !== part)
      // Nothing can tell such an object from a copy of the element whose place it takes.
      const passesAsCopy = (i: number): boolean => !showsMove && after[i]?.mark === i && after[i].id === before[i]!.id
      for (const [i, { from, isUntouched }] of traced.entries()) {
        const { mark } = after[i]!
        if (isUntouched || (mark !== undefined && !passesAsCopy(i))) assert.strictEqual(mark, from, prefix)
        else if (mark === undefined && from !== undefined && !passesAsCopy(from)) {
          assert.include(
            log.join(),
            `"${prefix}"`
          )
        }
      }
    }
  }
)

/** Drawn schemas in a form of their own, and a plain model of how they read. */
import type { Prng } from "@distkv/simulator"
import { Array as Arr } from "effect"

export type Json = Record<string, unknown>

/** Only the new version of a service knows a field with `isNew`. It has a default there. */
export interface Field {
  readonly name: string
  readonly shape: Shape
  readonly isNew: boolean
}

export type Leaf = keyof typeof leaves

export type Shape =
  | { readonly kind: Leaf }
  | { readonly kind: "object" | "list"; readonly fields: ReadonlyArray<Field> }

interface LeafModel {
  readonly draw: (random: Prng, isNew: boolean) => unknown
  readonly read: (given: unknown, isNew: boolean) => unknown
}

const drawWord = (random: Prng): string => random.pick(["a", "b", "Ab"])

/** Values are few, so that elements are often equal. */
const leaves = {
  text: { draw: drawWord, read: (given) => given },
  nullable: { draw: (random) => random.pick([null, 1, 2]), read: (given) => given },
  lowered: { draw: drawWord, read: (given) => (given as string).toLowerCase() },
  coerced: { draw: (random) => random.pick([1, "1", "2"]), read: Number },
  defaulted: { draw: (random) => random.pick([undefined, 1, 2]), read: (given) => given ?? 7 },
  access: {
    draw: (random) => random.pick([undefined, { roles: ["admin"] }]),
    read: (given) => given ?? { roles: [] }
  },
  plan: {
    draw: (random, isNew) => random.pick(["free", "pro", isNew ? "team" : "pro"]),
    read: (given, isNew) => given === "team" && !isNew ? "free" : given
  }
} satisfies Record<string, LeafModel>

export const drawLeaf = (random: Prng, kind: Leaf, isNew: boolean): unknown => leaves[kind].draw(random, isNew)

export const drawFields = (random: Prng, levels: number): ReadonlyArray<Field> => [
  ...Arr.makeBy(random.int(1, 3), (i) => ({
    name: `f${i}`,
    shape: { kind: random.pick(Object.keys(leaves) as Array<Leaf>) },
    isNew: false
  })),
  ...random.chance(0.7) ? [{ name: "added", shape: { kind: "defaulted" }, isNew: true } as const] : [],
  ...(["object", "list"] as const).filter(() => levels > 0 && random.chance(0.7)).map((kind) => ({
    name: kind,
    shape: { kind, fields: drawFields(random, levels - 1) },
    isNew: false
  }))
]

export const selectFields = (fields: ReadonlyArray<Field>, isNew: boolean): ReadonlyArray<Field> =>
  fields.filter((field) => isNew || !field.isNew)

/** An input, with a field that no schema has if `hasSecrets` is set. */
export const drawRecord = (random: Prng, fields: ReadonlyArray<Field>, isNew: boolean, hasSecrets: boolean): Json => {
  const draw = (shape: Shape): unknown =>
    !("fields" in shape)
      ? drawLeaf(random, shape.kind, isNew)
      : shape.kind === "object"
      ? drawRecord(random, shape.fields, isNew, hasSecrets)
      : Array.from({ length: random.int(0, 3) }, () => drawRecord(random, shape.fields, isNew, hasSecrets))
  const given = selectFields(fields, isNew).map(({ name, shape }) => [name, draw(shape)] as const)
  return {
    ...Object.fromEntries(given.filter(([, value]) => value !== undefined)),
    ...hasSecrets && random.chance(0.5) && { password: "secret" }
  }
}

export const readLeaf = (kind: Leaf, given: unknown, isNew: boolean): unknown => leaves[kind].read(given, isNew)

/** What a version reads for an input. */
export const readRecord = (fields: ReadonlyArray<Field>, given: Json, isNew: boolean): Json =>
  Object.fromEntries(
    selectFields(fields, isNew).map(({ name, shape }) => [
      name,
      !("fields" in shape)
        ? readLeaf(shape.kind, given[name], isNew)
        : shape.kind === "object"
        ? readRecord(shape.fields, given[name] as Json, isNew)
        : (given[name] as Array<Json>).map((one) => readRecord(shape.fields, one, isNew))
    ])
  )

/** Builds the schema of each library for drawn fields. */
import { type } from "arktype"
import { Effect, Option, Schema, SchemaGetter } from "effect"
import * as v from "valibot"
import { z } from "zod"
import { type Field, type Leaf, selectFields } from "./Shapes.ts"

interface Library<S> {
  readonly leaves: (plans: readonly [string, ...Array<string>]) => Readonly<Record<Leaf, S>>
  readonly object: (fields: Record<string, S>) => S
  readonly list: (element: S) => S
}

export type Build<S = unknown> = (fields: ReadonlyArray<Field>, isNew: boolean) => S

const toBuild = <S>({ leaves, list, object }: Library<S>): Build<S> => (root, isNew) => {
  const own = leaves(isNew ? ["free", "pro", "team"] : ["free", "pro"])
  const build = (fields: ReadonlyArray<Field>): S =>
    object(Object.fromEntries(
      selectFields(fields, isNew).map(({ name, shape }) => [
        name,
        !("fields" in shape)
          ? own[shape.kind]
          : shape.kind === "object"
          ? build(shape.fields)
          : list(build(shape.fields))
      ])
    ))
  return build(root)
}

const withZod = toBuild<z.ZodType>({
  leaves: (plans) => ({
    text: z.string(),
    nullable: z.number().nullable(),
    lowered: z.string().toLowerCase(),
    coerced: z.coerce.number(),
    defaulted: z.number().default(7),
    access: z.object({ roles: z.array(z.string()) }).default({ roles: [] }),
    plan: z.enum(plans).catch("free")
  }),
  object: (fields) => z.object(fields),
  list: (element) => z.array(element)
})

const withValibot = toBuild<v.GenericSchema>({
  leaves: (plans) => ({
    text: v.string(),
    nullable: v.nullable(v.number()),
    lowered: v.pipe(v.string(), v.toLowerCase()),
    coerced: v.pipe(v.unknown(), v.transform(Number)),
    defaulted: v.optional(v.number(), 7),
    access: v.optional(v.object({ roles: v.array(v.string()) }), { roles: [] }),
    plan: v.fallback(v.picklist(plans), "free")
  }),
  object: (fields) => v.object(fields),
  list: (element) => v.array(element)
})

const withArkType = toBuild<unknown>({
  leaves: (plans) => ({
    text: "string",
    nullable: "number | null",
    lowered: "string.lower",
    coerced: type("string | number").pipe((given) => Number(given)),
    defaulted: "number = 7",
    access: [{ roles: "string[]" }, "=", () => ({ roles: [] })],
    plan: type("string").pipe((plan) => plans.includes(plan) ? plan : "free")
  }),
  object: (fields) => type.raw({ ...fields, "+": "delete" }),
  list: (element) => [element, "[]"]
})

const convert = (to: Schema.Top, decode: (given: unknown) => unknown): Schema.Top =>
  Schema.Json.pipe(Schema.decodeTo(to, {
    decode: SchemaGetter.transform(decode),
    encode: SchemaGetter.transform(decode as (given: unknown) => Schema.Json)
  }))

export const withEffect: Build<Schema.Top> = toBuild<Schema.Top>({
  leaves: (plans) => ({
    text: Schema.String,
    nullable: Schema.NullOr(Schema.Finite),
    lowered: convert(Schema.String, (given) => (given as string).toLowerCase()),
    coerced: convert(Schema.Finite, Number),
    defaulted: Schema.Finite.pipe(Schema.withDecodingDefaultKey(Effect.succeed(7))),
    access: Schema.Struct({ roles: Schema.Array(Schema.String) })
      .pipe(Schema.withDecodingDefaultKey(Effect.succeed({ roles: [] }))),
    plan: Schema.Literals(plans).pipe(Schema.catchDecoding(() => Effect.succeed(Option.some("free"))))
  }),
  object: (fields) => Schema.Struct(fields),
  list: (element) => Schema.Array(element)
})

export const standardSchemas: Readonly<Record<string, Build>> = {
  Zod: withZod,
  "asynchronous Zod": (fields, isNew) => withZod(fields, isNew).refine(async () => true),
  Valibot: withValibot,
  ArkType: withArkType,
  "Effect as a Standard Schema": (fields, isNew) =>
    Schema.toStandardSchemaV1(withEffect(fields, isNew) as Schema.Codec<unknown>)
}

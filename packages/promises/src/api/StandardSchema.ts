/** The part of the Standard Schema interface (standardschema.dev) that distkv uses. */

/** The result of checking a value. */
export type Validation<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
    readonly issues: ReadonlyArray<{
      readonly message: string
      readonly path?: ReadonlyArray<PropertyKey | { readonly key: PropertyKey }> | undefined
    }>
  }

/** A schema of Zod, Valibot, ArkType or another library. For Effect, use `Schema.toStandardSchemaV1(schema)`. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly version: 1
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

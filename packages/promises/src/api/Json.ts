/** What JSON makes of a type, for values without a schema. */

type Json = string | number | boolean | null | undefined | ReadonlyArray<Json> | { readonly [name: string]: Json }

/** The format `bytes` stores an array as it is. */
type Kept = Json | Uint8Array | ((...args: never) => unknown)

/** A value of this type after it was stored as JSON: a `Date` is a string. */
export type AsJson<Type> = Type extends Kept ? Type
  : Type extends { readonly toJSON: () => infer Written } ? Written
  : Type extends object ? { [Name in keyof Type]: AsJson<Type[Name]> }
  : Type

/** A value of this type in which any part may be as it was read, such as a string for a `Date`. */
export type OrJson<Type> = Type extends Kept ? Type
  : Type extends { readonly toJSON: () => infer Written } ? Type | Written
  : Type extends object ? { [Name in keyof Type]: OrJson<Type[Name]> }
  : Type

/** What JSON makes of a type, for values without a schema. */

/** The formats `text` and `bytes` store these as they are. */
type Kept = string | number | boolean | Uint8Array | ((...args: never) => unknown)

/** A value of this type after it was stored as JSON: a `Date` is a string. */
export type AsJson<Type> = Type extends Kept ? Type
  : Type extends { readonly toJSON: () => infer Json } ? Json
  : Type extends object ? { [Name in keyof Type]: AsJson<Type[Name]> }
  : Type

/** A value of this type in which any part may be as it was read, such as a string for a `Date`. */
export type OrJson<Type> = Type extends Kept ? Type
  : Type extends { readonly toJSON: () => infer Json } ? Type | Json
  : Type extends object ? { [Name in keyof Type]: OrJson<Type[Name]> }
  : Type

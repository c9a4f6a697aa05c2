/** Indexes, as the callers of a collection see them. See `docs/guides/indexes.md`. */
import type { Effect, Option } from "effect"
import type { AtRevision, IfPast, ReadInfo, ReadOptions } from "../../DistKv.ts"
import type { ReadError } from "../../DistKvError.ts"
import type { DurationInput } from "../../domain/Milliseconds.ts"
import type { CollectionEntriesOptions, CollectionEntry, CollectionPage } from "../CollectionCalls.ts"
import type { DecodeFailed } from "../DecodeFailed.ts"

type Scalar = string | number | boolean

/** JSON stores such a value as a string, like a `Date`. The type of Effect's `DateTime.Utc` lacks its `toJSON`. */
type Dated = { readonly toJSON: () => string } | { readonly _tag: "Utc"; readonly epochMilliseconds: number }

/** An Effect Schema stores these as strings of its own form. */
type Spelled = bigint | { readonly _tag: "Zoned"; readonly epochMilliseconds: number }

/** A value without a type may have any field. A type is followed five levels deep, and below that any path is valid. */
type FieldPath<Stored, Above extends ReadonlyArray<unknown> = []> = unknown extends Stored ? string
  : Stored extends Scalar | Dated | Spelled | ReadonlyArray<unknown> | null | undefined ? never
  : Above["length"] extends 5 ? string
  : {
    readonly [Name in keyof Stored & string]:
      | ([LookupValue<Stored[Name]>] extends [never] ? never : Name)
      | `${Name}.${FieldPath<Stored[Name], [...Above, Name]>}`
  }[keyof Stored & string]

type LookupValue<Field> = unknown extends Field ? Scalar | Date
  : Field extends Dated ? Field | Date | string
  : Field extends Spelled ? string
  : Field extends Scalar ? Field | (string extends Field ? Date : never)
  : never

type FieldAt<Stored, Path> = unknown extends Stored ? unknown
  : Stored extends object ? Path extends keyof Stored ? Stored[Path]
    : Path extends `${infer Name extends keyof Stored & string}.${infer Rest}` ? FieldAt<Stored[Name], Rest>
    : never
  : never

type LookupValues<Stored, Paths> = { readonly [Place in keyof Paths]: LookupValue<FieldAt<Stored, Paths[Place]>> }

/** The indexes of a collection, by names that are local to the code. `Stored` is the type of what is stored. */
export interface IndexDefinitions<Stored = unknown> {
  readonly [name: string]: {
    /** One to four fields, by their paths in the stored JSON, such as `"owner.id"`. */
    readonly on: ReadonlyArray<FieldPath<Stored>>
    /** Refuse a write that gives a second record the same values. Default: false. */
    readonly unique?: boolean | undefined
  }
}

/** For each index of a collection: the types of its values, and whether it is unique. */
export type IndexTypes<Stored, Definitions> = [Definitions] extends [never] ? unknown : {
  readonly [Name in keyof Definitions]: {
    readonly values: Definitions[Name] extends { readonly on: infer Paths } ? LookupValues<Stored, Paths> : never
    readonly unique: Definitions[Name] extends { readonly unique: true } ? true : false
  }
}

type ValuesOf<Type> = Type extends { readonly values: infer Values } ? Values : never

/** Selects records: `prefix` has the values of the first fields, and `from` (inclusive) and `to` bound the next one. */
export type IndexRange<Values, Before extends ReadonlyArray<unknown> = readonly []> = Values extends
  readonly [infer Next, ...infer Rest] ?
    | (Before extends readonly [] ? { readonly prefix?: Before | undefined } : { readonly prefix: Before })
      & { readonly from?: Next | undefined; readonly to?: Next | undefined }
    | IndexRange<Rest, readonly [...Before, Next]>
  : Values extends readonly [] ? { readonly prefix: Before; readonly from?: undefined; readonly to?: undefined }
  : Values extends ReadonlyArray<infer Any>
    ? { readonly prefix?: Values | undefined; readonly from?: Any | undefined; readonly to?: Any | undefined }
  : never

/** The options of an index's `list`, apart from its range. */
export interface IndexListOptions extends Pick<CollectionEntriesOptions, "reverse" | "onInvalid"> {
  /** The `next` of the previous page. */
  readonly after?: string | undefined
  /** The maximum number of records. Default and maximum: 1,000. A page of large records ends earlier. */
  readonly limit?: number | undefined
}

/** An index of a collection. Lookups wait within their timeout until it is ready. */
export interface CollectionIndex<A, Values> {
  /** One page of records, in the order of their values and then of their keys. `count` counts the whole range. */
  readonly list: <At extends number | undefined = undefined>(
    options?: IndexRange<Values> & IndexListOptions & ReadOptions & AtRevision<At> & {
      readonly count?: boolean | undefined
    }
  ) => Effect.Effect<CollectionPage<A>, ReadError | DecodeFailed | IfPast<At>>
  /** Declares the index, and waits until it has the older records. Default: no timeout. */
  readonly ready: (options?: { readonly timeout?: DurationInput | undefined }) => Effect.Effect<void, ReadError>
}

/** A unique index of a collection. */
export interface UniqueIndex<A, Values> extends CollectionIndex<A, Values> {
  /** The record with these values. It fails if records from before the index share them. */
  readonly get: <At extends number | undefined = undefined>(
    values: Values,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<Option.Option<CollectionEntry<A> & ReadInfo>, ReadError | DecodeFailed | IfPast<At>>
}

/** The indexes of a collection, by their names. */
export type CollectionIndexes<A, Types> = {
  readonly [Name in keyof Types]: Types[Name] extends { readonly unique: true } ? UniqueIndex<A, ValuesOf<Types[Name]>>
    : CollectionIndex<A, ValuesOf<Types[Name]>>
}

/** The same within a transaction. Look up before you write to the collection. */
export type TransactionIndexes<A, Types> = {
  readonly [Name in keyof Types]:
    & {
      readonly list: (
        options?: IndexRange<ValuesOf<Types[Name]>> & IndexListOptions
      ) => Effect.Effect<CollectionPage<A>, ReadError | DecodeFailed>
    }
    & (Types[Name] extends { readonly unique: true } ? {
        readonly get: (
          values: ValuesOf<Types[Name]>
        ) => Effect.Effect<Option.Option<CollectionEntry<A>>, ReadError | DecodeFailed>
      }
      : unknown)
}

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

/** Marks the lookup's value for such a field. No value has this type. */
type Unordered = { readonly "is stored as text, which has another order": never }

type Bound<Value> = (Unordered extends Value ? never : Exclude<Value, null>) | undefined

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
  : Field extends Spelled ? string | Unordered
  : Field extends Scalar ? Field | (string extends Field ? Date : never)
  : never

type FieldAt<Stored, Path> = unknown extends Stored ? unknown
  : Stored extends object ? Path extends keyof Stored ? Stored[Path]
    : Path extends `${infer Name extends keyof Stored & string}.${infer Rest}` ? FieldAt<Stored[Name], Rest>
    : never
  : never

/** True, or in a union with it, if the type lets the field or an object on its path be `Empty`. */
type MayBe<Empty, Type, Path> = unknown extends Type ? false
  : Type extends Empty ? true
  : Path extends keyof Type ?
    unknown extends Type[Path] ? false : [Extract<Type[Path], Empty>] extends [never] ? false : true
  : Path extends `${infer Name extends keyof Type & string}.${infer Rest}` ? MayBe<Empty, Type[Name], Rest>
  : false

type WithDefault<Stored, Path> = {
  readonly path: Path
  /** The value of a record that lacks the field. State the schema's default here. */
  readonly default: Extract<LookupValue<FieldAt<Stored, Path>>, Scalar>
}

type Field<Stored, Path = FieldPath<Stored>> = Path extends unknown ? Path | WithDefault<Stored, Path> : never

/** A field that has a value in every record. */
type FullField<Stored, Read, Path = FieldPath<Stored>> = Path extends unknown
  ? true extends MayBe<null, Stored, Path> | MayBe<null, Read, Path> ? never
  : (true extends MayBe<undefined | Option.None<unknown>, Read, Path> ? never : Path) | WithDefault<Stored, Path>
  : never

type LookupValues<Stored, Fields, Null> = {
  readonly [Place in keyof Fields]:
    | LookupValue<FieldAt<Stored, Fields[Place] extends { readonly path: infer Path } ? Path : Fields[Place]>>
    | (Place extends "0" ? never : Null)
}

/**
 * The indexes of a collection, by names that are local to the code. `Stored` is the type of what is stored, and `Read`
 * that of what is read.
 */
export interface IndexDefinitions<Stored = unknown, Read = Stored> {
  readonly [name: string]:
    & {
      /**
       * One to four fields, by their paths in the stored JSON, such as `"owner.id"`, or with the value of a record that
       * lacks one: `{ path: "plan", default: "free" }`.
       */
      readonly on: ReadonlyArray<Field<Stored>>
      /** Refuse a write that gives a second record the same values. Default: false. */
      readonly unique?: boolean | undefined
      /**
       * Whether a record whose later field is null or missing is left out, or listed before the others. Without this
       * option, such a record is refused.
       */
      readonly nulls?: "omit" | "first" | undefined
    }
    & (
      | { readonly nulls: "omit" | "first" }
      | { readonly on: readonly [unknown, ...ReadonlyArray<FullField<Stored, Read>>] }
      | { readonly on: ReadonlyArray<FullField<Stored, Read>> }
    )
}

/** For each index of a collection: the types of its values, and whether it is unique. */
export type IndexTypes<Stored, Definitions> = [Definitions] extends [never] ? unknown : {
  readonly [Name in keyof Definitions]: {
    readonly values: Definitions[Name] extends { readonly on: infer Fields }
      ? LookupValues<Stored, Fields, Definitions[Name] extends { readonly nulls: "first" } ? null : never>
      : never
    readonly unique: Definitions[Name] extends { readonly unique: true } ? true : false
  }
}

type ValuesOf<Type> = Type extends { readonly values: infer Values } ? Values : never

/** Selects records: `prefix` has the values of the first fields, and `from` (inclusive) and `to` bound the next one. */
export type IndexRange<Values, Before extends ReadonlyArray<unknown> = readonly []> = Values extends
  readonly [infer Next, ...infer Rest] ?
    | (Before extends readonly [] ? { readonly prefix?: Before | undefined } : { readonly prefix: Before })
      & { readonly from?: Bound<Next>; readonly to?: Bound<Next> }
      & (Unordered extends Values[number] ? { readonly ordered: false } : unknown)
    | IndexRange<Rest, readonly [...Before, Next]>
  : Values extends readonly [] ? { readonly prefix: Before; readonly from?: undefined; readonly to?: undefined }
  : Values extends ReadonlyArray<infer Any>
    ? { readonly prefix?: Values | undefined; readonly from?: Any | undefined; readonly to?: Any | undefined }
  : never

/** The options of an index's `list`, apart from its range. */
export interface IndexListOptions extends Pick<CollectionEntriesOptions, "reverse" | "onInvalid"> {
  /** The `next` of the previous page. */
  readonly after?: string | undefined
  /** The most records of a page, up to 1,000. Without it and `after`, the list has all records, or fails. */
  readonly limit?: number | undefined
  /** Pass false to list by a field that is stored as text and has another order, such as a bigint. Default: true. */
  readonly ordered?: boolean | undefined
}

/** An index of a collection. Lookups wait within their timeout until it is ready. */
export interface CollectionIndex<A, Values> {
  /** The records or a page of them, in the order of their values and then of their keys. `count` counts all. */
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

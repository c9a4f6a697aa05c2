/** The indexes of a collection. The store maintains them, whoever writes. */
import type { CollectionEntriesOptions, CollectionEntry, CollectionPage } from "./Collection.ts"
import type * as Keys from "./Keys.ts"

type Scalar = string | number | boolean

/** JSON stores such a value as a string, as it does a `Date`. */
type Dated = { readonly toJSON: () => string }

/** A value without a type may have any field. A type is followed five levels deep, and below that any path is valid. */
type FieldPath<Stored, Above extends ReadonlyArray<unknown> = []> = unknown extends Stored ? string
  : Stored extends Scalar | Dated | ReadonlyArray<unknown> | null | undefined ? never
  : Above["length"] extends 5 ? string
  : {
    readonly [Name in keyof Stored & string]:
      | ([LookupValue<Stored[Name]>] extends [never] ? never : Name)
      | `${Name}.${FieldPath<Stored[Name], [...Above, Name]>}`
  }[keyof Stored & string]

type LookupValue<Field> = unknown extends Field ? Scalar | Date
  : Field extends Dated ? Field | Date | string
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
  : (true extends MayBe<undefined, Read, Path> ? never : Path) | WithDefault<Stored, Path>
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
      & { readonly from?: Exclude<Next, null> | undefined; readonly to?: Exclude<Next, null> | undefined }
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
  /** One page of records, in the order of their values and then of their keys. `count` counts the whole range. */
  readonly list: (
    options?: IndexRange<Values> & IndexListOptions & Keys.ReadOptions & Pick<Keys.ListOptions, "count">
  ) => Promise<CollectionPage<A>>
  /** Declares the index, and waits until it has the older records. Default: no timeout. */
  readonly ready: (options?: Keys.CallOptions) => Promise<void>
}

/** A unique index of a collection. */
export interface UniqueIndex<A, Values> extends CollectionIndex<A, Values> {
  /** The record with these values, or null. It fails if records from before the index share them. */
  readonly get: (values: Values, options?: Keys.ReadOptions) => Promise<CollectionEntry<A> & Keys.ReadInfo | null>
}

/** The indexes of a collection, by their names. */
export type CollectionIndexes<A, Types> = {
  readonly [Name in keyof Types]: Types[Name] extends { readonly unique: true } ? UniqueIndex<A, ValuesOf<Types[Name]>>
    : CollectionIndex<A, ValuesOf<Types[Name]>>
}

/** The same within a transaction. Look up before you write to the collection. */
export type TransactionIndexes<A, Types> = {
  readonly [Name in keyof Types]:
    & { readonly list: (options?: IndexRange<ValuesOf<Types[Name]>> & IndexListOptions) => Promise<CollectionPage<A>> }
    & (Types[Name] extends { readonly unique: true }
      ? { readonly get: (values: ValuesOf<Types[Name]>) => Promise<CollectionEntry<A> | null> }
      : unknown)
}

/** The collections of both APIs and all libraries, in one form. */
import { Collection, DistKv, DistKvLayer, Transaction } from "@distkv/core"
import { Effect, Layer, Logger, ManagedRuntime, Option, type Schema } from "effect"
import { onTestFinished } from "vitest"
import type { IndexDefinitions, StandardSchema } from "../../src/index.ts"
import { openForTest } from "../Stores.ts"
import { type Build, standardSchemas, withEffect } from "./Libraries.ts"
import type { Field, Json } from "./Shapes.ts"

export interface Page {
  readonly entries: ReadonlyArray<{ readonly key: string; readonly value: Json }>
}

export interface Records {
  readonly set: (key: string, value: Json) => Promise<unknown>
  readonly get: (key: string) => Promise<Json | null>
  readonly update: (key: string, f: (value: Json) => Json, inTransaction: boolean) => Promise<unknown>
  /** A lookup in the index `one`. */
  readonly lookUp: (range: object, inTransaction: boolean) => Promise<Page>
}

export interface Options {
  readonly indexes?: { readonly one: IndexDefinitions[string] }
  readonly keepUnknownFields?: boolean
}

export interface Store {
  readonly open: (prefix: string, fields: ReadonlyArray<Field>, isNew: boolean, options?: Options) => Promise<Records>
  readonly getText: (key: string) => Promise<string | undefined>
  readonly setText: (key: string, text: string) => Promise<unknown>
  /** An Effect Schema is given what it reads, and not its input. */
  readonly encodes: boolean
}

type Indexed = Required<Pick<Options, "indexes">>

const openWithPromises = (build: Build) => async (): Promise<Store> => {
  const kv = await openForTest()
  return {
    encodes: false,
    getText: async (key) => (await kv.get(key))?.text(),
    setText: (key, text) => kv.set(key, text),
    open: async (prefix, fields, isNew, options) => {
      const records = kv.collection(prefix, build(fields, isNew) as StandardSchema<unknown, Json>, options as Indexed)
      const changeWithin = (key: string, f: (value: Json) => Json) =>
        kv.transaction(async (tx) => tx.collection(records).set(key, f((await tx.collection(records).get(key))!)))
      return {
        ...records,
        update: (key, f, isWithin) => isWithin ? changeWithin(key, f) : records.update(key, f),
        lookUp: (range, isWithin) =>
          isWithin
            ? kv.transaction((tx) => tx.collection(records).index.one.list(range))
            : records.index.one.list(range)
      }
    }
  }
}

const openWithEffect = async (): Promise<Store> => {
  const runtime = ManagedRuntime.make(Layer.provide(DistKvLayer.memory, Logger.layer([])))
  onTestFinished(() => runtime.dispose())
  const { runPromise } = runtime
  const kv = await runPromise(DistKv.use(Effect.succeed))
  return {
    encodes: true,
    getText: async (key) => {
      const { entries: [entry] } = await runPromise(kv.getMany([key]))
      return entry == null ? undefined : new TextDecoder().decode(entry.value)
    },
    setText: (key, text) => runPromise(kv.set(key, text)),
    open: async (prefix, fields, isNew, options) => {
      const schema = withEffect(fields, isNew) as Schema.Codec<Json, unknown>
      const records = await runPromise(Collection.make(prefix, schema, options as Indexed))
      const changeWithin = (key: string, f: (value: Json) => Json) =>
        Transaction.run((tx) =>
          Effect.flatMap(
            tx.collection(records).get(key),
            (one) => tx.collection(records).set(key, f(Option.getOrThrow(one)))
          )
        )
      return {
        set: (key, value) => runPromise(records.set(key, value)),
        get: (key) => runPromise(Effect.map(records.get(key), Option.getOrNull)),
        update: (key, f, isWithin) => isWithin ? runPromise(changeWithin(key, f)) : runPromise(records.update(key, f)),
        lookUp: (range, isWithin) =>
          isWithin
            ? runPromise(Transaction.run((tx) => tx.collection(records).index.one.list(range)))
            : runPromise(records.index.one.list(range))
      }
    }
  }
}

export const stores: ReadonlyArray<readonly [name: string, open: () => Promise<Store>]> = [
  ...Object.entries(standardSchemas).map(([name, build]) => [name, openWithPromises(build)] as const),
  ["an Effect Schema", openWithEffect]
]

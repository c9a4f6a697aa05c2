/** The value by which a process tells the others which reactivity keys it has invalidated. */
import { Hash, Option, Record, Schema } from "effect"
import type { Reactivity } from "effect/reactivity"

export type Keys = Parameters<Reactivity.Reactivity["invalidate"]>[0]

/** Every query is also registered under this key. Invalidating it makes up for notices that were missed. */
export const everything = "@distkv/effect/everything"

const isList = <A>(keys: ReadonlyArray<A> | Record.ReadonlyRecord<string, unknown>): keys is ReadonlyArray<A> =>
  Array.isArray(keys)

export const orEverything = (keys: Keys): Keys => isList(keys) ? [...keys, everything] : { ...keys, [everything]: [] }

/** Effect compares primitive keys by their text and all others by their hash, so that is what is sent. */
const Ids = Schema.Array(Schema.Union([Schema.String, Schema.Finite]))
const primitives: ReadonlySet<string> = new Set(["string", "number", "bigint", "boolean"])

const encodeIds = (ids: ReadonlyArray<unknown>): typeof Ids.Type =>
  ids.map((id) => primitives.has(typeof id) ? String(id) : Hash.hash(id))

const decodeIds = (ids: typeof Ids.Type): ReadonlyArray<unknown> =>
  ids.map((id) => typeof id === "string" ? id : { [Hash.symbol]: () => id })

/** The JSON for one invalidation. */
export const encodeKeys = (keys: Keys): string =>
  JSON.stringify(isList(keys) ? encodeIds(keys) : Record.map(keys, encodeIds))

export const encodeNotice = (sender: string, encodedKeys: Iterable<string>): string =>
  `{"sender":${JSON.stringify(sender)},"keys":[${[...encodedKeys].join(",")}]}`

const decodeNotice = Schema.decodeOption(Schema.fromJsonString(Schema.Struct({
  sender: Schema.String,
  keys: Schema.Array(Schema.Union([Ids, Schema.Record(Schema.String, Ids)]))
})))

const decoder = new TextDecoder()

/** What a receiver must invalidate: nothing for its own notice, and everything for one that it cannot read. */
export const keysIn = (notice: Uint8Array, receiver: string): ReadonlyArray<Keys> =>
  Option.match(decodeNotice(decoder.decode(notice)), {
    onNone: () => [[everything]],
    onSome: ({ keys, sender }) =>
      sender === receiver ? [] : keys.map((one) => isList(one) ? decodeIds(one) : Record.map(one, decodeIds))
  })

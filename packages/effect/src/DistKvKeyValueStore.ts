/**
 * Effect's `KeyValueStore`. Keys and text are stored as they are, so that `distkv get` shows them. Bytes are stored
 * after the byte 0xFF, which no UTF-8 text contains.
 */
import { DistKv, type ServiceError } from "@distkv/core"
import { withCallsOutside } from "@distkv/core/internal"
import { Effect, Layer, Stream } from "effect"
import { KeyValueStore } from "effect/persistence"
import { isUtf8 } from "node:buffer"
import { deletePrefix } from "./internal/DeletePrefix.ts"
import type { PrefixOption } from "./internal/Keys.ts"

type Value = string | Uint8Array

const bytesMark = 0xff
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

const encode = (value: Value): Value => {
  if (typeof value === "string") return value
  const marked = new Uint8Array(value.length + 1)
  marked[0] = bytesMark
  marked.set(value, 1)
  return marked
}

const asBytes = (stored: Uint8Array): Uint8Array => new Uint8Array(stored.subarray(stored[0] === bytesMark ? 1 : 0))

const asText = (stored: Uint8Array): string =>
  isUtf8(stored) ? decoder.decode(stored) : Buffer.from(asBytes(stored)).toString("base64")

const failsAs = (method: string, key?: string) =>
  Effect.mapError((cause: ServiceError) =>
    new KeyValueStore.KeyValueStoreError({ method, message: cause.message, cause, ...(key !== undefined && { key }) })
  )

const makeStore = (kv: DistKv["Service"], prefix: string): KeyValueStore.KeyValueStore => {
  const get = <A>(method: string, decode: (stored: Uint8Array) => A) => (key: string) =>
    kv.get(prefix + key).pipe(
      Effect.map(({ value }) => decode(value)),
      Effect.catchTag("KeyNotFound", () => Effect.undefined),
      failsAs(method, key)
    )
  const modify =
    <A extends Value>(method: string, decode: (stored: Uint8Array) => A) => (key: string, f: (value: A) => A) =>
      kv.modify<A | undefined>(prefix + key, (entry) => {
        if (entry === null) return [undefined, null]
        const next = f(decode(entry.value))
        return [next, { value: encode(next), keepLease: true }]
      }).pipe(Effect.map(({ result }) => result), failsAs(method, key))
  const firstKey = { prefix, keysOnly: true, limit: 1 }
  return KeyValueStore.make({
    get: get("get", asText),
    getUint8Array: get("getUint8Array", asBytes),
    modify: modify("modify", asText),
    modifyUint8Array: modify("modifyUint8Array", asBytes),
    set: (key, value) => kv.set(prefix + key, encode(value)).pipe(Effect.asVoid, failsAs("set", key)),
    remove: (key) => kv.delete(prefix + key).pipe(Effect.asVoid, failsAs("remove", key)),
    clear: deletePrefix(kv, prefix).pipe(failsAs("clear")),
    clearPrefix: (start) => deletePrefix(kv, prefix + start).pipe(failsAs("clearPrefix", start)),
    has: (key) =>
      kv.list({ ...firstKey, prefix: prefix + key }).pipe(
        Effect.map(({ entries }) => entries[0]?.key === prefix + key),
        failsAs("has", key)
      ),
    isEmpty: kv.list(firstKey).pipe(Effect.map(({ entries }) => entries.length === 0), failsAs("isEmpty")),
    size: kv.list({ ...firstKey, count: true }).pipe(Effect.map(({ count }) => count ?? 0), failsAs("size")),
    keys: kv.entries({ prefix, keysOnly: true }).pipe(
      Stream.map(({ key }) => key.slice(prefix.length)),
      Stream.runCollect,
      failsAs("keys")
    )
  })
}

/**
 * Provides the `KeyValueStore`. Default prefix: `kv/`. Its `modify` is atomic across processes. The function must be
 * pure, because it runs again after a conflict.
 */
export const layer = (options?: PrefixOption): Layer.Layer<KeyValueStore.KeyValueStore, never, DistKv> =>
  Layer.effect(
    KeyValueStore.KeyValueStore,
    Effect.map(DistKv, (kv) => withCallsOutside(makeStore(kv, options?.prefix ?? "kv/")))
  )

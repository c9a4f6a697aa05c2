/** Decodes the request bodies that are lists of entries or watches. Each list is counted before it is decoded. */
import { InvalidRequest, maxWideTxnOperations } from "@distkv/core/internal/contract"
import { Predicate, Result, Schema } from "effect"
import { parseJson } from "./JsonScan.ts"
import type { WatchManyJson } from "./WatchWire.ts"
import { SetManyJson } from "./Wire.ts"

/** The most watches that share one stream. */
export const maxWatchesPerStream = 10_000

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

/** The array that is the only field of the body. `shape` describes the body in an error. */
const parseList = (text: string, name: string, shape: string): Result.Result<ReadonlyArray<unknown>, InvalidRequest> =>
  Result.flatMap(
    parseJson(text),
    (json) =>
      Predicate.hasProperty(json, name) && Array.isArray(json[name]) && Object.keys(json).length === 1
        ? Result.succeed(json[name])
        : invalid(shape)
  )

const entriesShape =
  'the body is {"entries":[{"key":"…","value":"…"}]}, with keys of 1 to 1,024 bytes and values in base64'

const decodeEntries = Schema.decodeUnknownResult(SetManyJson.fields.entries, { onExcessProperty: "error" })

/** Decodes `SetManyJson` into the arguments of `setMany`. */
export const parseSetMany = (
  text: string
): Result.Result<ReadonlyArray<readonly [key: string, value: Uint8Array]>, InvalidRequest> =>
  Result.flatMap(parseList(text, "entries", entriesShape), (list) => {
    if (list.length > maxWideTxnOperations) {
      return invalid(`one call sets at most ${maxWideTxnOperations} keys, not ${list.length}`)
    }
    const entries = decodeEntries(list)
    return Result.isFailure(entries)
      ? invalid(entriesShape)
      : Result.succeed(entries.success.map(({ key, value }) => [key, value] as const))
  })

type WatchJson = (typeof WatchManyJson.Type)["watches"][number]

const watchesShape = 'the body is {"watches":[{"id":"…","prefix":"…"}]}, with the parameters of GET /v1/watch for each'

const isRevision = (json: unknown): boolean =>
  typeof json === "string"
    ? /^(0|[1-9][0-9]{0,15})$/.test(json) && Number.isSafeInteger(Number(json))
    : typeof json === "number" && Number.isSafeInteger(json) && json >= 0

const watchFields: ReadonlyMap<string, (json: unknown) => boolean> = new Map(Object.entries(
  {
    id: Predicate.isString,
    key: Predicate.isString,
    prefix: Predicate.isString,
    from: Predicate.isString,
    to: Predicate.isString,
    all: (json) => json === true,
    sinceRevision: isRevision,
    initial: Predicate.isBoolean,
    previous: Predicate.isBoolean,
    progress: Predicate.isString
  } satisfies Record<keyof WatchJson, (json: unknown) => boolean>
))

const decodeWatch = (json: unknown): WatchJson | null => {
  if (!Predicate.isObject(json) || !("id" in json)) return null
  for (const name in json) if (watchFields.get(name)?.(json[name]) !== true) return null
  const since = json["sinceRevision"]
  return (typeof since === "string" ? { ...json, sinceRevision: Number(since) } : json) as WatchJson
}

/** Decodes `WatchManyJson` without the Schema, which takes several times as long. */
export const parseWatchMany = (text: string): Result.Result<ReadonlyArray<WatchJson>, InvalidRequest> =>
  Result.flatMap(parseList(text, "watches", watchesShape), (list) => {
    if (list.length === 0 || list.length > maxWatchesPerStream) {
      return invalid(`a stream has 1 to ${maxWatchesPerStream} watches`)
    }
    const watches: Array<WatchJson> = []
    for (const json of list) {
      const watch = decodeWatch(json)
      if (watch === null) return invalid(`watches[${watches.length}] is invalid: ${watchesShape}`)
      watches.push(watch)
    }
    return Result.succeed(watches)
  })

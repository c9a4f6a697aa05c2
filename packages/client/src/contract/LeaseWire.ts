/** The JSON shapes of leases. Ids are decimal strings, and times are numbers of milliseconds. Inputs accept both. */
import { InvalidRequest, LeaseId, maxLeasesAtOnce, SettingText, Ttl } from "@distkv/core/internal/contract"
import { Duration, Predicate, Result, Schema, SchemaTransformation } from "effect"
import { parseJson } from "./JsonScan.ts"
import { LeaseText, RevisionText } from "./Wire.ts"

export const LeaseInput = Schema.Union([LeaseText, LeaseId])

/** Parsing takes time for each character. */
const maxTtlText = 100

/** A time to live like `30s`, or a number of milliseconds. */
const TtlText = Schema.String.check(
  Schema.makeFilter((text: string) =>
    (text.length <= maxTtlText && SettingText.duration.parse(text) !== undefined) ||
    "ttl must be a duration like 500ms, 30s or 1h"
  )
).pipe(
  Schema.decodeTo(
    Ttl,
    SchemaTransformation.transform<number, string>({
      decode: (text) => Math.ceil(Duration.toMillis(SettingText.duration.parse(text) ?? Duration.zero)),
      encode: (ms) => `${ms}ms`
    })
  )
)

export const TtlInput = Schema.Union([TtlText, Ttl])

export const GrantJson = Schema.Struct({
  ttl: TtlInput,
  id: Schema.optionalKey(LeaseInput)
})

/** `ttl` is the time to live in force. */
export const LeaseJson = Schema.Struct({ id: LeaseText, ttl: Schema.Int })

export const LeaseStateJson = Schema.Struct({
  ...LeaseJson.fields,
  remainingMs: Schema.Int,
  keys: Schema.Array(Schema.String)
})

/** Only a page has `more`. */
export const LeasesJson = Schema.Struct({ leases: Schema.Array(LeaseJson), more: Schema.optionalKey(Schema.Boolean) })

export const RenewedJson = Schema.Struct({ ttl: Schema.Int })

export const KeepAliveJson = Schema.Struct({ ids: Schema.Array(LeaseInput).check(Schema.isMaxLength(maxLeasesAtOnce)) })

/** Decodes `LeaseInput` without the schema. Returns null if the input is not a lease. */
export const leaseIdOf = (input: unknown): LeaseId | null => {
  const id = typeof input === "string" && /^[1-9][0-9]*$/.test(input) ? Number(input) : input
  return typeof id === "number" && Number.isSafeInteger(id) && id > 0 ? id as LeaseId : null
}

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

/** Decodes `KeepAliveJson` without the schema, which would cost more than keeping the leases alive. */
export const parseKeepAlive = (text: string): Result.Result<ReadonlyArray<LeaseId>, InvalidRequest> => {
  const parsed = parseJson(text)
  if (Result.isFailure(parsed)) return Result.fail(parsed.failure)
  const json = parsed.success
  if (!Predicate.hasProperty(json, "ids") || !Array.isArray(json.ids) || Object.keys(json).length > 1) {
    return invalid('the body must be JSON like {"ids":["7","8"]}, without other fields')
  }
  if (json.ids.length > maxLeasesAtOnce) return invalid(`one call keeps at most ${maxLeasesAtOnce} leases alive`)
  const ids = json.ids.map(leaseIdOf)
  return ids.every(Predicate.isNotNull)
    ? Result.succeed(ids)
    : invalid(`ids[${ids.indexOf(null)}] must be a whole number from 1 to 2^53 - 1`)
}

/** `ttl` is null for a lease that has ended. */
export const RenewedLeasesJson = Schema.Struct({
  leases: Schema.Array(Schema.Struct({ id: LeaseText, ttl: Schema.NullOr(Schema.Int) }))
})

export const RevokedJson = Schema.Struct({ revision: RevisionText, deleted: Schema.Int })

/** The JSON shapes of locks and elections. Leases and tokens are decimal strings, and values are base64. */
import { type ElectedLeader, maxHostLength, SettingText } from "@distkv/core/internal/contract"
import { Duration, Schema, SchemaTransformation } from "effect"
import { toBase64 } from "./Base64.ts"
import { LeaseInput } from "./LeaseWire.ts"
import { maxTimeoutMs } from "./Timeout.ts"
import { LeaseText, RevisionText } from "./Wire.ts"

const waitText = SettingText.durationBetween(Duration.zero, Duration.millis(maxTimeoutMs))
const WaitMs = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxTimeoutMs }))

const WaitText = Schema.String.check(
  Schema.makeFilter((text: string) => waitText.parse(text) !== undefined || `wait must be ${waitText.expected}`)
).pipe(
  Schema.decodeTo(
    WaitMs,
    SchemaTransformation.transform<number, string>({
      decode: (text) => Math.ceil(Duration.toMillis(waitText.parse(text) ?? Duration.zero)),
      encode: (ms) => `${ms}ms`
    })
  )
)

const waiting = { lease: LeaseInput, wait: Schema.optionalKey(Schema.Union([WaitText, WaitMs])) }

const identity = {
  host: Schema.optional(Schema.String.check(Schema.isMaxLength(maxHostLength))),
  pid: Schema.optional(Schema.Int)
}

export const AcquireJson = Schema.Struct({
  ...waiting,
  holder: Schema.optionalKey(Schema.Struct(identity)),
  permits: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)))
})

export const CampaignJson = Schema.Struct({ ...waiting, value: Schema.Uint8ArrayFromBase64 })

const contender = { key: Schema.String, lease: LeaseText, token: RevisionText }

export const ContenderJson = Schema.Struct(contender)

const DescribedJson = Schema.Struct({
  ...contender,
  holder: Schema.NullOr(Schema.Struct({ ...identity, requestedAt: Schema.String }))
})

export const LockQueueJson = Schema.Struct({
  revision: RevisionText,
  holders: Schema.Array(DescribedJson),
  waiters: Schema.Array(DescribedJson)
})

export const ElectionJson = Schema.Struct({
  leader: Schema.NullOr(Schema.Struct({ ...contender, value: Schema.Uint8ArrayFromBase64 }))
})

/** The text of `ElectionJson`. */
export const electionText = (leader: ElectedLeader | null): string => {
  if (leader === null) return '{"leader":null}'
  const { key, lease, token, value } = leader
  return `{"leader":{"key":${JSON.stringify(key)},"lease":"${lease}","token":"${token}","value":"${toBase64(value)}"}}`
}

export const LeftQueueJson = Schema.Struct({ revision: RevisionText, deleted: Schema.Boolean })

/**
 * Values that expire by Effect's `Clock`, stored as the JSON `[expires, value]` with null for "never". Readers compare
 * the time, so expiry is exact and tests can move the clock. The entry's ttl only frees the space.
 */
import { type Entry, maxTtlMs } from "@distkv/core"
import { Result, Schema } from "effect"

export interface Expiring<A> {
  /** In milliseconds since 1970; may be `Infinity`. */
  readonly expires: number
  readonly value: A
}

export interface ExpiringCodec<A> {
  /** Returns undefined if the entry is absent or has expired. */
  readonly decode: (entry: Entry | null, now: number) => Result.Result<Expiring<A> | undefined, Schema.SchemaError>
  readonly encode: (
    expiring: Expiring<A>,
    now: number
  ) => Result.Result<
    { readonly value: string; readonly ttl: number | undefined; readonly keepLease: false },
    Schema.SchemaError
  >
}

/** The entry stays this much longer than its value, for processes whose clocks are behind. */
const graceMs = 60_000

const decoder = new TextDecoder()

export const expiringCodec = <A>(schema: Schema.Codec<A>): ExpiringCodec<A> => {
  const json = Schema.fromJsonString(Schema.Tuple([Schema.NullOr(Schema.Finite), schema]))
  const decode = Schema.decodeResult(json)
  const encode = Schema.encodeResult(json)
  return {
    decode: (entry, now) =>
      entry === null ? Result.succeed(undefined) : Result.map(
        decode(decoder.decode(entry.value)),
        ([expires, value]) => expires !== null && expires <= now ? undefined : { expires: expires ?? Infinity, value }
      ),
    encode: ({ expires, value }, now) => {
      const ttl = Math.max(0, expires - now) + graceMs
      return Result.map(
        encode([expires === Infinity ? null : expires, value]),
        (value) => ({ value, ttl: ttl <= maxTtlMs ? ttl : undefined, keepLease: false })
      )
    }
  }
}

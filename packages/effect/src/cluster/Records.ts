/** Reads and writes the records of requests. No read is older than what this process has seen before. */
import type { AtRevision, Compacted, DistKv, Entry, ReadError, ReadOptions } from "@distkv/core"
import { Array as Arr, Effect, Predicate, Schema } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import type * as Reply from "effect/cluster/Reply"
import { type Decode, decoder } from "./Failures.ts"
import type { Layout } from "./Layout.ts"
import { RequestState } from "./RequestState.ts"

/** Effect checks the other fields when it decodes the message. */
const message = <A>() =>
  Schema.declare((value): value is A =>
    Predicate.hasProperty(value, "requestId") && Predicate.isString(value.requestId)
  )

export const decodeState = decoder(RequestState)
export const decodeRequest = decoder(message<Envelope.PartialRequestEncoded>())
export const decodeReply = decoder(message<Reply.Encoded>())

/** Reads with a quorum, from this node's copy, or from this node's copy as it was at a revision. */
export type Freshness = "linearizable" | "stale" | number

export interface Found {
  readonly entries: ReadonlyArray<Entry | null>
  readonly revision: number
}

const keysPerCall = 128

export const makeRecords = (kv: DistKv["Service"], keys: Layout) => {
  let seen = 0

  const note = <A extends { readonly revision: number }>(result: A): A => {
    seen = Math.max(seen, result.revision)
    return result
  }

  const optionsFor = (freshness: Freshness): ReadOptions & AtRevision =>
    typeof freshness === "number"
      ? { consistency: "stale", atRevision: freshness }
      : { consistency: freshness, minRevision: seen }

  const inParts = Effect.fnUntraced(function*(wanted: ReadonlyArray<string>, freshness: Freshness, size: number) {
    const parts: Array<Found> = []
    for (const part of Arr.chunksOf(wanted, size)) parts.push(yield* get(part, parts[0]?.revision ?? freshness))
    return { entries: parts.flatMap(({ entries }) => entries), revision: parts[0]?.revision ?? seen }
  })

  /** Any number of keys at one revision, with values of any size. */
  const get = (wanted: ReadonlyArray<string>, freshness: Freshness): Effect.Effect<Found, ReadError | Compacted> =>
    wanted.length === 0
      ? Effect.succeed({ entries: [], revision: seen })
      : wanted.length > keysPerCall
      ? inParts(wanted, freshness, keysPerCall)
      : Effect.suspend(() => kv.getMany(wanted, optionsFor(freshness))).pipe(
        Effect.map(note),
        Effect.catchTag("InvalidRequest", (error) =>
          error.tooLarge === true && wanted.length > 1
            ? inParts(wanted, freshness, Math.ceil(wanted.length / 8))
            : Effect.fail(error))
      )

  const read = Effect.fnUntraced(function*<A>(wanted: ReadonlyArray<string>, freshness: Freshness, decode: Decode<A>) {
    const { entries, revision } = yield* get(wanted, freshness)
    const values: Array<A | null> = []
    for (const entry of entries) values.push(entry && (yield* decode(entry)))
    return { values, revision }
  })

  /** The revision of this process's last commit that changed an entry below `todo/`. */
  const lastChange = { revision: 0 }

  return { kv, keys, get, read, note, lastChange }
}

export type Records = ReturnType<typeof makeRecords>

/**
 * Events whose replaced values are too large to hold at once, such as those of a range delete. gRPC needs the length of
 * a message first, so each missing value is read twice: to measure it, and to send it when the client has room.
 */
import type { Entry, WatchEvent } from "@distkv/core"
import { Effect, Stream } from "effect"
import type { Call } from "../calls/Method.ts"
import { type Failure, statuses } from "../calls/Status.ts"
import { encode, measure } from "../wire/Encode.ts"
import type { Sent } from "../wire/MessageTypes.ts"
import { lacksPrevious, splitFragments, takePrevious, toResponse } from "./Events.ts"

export interface DatedEvent {
  readonly event: WatchEvent
  readonly revision: number
}

interface Measured extends DatedEvent {
  readonly length: number
  /** True if the replaced entry was compacted before it could be measured. etcd then leaves it out too. */
  readonly isBare: boolean
}

type WatchCall = Call<"WatchResponse">

/** Null if there was none, or it is compacted by now. */
const readPrevious = (call: WatchCall, { event, revision }: DatedEvent): Effect.Effect<Entry | null, Failure> =>
  !lacksPrevious(event)
    ? Effect.succeed(takePrevious(event))
    : call.backend.kv.get(event.previous!.key, {
      atRevision: revision - 1,
      consistency: "stale",
      timeout: call.timeout
    })
      .pipe(Effect.catchTag("Compacted", () => Effect.succeed(null)))

const measureEvent = (call: WatchCall, dated: DatedEvent): Effect.Effect<Measured, Failure> =>
  Effect.map(readPrevious(call, dated), (previous) => ({
    ...dated,
    length: measure("WatchResponse", toResponse(dated.event, dated.revision, previous)),
    isBare: previous === null
  }))

/** A compaction in between cuts the stream off. The client then resumes, and learns of it. */
const encodeMeasured = (call: WatchCall, measured: Measured): Effect.Effect<Uint8Array, Failure> =>
  Effect.flatMap(
    measured.isBare ? Effect.succeed(null) : readPrevious(call, measured),
    (previous) =>
      previous === null && !measured.isBare
        ? Effect.fail(statuses.compacted)
        : Effect.succeed(encode("WatchResponse", toResponse(measured.event, measured.revision, previous)))
  )

/** Sends one response, or its fragments. Nothing else may be sent meanwhile. */
export const sendLargeResponse = Effect.fnUntraced(function*(
  call: WatchCall,
  head: Sent<"WatchResponse">,
  events: ReadonlyArray<DatedEvent>,
  mayFragment: boolean
): Effect.fn.Return<void, Failure> {
  const measured = yield* Effect.forEach(events, (dated) => measureEvent(call, dated))
  const fragments = mayFragment ? splitFragments(measured) : [measured]
  for (const some of fragments) {
    const first: Uint8Array = encode("WatchResponse", { ...head, fragment: some !== fragments.at(-1) })
    const rest = Stream.mapEffect(Stream.fromIterable(some), (one) => encodeMeasured(call, one))
    const length = some.reduce((sum, one) => sum + one.length, first.length)
    yield* call.sendPieces(length, Stream.concat(Stream.make(first), rest))
  }
})

/**
 * Clients that watch a prefix, and compare each message with the committed log (I41): events are whole revisions, in
 * order, and none is missing, whatever happens to the nodes.
 */
import type { ServiceError } from "@distkv/core"
import { Effect, Exit, Stream } from "effect"
import type { AppliedHistory } from "../invariants/state/AppliedHistory.ts"
import type { ClientParts } from "./SimClient.ts"
import { WatchCheck } from "./WatchCheck.ts"
import { runWatchStreams } from "./WatchStreamCalls.ts"

/** True if the node cannot give replaced entries, because its store keeps none. */
const lacksPast = ({ _tag }: ServiceError): boolean => _tag === "InvalidRequest"

/** Watches a prefix as long as the node runs, with slow moments, and with streams that end and are resumed. */
export const runWatcher = (parts: ClientParts, applied: AppliedHistory): Effect.Effect<never> => {
  const random = parts.random.fork("watch")
  const { history: { watches }, kv, node, run } = parts
  const place = watches.take(node, run, { prefix: random.pick(["k", "m/", ""]), previous: random.chance(0.5) })
  const pause = Effect.suspend(() =>
    parts.pace() !== null && random.chance(0.1) ? Effect.sleep(random.exponential(200)) : Effect.void
  )
  const watchOnce = Effect.suspend(() => {
    const check = new WatchCheck(parts, applied, place)
    // A watch may begin at a revision that does not exist yet.
    if (place.next === null && random.chance(0.15)) {
      place.next = watches.modelOf(applied).moments.length + random.int(1, 20)
    }
    const { next, prefix, previous } = place
    const begin = next === null ? { initial: random.chance(0.7) } : { sinceRevision: next }
    const progress = random.chance(0.5) ? 50 : undefined
    return kv.watch({ prefix }, { ...begin, previous, progress }).pipe(
      Stream.take(random.int(1, 50)),
      Stream.runForEach((message) => {
        if (parts.host.isDead) return Effect.never
        check.take(message)
        return pause
      }),
      Effect.catch((error: ServiceError) => {
        if (parts.host.isDead) return Effect.never
        if (lacksPast(error)) place.previous = false
        if (error._tag !== "Compacted") return Effect.sleep(50)
        if (place.next !== null && place.next > error.compactRevision) {
          check.violate(`fails, since all is dropped up to ${error.compactRevision}, although ${place.next} is next`)
        }
        watches.happened("watch found its history dropped")
        place.next = null
        return Effect.sleep(10)
      }),
      Effect.exit
    )
  })
  const watching = Effect.forever(
    Effect.flatMap(watchOnce, (exit) => Exit.isFailure(exit) ? Effect.failCause(exit.cause) : pause)
  )
  return parts.random.fork("stream").chance(0.5)
    ? Effect.raceFirst(watching, runWatchStreams(parts, applied))
    : watching
}

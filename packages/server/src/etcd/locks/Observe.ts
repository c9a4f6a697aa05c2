/** The stream of an election's leaders: each new leader, and each value that it proclaims. */
import type { Entry, ReadError, WatchEvent, WatchRange } from "@distkv/core"
import { Effect, Option, Stream } from "effect"
import type { Call } from "../calls/Method.ts"
import { toKeyValue } from "../kv/KeyValues.ts"
import { findLeader, persist, type Store } from "./Queue.ts"

const watchEvents = (kv: Store, range: WatchRange, after: number) =>
  kv.watch(range, { sinceRevision: after + 1 }).pipe(
    Stream.map((message): ReadonlyArray<WatchEvent> => message._tag === "Changes" ? message.events : []),
    Stream.flattenIterable
  )

const isPut = (event: WatchEvent): event is Extract<WatchEvent, { _tag: "Put" }> => event._tag === "Put"

export const observe = (call: Call<"LeaderResponse">, prefix: string): Effect.Effect<never, ReadError> => {
  const { kv } = call.backend
  const drained = Effect.callback<void>((resume) => call.whenDrained(() => resume(Effect.void)))
  let latest: Pick<Entry, "key" | "modRevision"> | null = null

  /** After a compaction the leader is read again, and may not have changed. */
  const tell = (entry: Entry, revision: number): Effect.Effect<void> =>
    Effect.suspend(() => {
      if (latest?.key === entry.key && latest.modRevision === entry.modRevision) return Effect.void
      latest = { key: entry.key, modRevision: entry.modRevision }
      return call.send({ header: call.node.header(revision), kv: toKeyValue(entry) }) ? Effect.void : drained
    })

  /** Waits for a leader and reports it. Its value is not kept. */
  const awaitLeader = Effect.flatMap(findLeader(kv, prefix, call.timeout), ({ leader, revision }) => {
    const report = (entry: Entry, at: number) => Effect.as(tell(entry, at), { key: entry.key, revision: at })
    if (leader !== null) return report(leader, revision)
    return Effect.flatMap(Stream.runHead(Stream.filter(watchEvents(kv, { prefix }, revision), isPut)), (put) => {
      const { entry } = Option.getOrThrow(put)
      return report(entry, entry.modRevision)
    })
  })

  const followLeader = Effect.flatMap(awaitLeader, ({ key, revision }) =>
    watchEvents(kv, { key }, revision).pipe(
      Stream.takeWhile(isPut),
      Stream.runForEach(({ entry }) => tell(entry, entry.modRevision))
    ))

  return Effect.forever(persist(kv, Effect.catchTag(followLeader, "Compacted", () => Effect.void)))
}

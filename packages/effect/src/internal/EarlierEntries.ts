/** The entries below a prefix as they were before their latest changes. */
import type { Changes, DistKv, ReadError } from "@distkv/core"
import { Effect, Stream } from "effect"

const maxRevisions = 1000

/** The latest changes up to `revision` that the history still has, oldest first. */
const readChanges = (
  kv: DistKv["Service"],
  prefix: string,
  revision: number,
  sinceRevision: number
): Effect.Effect<ReadonlyArray<Changes>, ReadError> =>
  Effect.suspend(() => {
    const changes: Array<Changes> = []
    if (sinceRevision > revision) return Effect.succeed(changes)
    return kv.watch({ prefix }, { sinceRevision, previous: true, progress: 100 }).pipe(
      Stream.runForEachWhile((message) =>
        Effect.sync(() => {
          if (message._tag === "Changes" && message.revision <= revision) changes.push(message)
          if (changes.length > maxRevisions) changes.shift()
          return message._tag === "Started" || message.revision < revision
        })
      ),
      Effect.as(changes),
      Effect.catchTag(
        "Compacted",
        ({ compactRevision }) => readChanges(kv, prefix, revision, Math.max(compactRevision, sinceRevision) + 1)
      )
    )
  })

/** The entries before each of their last 1,000 revisions up to `revision`, newest first. */
export const earlierEntries = (
  kv: DistKv["Service"],
  prefix: string,
  revision: number
): Stream.Stream<ReadonlyMap<string, Uint8Array>, ReadError> =>
  Stream.unwrap(Effect.gen(function*() {
    const present = yield* Stream.runCollect(kv.entries({ prefix, atRevision: revision }))
    const entries = new Map<string, Uint8Array>(present.map(({ key, value }) => [key, value]))
    const changes = yield* readChanges(kv, prefix, revision, 1)
    return Stream.fromIterable(changes.toReversed()).pipe(
      // A revision that replaced more than 16 MiB does not report the values.
      Stream.takeWhile(({ events }) => events.every(({ previous }) => previous?.value !== null)),
      Stream.rechunk(1),
      Stream.map(({ events }) => {
        for (const event of events.toReversed()) {
          const key = event._tag === "Put" ? event.entry.key : event.key
          if (event.previous?.value == null) entries.delete(key)
          else entries.set(key, event.previous.value)
        }
        return new Map(entries)
      })
    )
  })).pipe(Stream.catchTag("Compacted", () => Stream.empty))

/** A watch for consumers that need the current state, not every change: after `Compacted`, it starts over. */
import { Effect, Stream } from "effect"
import type { WatchMessage, WatchRange } from "../DistKv.ts"
import type { ReadError } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import { inTurn, type Queued, toContender, toQueue } from "./Contenders.ts"
import { pauseAfter, pauseAsHolder, type Store } from "./Store.ts"

export interface Update {
  readonly revision: Revision
  /** True if `entries` are all entries of the range, and replace those known so far. */
  readonly isReset: boolean
  readonly entries: ReadonlyArray<Entry>
  readonly deleted: ReadonlyArray<string>
}

/** Converts the messages of one watch. The pages of the initial entries become one update. */
const updates = (): (message: WatchMessage) => ReadonlyArray<Update> => {
  const pages: Array<ReadonlyArray<Entry>> = []
  return (message) => {
    const { revision } = message
    if (message._tag === "Present") {
      pages.push(message.entries)
      return []
    }
    if (message._tag === "Started") return [{ revision, isReset: true, entries: pages.splice(0).flat(), deleted: [] }]
    const events = message._tag === "Changes" ? message.events : []
    return [{
      revision,
      isReset: false,
      entries: events.flatMap((event) => event._tag === "Put" ? [event.entry] : []),
      deleted: events.flatMap((event) => event._tag === "Put" ? [] : [event.key])
    }]
  }
}

/** Until its first update, it fails like any read. Later it outlasts outages. `progress` asks for empty updates. */
export const follow = (kv: Store, range: WatchRange, progress?: number): Stream.Stream<Update, ReadError> =>
  Stream.suspend(() => {
    let hasStarted = false
    return Stream.suspend(() => Stream.map(kv.watch(range, { initial: true, progress }), updates())).pipe(
      Stream.flattenIterable,
      Stream.map((update) => {
        hasStarted = true
        return update
      }),
      Stream.catch((error) =>
        Stream.fromEffectDrain(
          error._tag === "Compacted" ? Effect.void : hasStarted ? pauseAfter(kv, error) : Effect.fail(error)
        )
      ),
      Stream.forever
    )
  })

/** A queue that includes all changes up to `revision`. */
export interface QueueView {
  readonly revision: Revision
  readonly queue: ReadonlyArray<Queued>
}

/** The queue now, and after each change. */
export const followQueue = (kv: Store, prefix: string): Stream.Stream<QueueView, ReadError> =>
  Stream.suspend(() => {
    let queue: ReadonlyArray<Queued> = []
    return Stream.map(follow(kv, { prefix }), ({ deleted, entries, isReset, revision }) => {
      const changed = new Set([...deleted, ...entries.map(({ key }) => key)])
      const kept = isReset ? [] : queue.filter(({ key }) => !changed.has(key))
      queue = [...kept, ...toQueue(prefix, entries)].sort(inTurn)
      return { revision, queue }
    })
  })

/** Completes when the contender's entry is gone, or no longer attached to its lease. */
export const whenRemoved = (kv: Store, prefix: string, own: Queued): Effect.Effect<void, ReadError> =>
  follow(kv, { key: own.key }).pipe(
    Stream.takeUntil(({ entries }) => !entries.some((entry) => toContender(prefix, entry)?.token === own.token)),
    Stream.runDrain,
    Effect.catch((error) => Effect.flatMap(pauseAsHolder(kv, error), () => whenRemoved(kv, prefix, own)))
  )

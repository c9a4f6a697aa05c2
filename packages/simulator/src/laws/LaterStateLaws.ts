/**
 * The laws about the optional parts of the `StateStore` port. They are not among `stateStoreLaws`,
 * because a minimal store does not satisfy them and works all the same.
 */
import { type HistoryEvent, type HistoryPlace, type Key, withoutHistory } from "@distkv/core"
import { MemoryState } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { StateStoreLaw } from "./StateSamples.ts"
import { checkpoint, event, law, meta, opened, previous, rev, row, type Store } from "./StateSamples.ts"
import { clusterId, sample } from "./StateSnapshotLaws.ts"
import { expectEqual, reading } from "./StoreLaw.ts"

const isA = (key: Key): boolean => key === "a"

/** Reads the rest of the history. A page leads to the next revision if its own has no more events. */
const readPages = (store: Store, place: HistoryPlace, most: number, wanted: (key: Key) => boolean) =>
  Effect.gen(function*() {
    const found: Array<HistoryEvent> = []
    for (let next: HistoryPlace | null = place; next !== null;) {
      const at: HistoryPlace = next
      const page = yield* reading(() => store.eventsUnsafe!(at, most, wanted))
      found.push(...page.events)
      next = page.next
      if (next === null || next.position === 0) continue
      const { position, revision } = next
      const following = yield* reading(() => store.eventsUnsafe!({ position, revision }, 1, () => true))
      yield* expectEqual("the next event", following.events[0]?.position, position)
      yield* expectEqual("its revision", following.events[0]?.revision, revision)
    }
    return found
  })

/** The tests for the optional parts of a `StateStore`. */
export const laterStateLaws: ReadonlyArray<StateStoreLaw> = [
  law(
    "the event of one key is found among all events of its revision",
    (harness) =>
      opened(harness, (store) =>
        Effect.gen(function*() {
          const written = Array.from({ length: 3000 }, (_, i) => {
            const key = `key${i}` as Key
            return event(5, i, { key, entry: row(key, new Uint8Array(i % 100), { modRevision: rev(5) }) })
          })
          const alone = (revision: number, key: string) =>
            event(revision, 0, { key: key as Key, entry: row(key, "v", { modRevision: rev(revision) }) })
          const history = [alone(4, "key7"), ...written, alone(6, "other")]
          yield* store.checkpoint(checkpoint(6, new Map(), { history }))
          const find = (revision: number, key: string) => reading(() => store.eventAtUnsafe(rev(revision), key as Key))
          for (const at of [0, 7, 1500, 2999]) yield* expectEqual(`at ${at}`, yield* find(5, `key${at}`), written[at])
          yield* expectEqual("the revision before", yield* find(4, "key7"), history[0])
          yield* expectEqual("a key of the next revision", yield* find(5, "other"), undefined)
          yield* expectEqual("a revision without the key", yield* find(6, "key7"), undefined)
          yield* expectEqual("a revision to come", yield* find(7, "key7"), undefined)
          yield* store.checkpoint(checkpoint(6, new Map(), { meta: meta(6, { compactRevision: rev(5) }) }))
          yield* expectEqual("after the cut", yield* find(5, "key7"), undefined)
          yield* expectEqual("the next one after the cut", yield* find(6, "other"), history.at(-1))
        }))
  ),

  law(
    "the history can be read in pages from any place",
    (harness) =>
      opened(harness, (store) =>
        Effect.gen(function*() {
          const named = (revision: number, position: number, key: string, bytes = 1) => {
            const entry = row(key, new Uint8Array(bytes).fill(revision), { modRevision: rev(revision) })
            return event(revision, position, { key: key as Key, entry, previous: previous(1) })
          }
          const first = [named(2, 0, "a"), ...Array.from({ length: 700 }, (_, i) => named(3, i, `b${i}`, 99))]
          const second = [named(4, 0, "a", 70_000), ...[0, 1, 2].map((i) => named(6, i, `b${i}`)), named(7, 0, "a")]
          yield* store.checkpoint(checkpoint(3, new Map(), { history: first }))
          yield* store.checkpoint(checkpoint(7, new Map(), { history: second }))
          const history = [...first, ...second]
          const all = () => true
          for (const [from, most, wanted] of [[0, 64, all], [350, 1, all], [0, 1000, isA], [703, 2, isA]] as const) {
            const { position, revision } = history[from]!
            yield* expectEqual(
              `from ${from} on`,
              yield* readPages(store, { position, revision }, most, wanted),
              history.slice(from).filter(({ key }) => wanted(key))
            )
          }
          yield* expectEqual("from 0 on", yield* readPages(store, { revision: rev(0), position: 0 }, 500, all), history)
          yield* expectEqual("at the end", yield* readPages(store, { revision: rev(8), position: 0 }, 500, all), [])
          yield* store.checkpoint(checkpoint(7, new Map(), { meta: meta(7, { compactRevision: rev(4) }) }))
          const kept = yield* readPages(store, { revision: rev(2), position: 0 }, 500, all)
          yield* expectEqual("after the cut", kept, second.slice(1))
        }))
  ),

  law(
    "a snapshot of the present state has the same entries and sessions, but no history",
    (harness) =>
      opened(harness, (store) =>
        Effect.scoped(Effect.gen(function*() {
          const step = sample(20, "new")
          yield* store.checkpoint(step)
          const state = new MemoryState()
          state.checkpoint({ ...step, meta: withoutHistory(step.meta), history: [] })
          const present = yield* store.snapshot(clusterId, "present")
          yield* expectEqual("id", present?.id, state.snapshot(clusterId)?.id)
          yield* expectEqual("compacted up to", present?.header.compactRevision, rev(20))
        })))
  )
]

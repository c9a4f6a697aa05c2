/** The laws of snapshots with the readable past, for every store that has `past`. */
import { type ClusterId, headerOfState, type Key, SnapshotReader, type StoredSnapshot } from "@distkv/core"
import {
  linkReach,
  MemoryState,
  pastSnapshotVersion,
  snapshotOf,
  snapshotVersion
} from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { pastOf, PastScript } from "./PastScript.ts"
import { everything, law, opened, type StateStoreLaw, type Store } from "./StateSamples.ts"
import { expectEqual, LawBroken, reading } from "./StoreLaw.ts"

const clusterId = "00112233445566778899aabbccddeeff" as ClusterId

const keys = ["counter", "large", "rare", "comes and goes"] as ReadonlyArray<string> as ReadonlyArray<Key>

const large = (salt: number): Uint8Array => new Uint8Array(3000).fill(salt)

/** Saves the same checkpoints in the store and in memory, with values that were replaced soon and after long. */
const filled = Effect.fnUntraced(function*(store: Store) {
  const script = new PastScript()
  const state = new MemoryState()
  const save = Effect.suspend(() => {
    const step = script.checkpoint()
    state.checkpoint(step)
    return store.checkpoint(step)
  })
  script.write({ "counter": "1", "large": large(1), "rare": "first", "comes and goes": large(2) })
  script.write({ "comes and goes": null })
  yield* save
  script.write({ "counter": "2", "comes and goes": "again" })
  script.write({ "large": large(3), "comes and goes": null })
  script.fillUntil(linkReach)
  script.compactRevision = 1
  yield* save
  script.write({ "counter": "3", "comes and goes": "third" })
  script.write({ large: large(4), rare: "second" })
  script.write({ large: null, rare: large(5) })
  yield* save
  return { script, state, save }
})

const bytesOf = Effect.fnUntraced(function*(snapshot: StoredSnapshot | null) {
  if (snapshot === null) {
    return yield* new LawBroken({ message: "there is no snapshot, although there was a checkpoint" })
  }
  const bytes = new Uint8Array(snapshot.id.bytes)
  for (let at = 0; at < bytes.length;) {
    const piece = yield* snapshot.read(at, 100_000)
    bytes.set(piece, at)
    at += piece.length
  }
  return bytes
})

const versionOf = (bytes: Uint8Array): number => {
  const reader = new SnapshotReader({ header: () => {}, row: () => {} })
  reader.push(bytes)
  reader.end()
  return reader.version
}

const installed = Effect.fnUntraced(function*(store: Store, bytes: Uint8Array) {
  const incoming = yield* store.receive
  for (let at = 0; at < bytes.length; at += 100_000) yield* incoming.append(bytes.slice(at, at + 100_000))
  yield* incoming.prepare
  yield* incoming.install
})

/** The same state as a minimal store sends it. */
const withoutPast = (state: MemoryState): StoredSnapshot => {
  const meta = state.recover()!
  const events = state.past.steps.flatMap(({ history }) => [...history]).filter(({ revision }) =>
    revision > meta.compactRevision
  )
  return snapshotOf(headerOfState(meta, clusterId), state.scan(everything), events, state.sessions(), null)
}

export const statePastSnapshotLaws: ReadonlyArray<StateStoreLaw> = [
  law(
    "equal states with a readable past have equal snapshots on every store",
    (harness) =>
      opened(harness, (store) =>
        Effect.scoped(Effect.gen(function*() {
          const { save, script, state } = yield* filled(store)
          for (const cut of [1, 3, 20_000, linkReach + 1, script.revision]) {
            script.compactRevision = cut
            yield* save
            const bytes = yield* bytesOf(yield* store.snapshot(clusterId))
            yield* expectEqual("the format", versionOf(bytes), pastSnapshotVersion)
            yield* expectEqual(`cut at ${cut}`, bytes, yield* bytesOf(state.snapshot(clusterId)))
          }
          const present = yield* bytesOf(yield* store.snapshot(clusterId, "present"))
          yield* expectEqual("the format of a backup", versionOf(present), snapshotVersion)
        })))
  ),

  law("an installed snapshot has the past of the store that made it", (harness) =>
    Effect.gen(function*() {
      const source = new MemoryState()
      const script = new PastScript()
      script.write({ "counter": "1", "large": large(1), "rare": "first" })
      script.write({ "counter": "2", "large": large(2), "comes and goes": "first" })
      source.checkpoint(script.checkpoint())
      script.write({ "counter": "3", "large": null, "comes and goes": null })
      script.write({ "counter": null, "large": large(3), "comes and goes": "second" })
      script.compactRevision = 1
      source.checkpoint(script.checkpoint())
      const bytes = yield* bytesOf(source.snapshot(clusterId))
      yield* opened(harness, (store) =>
        Effect.scoped(Effect.gen(function*() {
          yield* filled(store)
          yield* installed(store, bytes)
          yield* script.compare(store, [1, 2, 3, 4])
          yield* expectEqual("the same snapshot", yield* bytesOf(yield* store.snapshot(clusterId)), bytes)
        })))
      script.write({ "large": large(4), "rare": null, "comes and goes": null })
      yield* opened(harness, (store) =>
        Effect.andThen(store.checkpoint(script.checkpoint()), script.compare(store, [1, 2, 3, 4, 5])))
      script.compactRevision = 4
      yield* opened(harness, (store) =>
        Effect.andThen(store.checkpoint(script.checkpoint()), script.compare(store, [4, 5])))
    })),

  law(
    "a past that begins after an installed snapshot knows the entries of that snapshot",
    (harness) =>
      Effect.gen(function*() {
        const source = new MemoryState()
        const script = new PastScript({ isKept: false })
        script.write({ "counter": "1", "large": large(1), "rare": "first" })
        source.checkpoint(script.checkpoint())
        const bytes = yield* bytesOf(source.snapshot(clusterId))
        yield* opened(harness, (store) => Effect.scoped(installed(store, bytes)))
        script.isKept = true
        script.compactRevision = script.revision
        script.write({ "counter": "2", "large": null, "rare": null })
        yield* opened(
          harness,
          (store) => Effect.andThen(store.checkpoint(script.checkpoint()), script.compare(store, [1, 2]))
        )
      })
  ),

  law(
    "after a snapshot of version 1, the past begins at its revision",
    (harness) =>
      opened(harness, (store) =>
        Effect.scoped(Effect.gen(function*() {
          const { script, state } = yield* filled(store)
          const last = script.revision
          const bytes = yield* bytesOf(withoutPast(state))
          yield* expectEqual("the format", versionOf(bytes), snapshotVersion)
          yield* installed(store, bytes)
          const past = yield* pastOf(store)
          yield* expectEqual("the first revision that can be read", yield* reading(() => past.since()), last)
          script.write({ "counter": "4", "large": "5", "rare": null, "comes and goes": null })
          yield* store.checkpoint(script.checkpoint())
          for (const key of keys) {
            for (const at of [last, last + 1]) {
              const found = yield* script.readFrom(store, key, at)
              yield* expectEqual(`${key} at ${at}`, found, script.entryAt(key, at))
            }
          }
          const next = yield* store.snapshot(clusterId)
          yield* expectEqual("what the next store is told", next?.header.pastSince, last)
        })))
  )
]

/** Cut events stay on disk only while later ones can refer to their values, also if revisions are large. */
import type { Key, StateStore } from "@distkv/core"
import { PastScript } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { formatRow, formats, pastRow } from "../src/lmdb/MetaRows.ts"
import { linkBytes } from "../src/tables/Links.ts"
import { changeRow, countRows } from "./damage.ts"
import { noOps, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"

type Store = StateStore["Service"]

const blockBytes = 32 * 1024
/** A revision of these takes about 140 KB, and a link reaches over 120 of them. */
const busyKeys = Array.from({ length: 128 }, (_, i) => `busy${i}`)
/** Every so many revisions, a small and a large value are replaced: on both sides of a link's reach. */
const periods = [50, 105, 112, 118, 125, 170]
const rareKeys = periods.flatMap((period) => [`small${period}`, `large${period}`]) as Array<Key>

const valueAt = (revision: number, bytes: number) => Buffer.alloc(bytes, `${revision};`)

/** Writes large revisions up to `last`, with a checkpoint after every tenth. */
const writeUntil = Effect.fnUntraced(function*(store: Store, script: PastScript, last: number) {
  for (let revision = script.revision + 1; revision <= last; revision++) {
    const value = valueAt(revision, 1000)
    const rare = periods.filter((period) => (revision - 1) % period === 0)
      .flatMap((period) => [[`small${period}`, value], [`large${period}`, valueAt(revision, 2000)]] as const)
    script.write(Object.fromEntries([...busyKeys.map((key) => [key, value] as const), ...rare]))
    if (revision % 10 === 0) yield* store.checkpoint(script.checkpoint())
  }
})

/** Cuts the history at each of these revisions, and reads the rare keys there. */
const cutAt = Effect.fnUntraced(function*(store: Store, script: PastScript, cuts: ReadonlyArray<number>) {
  for (const cut of cuts) {
    script.compactRevision = cut
    yield* store.checkpoint(script.checkpoint())
    yield* script.compare(store, [cut, script.revision], rareKeys)
  }
})

/** The revisions just before a rare key changes. A cut there leaves the link that begins furthest below it. */
const beforeChanges = (last: number) =>
  Array.from({ length: last }, (_, i) => i + 1).filter((revision) => periods.some((period) => revision % period === 0))

const directoryOfNode = Effect.gen(function*() {
  const directory = yield* temporaryDirectory
  const using = <A, E>(use: (store: Store) => Effect.Effect<A, E>) =>
    Effect.scoped(Effect.flatMap(openDirectory({ directory }), ({ state }) => use(state)))
  yield* Effect.scoped(Effect.gen(function*() {
    const { log } = yield* openDirectory({ directory })
    yield* log.saveIdentity(someIdentity)
    yield* log.write({ hardState: null, entries: noOps(1, 1, 1000) })
  }))
  const file = join(directory, "state.mdb")
  return { file, using, historyBytes: Effect.map(countRows(file, "history"), (blocks) => blocks * blockBytes) }
})

describe("the events below a cut", () => {
  // fails-with: keeps-cut-bytes links-beyond-its-bytes
  it.live(
    "take no more than a link's reach on disk, and every later revision can be read",
    () =>
      Effect.gen(function*() {
        const { historyBytes, using } = yield* directoryOfNode
        const script = new PastScript()
        yield* using((store) => writeUntil(store, script, 200))
        yield* using((store) => writeUntil(store, script, 360))
        assert.isAbove(yield* historyBytes, 2.5 * linkBytes)
        yield* using((store) => cutAt(store, script, [...beforeChanges(359), 360]))
        assert.isBelow(yield* historyBytes, 1.1 * linkBytes)
      }),
    120_000
  )

  // fails-with: cuts-far-links
  it.live("stay while events of a snapshot refer to them, and go afterwards", () =>
    Effect.gen(function*() {
      const [leader, follower] = [yield* directoryOfNode, yield* directoryOfNode]
      const script = new PastScript()
      yield* leader.using((source) =>
        follower.using((target) =>
          Effect.scoped(Effect.gen(function*() {
            yield* writeUntil(source, script, 180)
            const snapshot = (yield* source.snapshot(null))!
            const incoming = yield* target.receive
            for (let at = 0; at < snapshot.id.bytes; at += 1_000_000) {
              yield* incoming.append(yield* snapshot.read(at, 1_000_000))
            }
            yield* incoming.prepare
            yield* incoming.install
          }))
        )
      )
      yield* follower.using((store) => writeUntil(store, script, 200))
      yield* follower.using((store) => cutAt(store, script, [130, 170, 179, 180, 200]))
      assert.isBelow(yield* follower.historyBytes, 1.1 * linkBytes)
    }), 120_000)

  it.live(
    "of an older program are read and cut, and the format is raised only when that one would miss some",
    () =>
      Effect.gen(function*() {
        const { file, historyBytes, using } = yield* directoryOfNode
        const script = new PastScript()
        yield* using((store) => writeUntil(store, script, 150))
        const expectFormat = (format: number) =>
          changeRow(file, "meta", formatRow.key, (row) => {
            assert.strictEqual(formatRow.decodeUnsafe(row), format)
            return row
          })
        yield* changeRow(file, "meta", pastRow.key, (row) => {
          const { links: _, ...past } = pastRow.decodeUnsafe(row)
          return pastRow.encode(past)
        })
        yield* using((store) => writeUntil(store, script, 180))
        yield* using((store) => cutAt(store, script, [100, 149]))
        yield* expectFormat(formats.past)
        yield* using((store) => cutAt(store, script, [150, 170, 180]))
        assert.isBelow(yield* historyBytes, 1.1 * linkBytes)
        yield* expectFormat(formats.nearLinks)
      }),
    120_000
  )
})

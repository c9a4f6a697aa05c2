/** Copies of ranges on stores that can do more or less. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "../../src/index.ts"
import { EntriesPage } from "../../src/node/EntriesPage.ts"
import { type EntryCopy, type PastStore, SnapshotUnwritten, StateStore } from "../../src/ports/StateStore.ts"
import type { RangeCopy } from "../../src/RangeCopy.ts"
import { copyRange } from "../../src/service/backend/PublicParts.ts"

const keys = Array.from({ length: 300 }, (_, i) => `k${1000 + i}`)
const noSpace = Effect.fail(new SnapshotUnwritten({ message: "no space" }))

/** A node whose store has other reads of the past, and the revision at which it had all keys. */
const filled = Effect.fnUntraced(function*(change: (past: PastStore) => PastStore | undefined) {
  const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
  const node = DistKvLayer({ start: "bootstrap", checkpointInterval: "10 millis" }).pipe(Layer.provide([
    MemoryTransport.layerAlone,
    MemoryLogStore.layer,
    Layer.succeed(StateStore, { ...store, past: change(store.past!) }),
    Layer.succeed(EntriesPage, 7)
  ]))
  const kv = yield* Effect.provideContext(DistKv, yield* Layer.build(node))
  yield* Effect.forEach(keys, (key) => kv.set(key, "v"), { concurrency: "unbounded" })
  return { kv, atRevision: (yield* kv.set("other", "v")).revision }
})

const readKeys = ({ entries }: RangeCopy) => Stream.runCollect(Stream.map(entries, ({ key }): string => key))

const failAfter = (pieces: number) => (copy: EntryCopy | null): EntryCopy | null => {
  let calls = 0
  return copy && { revision: copy.revision, next: Effect.suspend(() => calls++ < pieces ? copy.next : noSpace) }
}

const stores: Record<string, (past: PastStore) => PastStore | undefined> = {
  "has everything": (past) => past,
  "was written for 0.1.0": () => undefined,
  "was written for 0.2.0": (past) => ({
    ...past,
    copyAt: undefined,
    copy: (scan) => Effect.map(past.copy(scan), (copy) => copy && { ...copy, reread: undefined })
  }),
  "has no space to copy the past": (past) => ({ ...past, copyAt: () => noSpace }),
  "runs out of space within a copy": (past) => ({
    ...past,
    copy: (scan) => Effect.map(past.copy(scan), failAfter(1)),
    copyAt: (scan, at) => Effect.map(past.copyAt!(scan, at), failAfter(1))
  }),
  "is full": (past) => ({ ...past, copy: (scan) => Effect.map(past.copy(scan), failAfter(0)) })
}

describe("a copy of a range", () => {
  for (const [name, change] of Object.entries(stores)) {
    it.live(`can be read several times if the store ${name}`, () =>
      Effect.gen(function*() {
        const { atRevision, kv } = yield* filled(change)
        const copies = [yield* copyRange(kv, { prefix: "k" })]
        yield* kv.delete(keys[280]!)
        if (!name.includes("0.1.0")) copies.push(yield* copyRange(kv, { prefix: "k", atRevision }))
        for (const copy of copies) {
          assert.deepStrictEqual([yield* readKeys(copy), yield* readKeys(copy)], [keys, keys])
        }
      }))
  }

  it.live("gives every caller values of its own", () =>
    Effect.gen(function*() {
      const { kv } = yield* filled((past) => past)
      const range = { prefix: "k" }
      const watched = kv.watch(range, { initial: true }).pipe(
        Stream.flatMap((message) => Stream.fromArray(message._tag === "Present" ? message.entries : [])),
        Stream.take(keys.length)
      )
      const { entries } = yield* copyRange(kv, range)
      const all = [entries, kv.entries(range), watched]
      const found = (yield* Effect.forEach([...all, ...all], (stream) => Stream.runCollect(stream))).flat()
      assert.strictEqual(new Set(found.map(({ value }) => value.buffer)).size, 6 * keys.length)
    }))

  it.live("of the past outlasts a compaction", () =>
    Effect.gen(function*() {
      const { atRevision, kv } = yield* filled((past) => past)
      const { revision } = yield* kv.deleteRange({ prefix: "k" })
      const copy = yield* copyRange(kv, { prefix: "k", atRevision })
      yield* kv.compact(revision)
      assert.deepStrictEqual(yield* readKeys(copy), keys)
    }))
})

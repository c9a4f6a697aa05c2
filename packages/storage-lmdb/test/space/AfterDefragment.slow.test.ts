/** A compact copy begins without a list of free pages, on which lmdb has crashed in a large commit. */
import { DistKv, DistKvLayer, MemoryTransport, Op } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect, Layer, Schedule, Stream } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { LmdbStorage } from "../../src/index.ts"
import { temporaryDirectory } from "../directories.ts"

const layerNode = (directory: string, settings: Parameters<typeof DistKvLayer>[0] = {}) =>
  DistKvLayer(settings).pipe(
    Layer.provide([MemoryTransport.layerAlone, LmdbStorage.layer({ directory })])
  )

const keys = Arr.makeBy(20_000, (i) => `user/${String(i).padStart(6, "0")}`)
const pickSome = (offset: number): ReadonlyArray<string> => keys.filter((_, i) => i % 25 === offset)
const filler = "x".repeat(500)

const makeDefragmented = Effect.gen(function*() {
  const directory = yield* temporaryDirectory
  const fill = DistKv.use((kv) =>
    Effect.forEach(Arr.chunksOf(keys, 500), (some) => kv.setMany(some.map((key) => [key, filler]), { timeout: "60s" }))
  )
  yield* Effect.provide(fill, layerNode(directory, { start: "bootstrap" }))
  yield* LmdbStorage.defragment({ directory })
  return directory
})

it.live("a defragmented node takes writes and lets keys expire all over its file, and starts again", () =>
  Effect.gen(function*() {
    const directory = yield* makeDefragmented
    const [expiring, changed] = [pickSome(0), pickSome(12)]
    yield* Effect.provide(
      DistKv.use(Effect.fnUntraced(function*(kv) {
        yield* kv.setMany(changed.map((key) => [key, "changed"]))
        yield* kv.txn({ then: expiring.map((key) => Op.set(key, "", { ttl: "1s" })) })
        const isEmpty = Effect.map(kv.getMany(expiring), ({ entries }) => entries.every((entry) => entry === null))
        yield* Effect.repeat(isEmpty, { until: (is) => is, schedule: Schedule.spaced(100) })
      })),
      // All these changes are then in the one checkpoint of the close.
      layerNode(directory, { checkpointInterval: "1 minute" })
    )
    const read = DistKv.use((kv) => Stream.runCollect(kv.entries({ prefix: "user/", timeout: "60s" })))
    const entries = yield* Effect.provide(read, layerNode(directory))
    assert.deepStrictEqual(entries.map(({ key }) => key), keys.filter((_, i) => i % 25 !== 0))
    const short = entries.filter(({ value }) => value.length !== filler.length)
    assert.deepStrictEqual(short.map(({ key }) => key), [...changed])
  }))

// fails-with: defrag-leaves-no-free-list
it.live("a defragmented file has a list of free pages, so that the lmdb of 0.9.0 can write to it", () =>
  Effect.gen(function*() {
    const file = readFileSync(join(yield* makeDefragmented, "state.mdb"))
    // `LmdbHeader.ts` has the layout of the two meta pages.
    const [first, second] = [file, file.subarray(file.readUInt32LE(48))]
    const latest = first.readBigUInt64LE(152) >= second.readBigUInt64LE(152) ? first : second
    assert.notStrictEqual(latest.readBigUInt64LE(88), 0xffff_ffff_ffff_ffffn)
  }))

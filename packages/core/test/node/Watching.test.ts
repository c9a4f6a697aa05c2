import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { DistKvLayer } from "../../src/DistKvLayer.ts"
import { EntriesPage } from "../../src/node/EntriesPage.ts"
import * as MemoryLogStore from "../../src/ports/MemoryLogStore.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import * as MemoryTransport from "../../src/ports/MemoryTransport.ts"
import { type Scan, StateStore } from "../../src/ports/StateStore.ts"

describe("a watch with the present entries", () => {
  it.live("releases their copy once they are delivered", () => {
    const seen: Array<string> = []
    const note = (what: string) => Effect.sync(() => void seen.push(what))
    const noting = Effect.map(StateStore, (store) => {
      const past = store.past!
      const copy = (scan: Scan) => Effect.andThen(Effect.addFinalizer(() => note("released")), past.copy(scan))
      return { ...store, past: { ...past, copy } }
    })
    const node = DistKvLayer({ start: "bootstrap" }).pipe(
      Layer.provide(Layer.effect(StateStore, noting)),
      Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer])
    )
    return Effect.gen(function*() {
      const kv = yield* DistKv
      yield* kv.setMany([["a", ""], ["b", ""]])
      yield* kv.watch({ all: true }, { initial: true }).pipe(
        Stream.take(2),
        Stream.runForEach(({ _tag }) => note(_tag))
      )
      assert.deepStrictEqual(seen, ["Present", "released", "Started"])
    }).pipe(Effect.provide(node), Effect.provideService(EntriesPage, 1))
  })
})

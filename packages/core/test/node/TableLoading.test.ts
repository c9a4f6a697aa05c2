import { checkpoint } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { LogIndex } from "../../src/domain/Position.ts"
import { loadTables } from "../../src/node/TableLoading.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { WriteSessions } from "../../src/store/tables/WriteSessions.ts"

const count = 1000

const storeWith = (sessions: WriteSessions) => {
  const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
  return Effect.as(store.checkpoint(checkpoint(1, [], { sessions: sessions.takeRows() })), store)
}

describe("the tables of a snapshot", () => {
  it.effect("are read in parts, between which others have their turn", () =>
    Effect.gen(function*() {
      const sessions = new WriteSessions()
      const ids = Array.from({ length: count }, (_, i) => sessions.openClient((i + 1) as LogIndex, null, null))
      const store = yield* storeWith(sessions)
      let turns = 0
      yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sync(() => turns++), Effect.yieldNow)))
      const { sessions: loaded } = yield* loadTables(store)
      assert.isAtLeast(turns, 2)
      assert.deepStrictEqual([loaded.count, ...ids.map((id) => loaded.find(id)?.usedAt)], [
        count,
        ...ids.map((_, i) => i + 1)
      ])
    }))

  it.effect("end the node where one of them is damaged", () =>
    Effect.gen(function*() {
      const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
      const failure = yield* Effect.flip(loadTables({ ...store, sessionsUnsafe: () => [new Uint8Array(3)] }))
      assert.match(failure.message, /session row is damaged/)
    }))
})

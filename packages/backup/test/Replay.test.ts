/** The replay of a backup's entries in a scratch store. */
import { type Checkpoint, type Key, MemoryStateStore, type Term } from "@distkv/core"
import { type Command, StateMachine } from "@distkv/core/internal/backup"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect } from "effect"
import { Replayed } from "../src/Replay.ts"

it.effect("its checkpoints keep to the store's bound of memory", () =>
  Effect.gen(function*() {
    const inner = MemoryStateStore.make(new MemoryStateStore.MemoryState())
    const sizes: Array<number> = []
    const checkpoint = (next: Checkpoint) => {
      sizes.push(next.history.length)
      return inner.checkpoint(next)
    }
    const store = { ...inner, checkpoint, checkpointMemoryBytes: 512 * 1024 }
    const setKey = (i: number): Command => ({ _tag: "Txn", puts: [{ key: `k${i}` as Key, value: new Uint8Array(1) }] })
    yield* new Replayed(store, new StateMachine(store, null), 1 as Term).execute(Arr.makeBy(400, setKey))
    assert.lengthOf(sizes, 3)
    assert.isBelow(Math.max(...sizes), 110)
  }))

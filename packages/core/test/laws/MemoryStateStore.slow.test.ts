import { laterStateLaws, statePastLaws, type StateStoreHarness, stateStoreLaws } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Entry, Key } from "../../src/domain/Entry.ts"
import type { Revision } from "../../src/domain/Position.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { StateMachine } from "../../src/store/StateMachine.ts"
import { put } from "../raft/Entries.ts"

/** Rows are held as they are and not as bytes, so there is nothing to damage. */
const harness = (): StateStoreHarness => {
  const state = new MemoryStateStore.MemoryState()
  return { open: Effect.sync(() => MemoryStateStore.make(state)), damage: null }
}

describe("the state in memory", () => {
  for (const { check, name } of [...stateStoreLaws, ...laterStateLaws, ...statePastLaws]) {
    it.effect(name, () => check(harness()))
  }

  it("copies a past of more checkpoints than a call can have arguments", () => {
    const { past } = new MemoryStateStore.MemoryState()
    for (let before = 0; before < 500_000; before++) past.steps.push({ history: [], rows: [], before })
    assert.strictEqual(past.clone().steps.length, 500_000)
  })

  it("keeps nothing of the packet that a value came in once its event has left", () => {
    const state = new MemoryStateStore.MemoryState()
    const machine = new StateMachine(MemoryStateStore.make(state), null)
    const apply = (index: number, key: string) => {
      const packet = new Uint8Array(1024)
      const entry = put(1, index, key)
      packet.set(entry.record, 100)
      machine.apply({ ...entry, record: packet.subarray(100, 100 + entry.record.length) })
    }
    const save = (cut: Revision) => {
      const changes = machine.freeze()
      state.checkpoint({ ...changes, meta: { ...changes.meta, compactRevision: cut } })
      machine.thaw()
    }
    const memoryOf = (entry: Entry | null | undefined) => entry?.value.buffer.byteLength
    const last = 3 as Revision
    apply(1, "rare")
    for (let index = 2; index <= last; index++) apply(index, "busy")
    save(0 as Revision)
    assert.strictEqual(memoryOf(state.get("rare" as Key)), 1024)
    apply(last + 1, "busy")
    save(last)
    assert.strictEqual(memoryOf(state.get("rare" as Key)), 1)
  })
})

/** `StateSnapshot` reads and writes the same bytes as the store in memory. */
import { PastScript } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { sessionKey } from "../../src/domain/SessionRow.ts"
import { MemoryStateStore, type SessionId, StateSnapshot } from "../../src/index.ts"

const sessions = ([[3, Number.MAX_SAFE_INTEGER], [2 ** 40 + 1, 0]] as Array<[SessionId, number]>)
  .map(([session, block]) => ({ session, block, bytes: Uint8Array.from([...sessionKey(session, block), 7]) }))

it.effect.each([0, 1, 2, 3, 5].flatMap((cut) => [{ cut, isKept: true }, { cut, isKept: false }]))(
  "a snapshot is decoded with all replaced entries, and encoded again: %o",
  Effect.fnUntraced(function*({ cut, isKept }) {
    const [script, model] = [new PastScript({ isKept }), new MemoryStateStore.MemoryState()]
    for (const value of ["first", null, "", "third", null]) script.write({ key: value, beside: String(value) })
    script.compactRevision = cut
    model.checkpoint({ ...script.checkpoint(), sessions })
    const bytes = yield* model.snapshot(null)!.read(0, Infinity)
    const state = yield* StateSnapshot.decode([bytes.subarray(0, 100), bytes.subarray(100)])
    assert.strictEqual(state.since, isKept ? cut : 5)
    assert.deepStrictEqual([...state.sessions], sessions)
    // A store that has got each event with another checkpoint was never given `before`.
    const events = Array.from(state.events, (event) => ({ ...event, before: undefined }))
    for (const { key, replaced, revision } of events) {
      if (revision > state.since) assert.deepStrictEqual(replaced, script.entryAt(key, revision - 1))
    }
    for (const content of ["whole", "present"] as const) {
      assert.deepStrictEqual(
        StateSnapshot.encode({ ...state, events }, null, content).id,
        model.snapshot(null, content)!.id
      )
    }
    assert.strictEqual((yield* Effect.flip(StateSnapshot.decode([bytes.subarray(0, -1)])))._tag, "MalformedSnapshot")
  })
)

/** What the gate tells a write that it refuses for want of memory. */
import { assert, it } from "@effect/vitest"
import type { Overloaded } from "../../../src/DistKvError.ts"
import { WriteGate } from "../../../src/raft/writes/WriteGate.ts"

type Parts = ConstructorParameters<typeof WriteGate>

/** Refuses one parked write at its deadline, while no other cause holds. */
const refuse = (isCold: boolean, isStarved: boolean): ReadonlyArray<Overloaded> => {
  const errors: Array<Overloaded> = []
  const writes = {
    parkedCount: 1,
    waiting: [{ phase: "Parked", deadline: 0, record: new Uint8Array(100) }],
    refuse: (_: unknown, error: Overloaded) => errors.push(error)
  }
  const machine = { dirtyBytes: 0, checkpointMemoryBound: 2 ** 20 }
  const node = { id: "n1", now: 0, machine, parts: { cpu: { isStarved }, maxDirtyBytes: 1 }, writes }
  const memory = { holdsWrites: true, cold: { holdsWrites: isCold } }
  const open = { holdsWrites: false }
  const leader = { catchingUp: { slowdown: null }, disks: open, uploads: open, log: { memory } }
  new WriteGate(node as unknown as Parts[0], leader as unknown as Parts[1]).refuseLate()
  return errors
}

// fails-with: starved-node-blames-its-memory
it.each([
  [true, true, /^n1 is short of CPU time, .* give it more$/],
  [true, false, /^the store of n1 is larger than its page cache, .* more memory or a faster disk$/],
  [false, true, /^the checkpoints of n1 do not keep up/]
])("with slow reads: %s, and starved: %s, the message matches %s", (isCold, isStarved, pattern) => {
  const errors = refuse(isCold, isStarved)
  assert.deepStrictEqual(errors.map(({ reason }) => reason), ["memory"])
  assert.match(errors[0]!.message, pattern)
})

import type { Status } from "@distkv/core"
import { assert, it } from "vitest"
import { OwnerProgress } from "../../src/replication/OwnerProgress.ts"

/** What the leader knows at a check. The first index is that of the owner. */
type View = (check: number) => { indexes: Array<number>; reported?: number; applied?: number; term?: number }

const cases: ReadonlyArray<readonly [string, View, stalledAt: number]> = [
  ["confirms nothing", () => ({ indexes: [0, 9, 9] }), 3],
  ["confirms entries, but applies none", (n) => ({ indexes: [9 + n, 9 + n, 9 + n], reported: 5 }), 3],
  ["applies as little as the leader", () => ({ indexes: [9, 9, 9], reported: 5, applied: 5 }), -1],
  ["has all entries", () => ({ indexes: [9, 9, 9] }), -1],
  ["lags, but advances", (n) => ({ indexes: [Math.floor(n / 3), 9, 9] }), -1],
  ["is as slow as the quorum", () => ({ indexes: [5, 9, 5] }), -1],
  ["stalls under a leader that is elected again", (n) => ({ indexes: [0, 9, 9], term: n < 3 ? 1 : 2 }), 6]
]

it.for(cases)("a leader judges an owner that %s (I209)", ([, view, stalledAt]) => {
  const progress = new OwnerProgress()
  const verdicts = Array.from({ length: 20 }, (_, n) => {
    const { applied = 99, indexes, reported, term = 1 } = view(n)
    const members = indexes.map((match, i) => ({ id: `n${i}`, standing: "voter", match }))
    return progress.check({ applied, members, term } as unknown as Status, "n0", reported)
  })
  assert.strictEqual(verdicts.indexOf(true), stalledAt)
})

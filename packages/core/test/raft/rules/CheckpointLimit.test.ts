import { assert, describe, it } from "@effect/vitest"
import { nextLimit } from "../../../src/raft/rules/CheckpointLimit.ts"

const none = Number.POSITIVE_INFINITY

describe("the limit of checkpoints", () => {
  it.each([
    ["stays away after a short wait", none, { size: 100, ms: 400, waitMs: 400 }, none],
    ["stays away after a stall in a tiny checkpoint", none, { size: 5, ms: 25_000, waitMs: 25_000 }, none],
    ["stays away if a busy processor takes seconds", none, { size: 3000, ms: 7000, waitMs: 100 }, none],
    ["stays away if a fast disk has written much", none, { size: 30_000, ms: 2000, waitMs: 2000 }, none],
    ["stays away if the wait has other causes", none, { size: 100, ms: 2000, waitMs: 2000, allowanceMs: 2400 }, none],
    ["begins when the log has waited", none, { size: 240, ms: 2000, waitMs: 2000 }, 60],
    ["begins when a checkpoint is very long", none, { size: 2400, ms: 20_000, waitMs: 0 }, 1200],
    ["does not grow because the log was idle", 60, { size: 60, ms: 500, waitMs: 0 }, 60],
    ["does not grow because the log was idle for half of it", 55, { size: 103, ms: 1000, waitMs: 450 }, 55],
    ["outlasts a small checkpoint", 60, { size: 2, ms: 50, waitMs: 0 }, 60],
    ["at most doubles", 60, { size: 60, ms: 0, waitMs: 0 }, 120],
    ["has a minimum", 60, { size: 60, ms: 25_000, waitMs: 25_000 }, 32],
    ["ends on a disk that is fast again", 1500, { size: 1500, ms: 50, waitMs: 0 }, none]
  ])("%s", (_, limit, timing, expected) => {
    assert.strictEqual(nextLimit(limit, { allowanceMs: 0, ...timing }, 10_000), expected)
  })
})

/** Restores by time, after a clock was wrong (I155). */
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { logOf, restoredKeys, wallClock, write } from "./worlds.ts"

const hourMs = 3_600_000

/** Writes `a` to `d`, and `b` with a wrong clock. Returns a true time after each write. */
const play = (errorMs: number, how: string, tellsTime = true): { world: BucketWorld; times: ReadonlyArray<number> } => {
  let wallOffsetMs = 0
  const world = new BucketWorld({ expect: 1, clocks: () => ({ wallOffsetMs }) })
  world.bucket.tellsTime = tellsTime
  const times = ["a", "b", "c", "d"].map((key) => {
    const before = wallOffsetMs
    wallOffsetMs = key === "b" ? errorMs : 0
    if (how === "jumps" && key !== "a") world.replicas.all[0]!.host!.jumpWallClock(wallOffsetMs - before)
    else {
      world.stop()
      world.add()
      world.awaitServing()
    }
    write(world, key)
    world.replicas.run(2 * T)
    const at = wallClock(world)
    world.replicas.run(T)
    return at
  })
  return { world, times }
}

for (const how of ["jumps", "is another machine's"]) {
  it.each([2, -2, 24 * 30])(`each time is restored although a clock that ${how} was off by %i hours`, (hours) => {
    const { times, world } = play(hours * hourMs, how)
    assert.deepStrictEqual(times.map((at) => restoredKeys(world, { at }).join("")), ["a", "ab", "abc", "abcd"])
    assert.include(logOf(world), "so the backup goes by the bucket's")
  })
}

it("without the bucket's time, the moments after one from the future are restored", () => {
  const { times, world } = play(2 * hourMs, "jumps", false)
  assert.deepStrictEqual([0, 2, 3].map((i) => restoredKeys(world, { at: times[i] }).join("")), ["a", "abc", "abcd"])
})

it("without the bucket's time, a time that the chain has twice is refused", () => {
  const { times, world } = play(-2 * hourMs, "jumps", false)
  assert.throws(() => world.restore({ at: times[0]! - hourMs }), "has that time twice")
  assert.lengthOf(restoredKeys(world, { at: times[2] }), 3)
})

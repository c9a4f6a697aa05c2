/** A queue that is updated step by step must judge like one that is read anew. */
import { assert, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import type { Entry } from "../../../src/domain/Entry.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import {
  findPosition,
  holderCount,
  keyFor,
  permitsText,
  type Queued,
  toQueue
} from "../../../src/recipes/Contenders.ts"
import { FollowedQueue } from "../../../src/recipes/waiting/FollowedQueue.ts"

it.effect("through entries, departures, changed permits, detached leases and restarts of the watch", () =>
  Effect.gen(function*() {
    const draw = (count: number) => Effect.map(Random.next, (chance) => Math.floor(chance * count))
    const followed = new FollowedQueue("q/")
    const stored = new Map<string, Entry>()
    let before: ReadonlyArray<Queued> = []
    for (let revision = 1 as Revision; revision < 500; revision++) {
      const [entries, deleted]: [Array<Entry>, Array<string>] = [[], []]
      for (const lease of new Set([1 + (yield* draw(8)), 1 + (yield* draw(8))])) {
        const key = keyFor("q/", lease)
        const createRevision = stored.get(key)?.createRevision ?? revision
        const value = new TextEncoder().encode(permitsText(1 + (yield* draw(4))))
        const leaseId = (yield* draw(8)) === 0 ? null : lease
        if ((yield* draw(3)) === 0) deleted.push(key)
        else entries.push({ key, value, createRevision, modRevision: revision, version: 1, leaseId } as Entry)
      }
      for (const key of deleted) stored.delete(key)
      for (const entry of entries) stored.set(entry.key, entry)
      const all = [...stored.values()].reverse()
      const isReset = revision % 20 === 0
      followed.apply({ revision, isReset, ...(isReset ? { entries: all, deleted: [] } : { entries, deleted }) })
      const queue = toQueue("q/", all)
      for (const one of [...before, ...queue]) {
        const position = findPosition(queue, one)
        const judge = (holders: number) => position < 0 ? "gone" : position < holders ? "holds" : null
        assert.strictEqual(followed.judge(one, true), judge(1))
        assert.strictEqual(followed.judge(one, false), judge(holderCount(queue)))
      }
      before = queue
    }
  }).pipe(Random.withSeed(1)))

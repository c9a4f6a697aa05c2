/** I311 for jobs: after the loss of all replicas and their disks, the successor knows each job that has started. */
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { JobQueue } from "../../src/index.ts"

const makeQueue = JobQueue.make("numbers", Schema.Number, { attempts: 100 })

// fails-with: commits-before-the-upload
it.each([1, 2, 3, 4])("no job that has started is lost: seed %i", (seed) => {
  const world = new BucketWorld({ seed, expect: seed % 2 === 0 ? 1 : 3, settings: { takeoverAfter: 8 * T } })
  const { bucket, replicas } = world
  const random = replicas.world.random.fork("kills")
  const [started, finished] = [new Set<number>(), new Set<number>()]
  let added = 0
  const serve = (isLast: boolean) =>
    Effect.scoped(Effect.gen(function*() {
      const queue = yield* makeQueue
      // Only the last cluster finishes jobs, so it must find all.
      yield* queue.work(({ data }) => {
        ;(isLast ? finished : started).add(data)
        return isLast ? Effect.void : Effect.never
      }, { concurrency: 100, leaseTtl: 5 * T })
      return yield* isLast
        ? Effect.never
        : Effect.forever(Effect.delay(Effect.ignore(Effect.suspend(() => queue.add(++added))), T / 5))
    }))
  bucket.faults = { ...bucket.faults, delayMs: [5, 200] }
  for (let left = 3; left >= 0; left--) {
    world.kill()
    world.add(replicas.expect)
    world.awaitServing(60 * T)
    for (const node of replicas.all) node.fork(serve(left === 0))
    replicas.run(left === 0 ? 40 * T : random.between(2 * T, 4 * T))
  }
  assert.isAbove(started.size, 5)
  assert.includeMembers([...finished], [...started])
})

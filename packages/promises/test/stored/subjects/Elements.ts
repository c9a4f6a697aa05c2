/** A `PersistedQueue` with elements that are completed, have failed, were running, wait, and are delayed. */
import { DistKvPersistedQueue } from "@distkv/effect"
import { Deferred, Effect, Layer, Schema, Scope } from "effect"
import { PersistedQueue } from "effect/persistence"
import assert from "node:assert/strict"
import { endLeases, farMs, type Part, type Subject } from "../Subject.ts"

const layer = DistKvPersistedQueue.layer({ leaseTtl: farMs })

const makeQueue = (part: Part, maxAttempts: number) =>
  PersistedQueue.make({ name: `letters-${part}`, schema: Schema.String, maxAttempts })

export const subject: Subject = {
  write: ({ has, run }, part) =>
    run(Effect.gen(function*() {
      // The scope stays open, so that the claim is still held when the process is killed.
      const queue = yield* Effect.provide(makeQueue(part, 1), yield* Layer.buildWithScope(layer, Scope.makeUnsafe()))
      const offer = (id: string) => queue.offer(id, { id })
      yield* Effect.andThen(offer("completed"), queue.take(Effect.succeed))
      yield* Effect.andThen(offer("failed"), Effect.flip(queue.take(() => Effect.fail("refused"))))
      yield* offer("running")
      const taken = yield* Deferred.make<void>()
      yield* Effect.forkDetach(queue.take(() => Effect.andThen(Deferred.succeed(taken, undefined), Effect.never)))
      yield* Deferred.await(taken)
      yield* offer("waiting")
      if (has("0.3.0")) yield* queue.offer("delayed", { id: "delayed", delay: farMs })
    })),

  check: async (site, part) => {
    const { has, isRestored } = site
    const managed = (await site.connect()).queue(`letters-${part}`)
    const [running, delayed] = [isRestored ? 0 : 1, has("0.3.0") ? 1 : 0]
    assert.deepEqual(await managed.counts(), { waiting: 2 - running, delayed, running, failed: 1 })
    const { jobs: [failed] } = await managed.failed()
    assert.deepEqual([failed?.data, failed?.cause?.includes("refused")], ["failed", has("0.3.0") || undefined])
    assert.deepEqual([await managed.retry("failed"), await managed.runNow("delayed")], [true, has("0.3.0")])
    await endLeases(site, `queue/letters-${part}/claim/`)
    const taken = await site.run(Effect.provide(
      Effect.gen(function*() {
        const queue = yield* makeQueue(part, 5)
        yield* queue.offer("a duplicate", { id: "completed" })
        return yield* Effect.replicateEffect(queue.take(Effect.succeed), 3 + delayed)
      }),
      layer
    ))
    assert.deepEqual(taken.toSorted(), [...has("0.3.0") ? ["delayed"] : [], "failed", "running", "waiting"])
    assert.deepEqual(await managed.counts(), { waiting: 0, delayed: 0, running: 0, failed: 0 })
  }
}

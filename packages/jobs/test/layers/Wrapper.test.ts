/** A service that is wrapped as `{ ...kv, set }` sees the writes of all that is built on it. */
import { Collection, Counter, DistKv, DistKvLayer, Transaction } from "@distkv/core"
import { findNodeCalls } from "@distkv/core/internal"
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Schema, type Scope } from "effect"
import { JobQueue } from "../../src/index.ts"

const writes: Readonly<Record<string, Effect.Effect<unknown, unknown, DistKv | Scope.Scope>>> = {
  "a collection": Effect.flatMap(Collection.make("c/", Schema.Number), (numbers) => numbers.set("a", 1)),
  "a counter": Counter.increment("n"),
  "a transaction": Transaction.run((tx) => tx.set("a", "1")),
  "a queue": Effect.flatMap(JobQueue.make("q", Schema.Null), (queue) => queue.add(null))
}

it.live.each(Object.keys(writes))("%s does not bypass a wrapper", (name) =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    // This fills whatever is cached for the store itself.
    yield* writes[name]!
    const { revision } = yield* kv.list()
    const refuse = (): Effect.Effect<never> => Effect.die("refused by the wrapper")
    const wrapper = { ...kv, set: refuse, setMany: refuse, txn: refuse }
    assert.isTrue(Exit.hasDies(yield* Effect.exit(Effect.provideService(writes[name]!, DistKv, wrapper))))
    assert.strictEqual((yield* kv.list()).revision, revision)
    assert.isUndefined(findNodeCalls(wrapper))
  }).pipe(Effect.scoped, Effect.provide(DistKvLayer.memory)))

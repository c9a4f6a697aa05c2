/** One credential of a server fills the node's queues, and others are served all the same. */
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Layer, Scope, Stream } from "effect"
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "../../src/index.ts"
import { type Backend, backendFor } from "../../src/internal.ts"
import { EntriesPage } from "../../src/node/EntriesPage.ts"
import { maxCopiesOfShare } from "../../src/service/admission/Share.ts"

const node = DistKvLayer({
  start: "bootstrap",
  electionTimeout: 150,
  heartbeat: 30,
  limits: { pendingReads: 40, pendingWrites: 40, pendingBytes: 40_000 }
})
  .pipe(
    Layer.provide([
      MemoryTransport.layerAlone,
      MemoryLogStore.layer,
      MemoryStateStore.layer,
      Layer.succeed(EntriesPage, 1)
    ])
  )

const test = (
  name: string,
  check: (first: Backend, second: Backend, kv: DistKv["Service"]) => Effect.Effect<void, unknown, Scope.Scope>
) =>
  it.live(name, () =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      yield* kv.setMany([["a", ""], ["b", ""]])
      const [first, second] = ["first", "second"].map((name) =>
        backendFor(kv, Effect.runFork).restrict({ name, role: "write", prefixes: [] }, `SHA256:${name}`)!
      )
      yield* check(first!, second!, kv)
    }).pipe(Effect.scoped, Effect.provide(node)))

/** Makes 100 calls in one turn, and returns how many were admitted. */
const countAdmitted = (call: (done: (exit: Exit.Exit<unknown, { readonly _tag: string }>) => void) => void): number => {
  let refused = 0
  for (let i = 0; i < 100; i++) call((exit) => void (Exit.isFailure(exit) && refused++))
  return 100 - refused
}

// fails-with: one-queue-for-all-credentials
test(
  "a credential has at most as many waiting reads and writes as stay free",
  (first, second, kv) =>
    Effect.gen(function*() {
      const waiting = { minRevision: 999, timeout: "1 minute" } as const
      assert.deepStrictEqual([first, second].map((one) => countAdmitted((done) => one.get("a", waiting, done))), [
        20,
        10
      ])
      yield* kv.get("a")
      for (const [bytes, expected] of [[1, [20, 10]], [4900, [5, 2]], [1, [20, 10]]] as const) {
        const value = new Uint8Array(bytes)
        assert.deepStrictEqual([first, second].map((one) => countAdmitted((done) => one.set("a", value, {}, done))), [
          ...expected
        ])
        yield* kv.set("a", "")
      }
    })
)

test(
  "a credential copies a limited number of large ranges at once, and further ones wait",
  (first, second) =>
    Effect.gen(function*() {
      const held = yield* Scope.fork(yield* Effect.scope)
      for (let i = 0; i < maxCopiesOfShare; i++) yield* Scope.provide(first.copy({}), held)
      assert.strictEqual((yield* Effect.flip(first.copy({ timeout: 200 })))._tag, "Overloaded")
      yield* Effect.all([second.copy({}), first.copy({ prefix: "a" })])
      const [{ entries }] = yield* Effect.all([first.copy({}), Scope.close(held, Exit.void)], { concurrency: 2 })
      assert.lengthOf(yield* Stream.runCollect(entries), 2)
    })
)

// fails-with: serves-shares-in-order-of-arrival
test("a watch does not wait for thousands of another credential", (first, second, kv) =>
  Effect.gen(function*() {
    const told: Array<Backend> = []
    const watch = Effect.fnUntraced(function*(backend: Backend) {
      const feed = backend.feed({ key: "a" })
      if ("_tag" in feed) return yield* feed
      yield* Effect.addFinalizer(() => Effect.sync(() => feed.close()))
      yield* Stream.runDrain(feed.begin())
      feed.ask(() => void told.push(backend))
    })
    for (let i = 0; i < 3000; i++) yield* watch(first)
    yield* watch(second)
    yield* kv.set("a", "changed")
    while (told.length <= 3000) yield* Effect.yieldNow
    assert.isBelow(told.indexOf(second), 1000)
  }))

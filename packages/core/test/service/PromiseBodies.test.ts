/** Callers without types pass async functions and Promises where Effects belong. */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Logger, Option } from "effect"
import { DistKv, DistKvLayer } from "../../src/index.ts"

type Store = DistKv["Service"]

const withStore = <E>(name: string, check: (kv: Store) => Effect.fn.Return<void, E>) =>
  it.live(
    name,
    () => DistKv.use((kv) => Effect.gen(() => check(kv))).pipe(Effect.provide([DistKvLayer.memory, Logger.layer([])]))
  )

const refusal = (call: Effect.Effect<unknown, { readonly _tag: string; readonly message: string }>) =>
  Effect.map(Effect.flip(call), ({ _tag, message }) => `${_tag}: ${message}`)

const guards = (kv: Store) =>
  [kv.withLock("l"), kv.whileLeader("l")] as unknown as ReadonlyArray<
    (body: unknown) => Effect.Effect<unknown, { readonly _tag: string; readonly message: string }>
  >

withStore("an async function or a Promise is refused before anything runs or is written", function*(kv) {
  const { revision } = yield* kv.list()
  let runs = 0
  const work = async () => [runs++, null]
  for (const body of [work, work.bind(null), Promise.resolve()]) {
    for (const call of [...guards(kv), (f: unknown) => kv.modify("k", f as never)]) {
      assert.match(yield* refusal(call(body)), /^InvalidRequest: .*"distkv\/promises"/)
    }
  }
  for (const body of [undefined, "text", function*() {}, async function*() {}]) {
    for (const guard of guards(kv)) assert.match(yield* refusal(guard(body)), /^InvalidRequest: .*must be an Effect/)
  }
  assert.deepStrictEqual([runs, (yield* kv.list()).revision], [0, revision])
})

withStore("a plain function that returns a Promise keeps the lock until that has settled", function*(kv) {
  for (const end of ["resolve", "reject"] as const) {
    const [started, work] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const body = () => {
      started.resolve()
      return work.promise
    }
    const holder = yield* Effect.forkChild(refusal(guards(kv)[0]!(body)))
    yield* Effect.promise(() => started.promise)
    assert.strictEqual((yield* Effect.flip(Effect.scoped(kv.lock("l", { wait: "50ms" }))))._tag, "LockTimeout")
    // On a busy machine, that wait also runs out if the lock is free.
    assert.isTrue(Option.isNone(yield* Effect.scoped(kv.tryLock("l"))))
    assert.isUndefined(holder.pollUnsafe())
    work[end]()
    assert.match(yield* Fiber.join(holder), /^InvalidRequest: .*was started.*"distkv\/promises"/)
    assert.isTrue(Option.isSome(yield* Effect.scoped(kv.tryLock("l"))))
  }
})

withStore("a function that returns the wrong thing is told what to return", function*(kv) {
  for (const guard of guards(kv)) assert.match(yield* refusal(guard(() => 1)), /^InvalidRequest: .*must be an Effect/)
  for (const later of [Promise.resolve([1, "delete"]), Effect.succeed([1, "delete"])]) {
    assert.match(yield* refusal(kv.modify("k", () => later as never)), /^InvalidRequest: .*at once/)
  }
})

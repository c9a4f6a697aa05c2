/** Calls of a service whose node is replaced. Nodes in memory stand for the old and the new one. */
import { assert, it } from "@effect/vitest"
import { Clock, Context, Effect, Fiber, Layer, Stream } from "effect"
import { NoLeader, OutcomeUnknown, Shutdown, StorageFailed, type WriteError } from "../../src/DistKvError.ts"
import { refusalText } from "../../src/domain/Identity.ts"
import { DistKv, DistKvLayer } from "../../src/index.ts"
import { outdatedData } from "../../src/node/OutdatedData.ts"
import { accessOf } from "../../src/service/access/Access.ts"
import { follow } from "../../src/service/backend/Following.ts"
import { Replacement } from "../../src/service/backend/Replacement.ts"

const outdated = outdatedData("a test says so")
const rolledBack = new NoLeader({ message: refusalText.rolledBack })

/** The old node answers each `set` with `error`. */
const setUp = Effect.fnUntraced(function*(error: WriteError, replacesRolledBack = true) {
  const fresh = Context.get(yield* Layer.build(DistKvLayer.memory), DistKv)
  let current: DistKv["Service"] = { ...fresh, set: () => Effect.fail(error) }
  const replacement = new Replacement(yield* Clock.Clock, replacesRolledBack)
  const kv = follow(() => current, Effect.never, replacement)
  const startNew = () => {
    current = fresh
    replacement.enter("started")
  }
  return { fresh, kv, replacement, startNew }
})

const begin = Effect.forkChild({ startImmediately: true })

it.live.each([outdated, rolledBack, new Shutdown()])(
  "writes that were refused with $_tag reach the new node before later ones",
  (error) =>
    Effect.gen(function*() {
      const { kv, replacement, startNew } = yield* setUp(error)
      const first = yield* begin(kv.set("k", "1"))
      replacement.enter("stopped")
      const second = yield* begin(kv.set("k", "2"))
      const watched = yield* begin(Stream.runHead(kv.watch({ key: "k" })))
      startNew()
      yield* kv.status
      assert.isUndefined(first.pollUnsafe())
      replacement.enter("serving")
      assert.isBelow((yield* Fiber.join(first)).revision, (yield* Fiber.join(second)).revision)
      assert.strictEqual((yield* Fiber.join(watched))._tag, "Some")
    })
)

// fails-with: repeats-unknown-writes
it.live.each([
  new OutcomeUnknown({ message: `the node stopped while the write was in progress: ${outdated.message}` }),
  new StorageFailed({ message: "the disk has failed" }),
  rolledBack
])(
  "a write that fails with $_tag is not repeated, if that may have had an effect or no node follows",
  (error) =>
    Effect.gen(function*() {
      const { fresh, kv, replacement, startNew } = yield* setUp(error, false)
      const write = yield* begin(Effect.flip(kv.set("k", "1")))
      replacement.enter("stopped")
      startNew()
      replacement.enter("serving")
      assert.strictEqual(yield* Fiber.join(write), error)
      assert.isEmpty((yield* fresh.list()).entries)
    })
)

it.live("a call waits no longer than its timeout, and has no effect later", () =>
  Effect.gen(function*() {
    const { fresh, kv, replacement, startNew } = yield* setUp(outdated)
    replacement.enter("stopped")
    assert.strictEqual((yield* Effect.flip(kv.set("k", "1", { timeout: 5 })))._tag, "NoLeader")
    assert.strictEqual((yield* Effect.flip(kv.set("k", "1", { timeout: -1 })))._tag, "InvalidRequest")
    startNew()
    replacement.enter("serving")
    assert.isEmpty((yield* fresh.list()).entries)
  }))

it.live("waiting calls get the old node's error if no new one comes", () =>
  Effect.gen(function*() {
    const { kv, replacement } = yield* setUp(outdated)
    replacement.enter("stopped")
    const write = yield* begin(Effect.flip(kv.set("k", "1", { timeout: "1 minute" })))
    replacement.enter("over")
    assert.strictEqual(yield* Fiber.join(write), outdated)
  }))

it.live("a wrapper of the service keeps the node's tokens, so that its server requires them", () =>
  Effect.gen(function*() {
    const { fresh, kv } = yield* setUp(outdated)
    assert.isDefined(accessOf(fresh))
    assert.strictEqual(accessOf({ ...kv }), accessOf(fresh))
  }))

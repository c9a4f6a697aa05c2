/** The order of one connection's writes. */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Latch } from "effect"
import { onFrames } from "./MemoryFrames.ts"

const options = { timeout: "1 minute" } as const
const start = Effect.forkChild({ startImmediately: true })

// fails-with: small-frame-overtakes-a-large-write
it.live("a large write holds up later writes to its key, and no others", () =>
  onFrames(function*({ connect }) {
    const { kv } = yield* connect()
    const [large, same, other] = yield* Effect.all(
      [kv.set("k", new Uint8Array(900_000), options), kv.delete("k", options), kv.set("other", "", options)],
      { concurrency: "unbounded" }
    )
    assert.isTrue(same.deleted)
    assert.isBelow(other.revision, large.revision)
  }))

it.live("a write goes on if the large one in front of it is refused", () =>
  onFrames(function*({ connect }) {
    const { kv } = yield* connect()
    const large = yield* start(Effect.flip(kv.set("k", new Uint8Array(3_000_000), options)))
    assert.isTrue((yield* kv.set("k", "small", options)).created)
    assert.strictEqual((yield* Fiber.join(large))._tag, "InvalidRequest")
  }))

// fails-with: write-overtakes-the-wait-for-tokens
it.live("a write stays behind one that waits for the node's tokens", () =>
  onFrames(function*({ connect, gate }) {
    const { kv } = yield* connect()
    const caughtUp = yield* Latch.make()
    gate.isInDoubt = () => true
    gate.catchUp = () => {
      gate.isInDoubt = () => false
      return caughtUp.await
    }
    yield* start(kv.set("k", "v", options))
    const later = yield* start(kv.delete("k", options))
    yield* kv.get("first", options)
    yield* caughtUp.open
    assert.isTrue((yield* Fiber.join(later)).deleted)
  }))

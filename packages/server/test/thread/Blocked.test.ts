/** A service blocks its event loop while its node leads. */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { makeGroup } from "../replicas/Replicas.ts"
import { blockDuring } from "./Threads.ts"

it.live("a leader goes on while its service is blocked for 3 s, and the service loses its lock", () =>
  Effect.gen(function*() {
    const group = yield* makeGroup()
    const start = group.start({ thread: true, electionTimeout: "1 second", heartbeat: 100 })
    const [first, second, third] = yield* Effect.all([start, start, start], { concurrency: "unbounded" })
    yield* Effect.forEach([first, second, third], ({ ready }) => ready)
    const { kv, nodeId } = first
    yield* kv.transferLeadership(nodeId, { timeout: "1 minute" })
    const lock = yield* kv.lock("job", { ttl: "2 seconds", timeout: "1 minute" })
    const { term } = yield* kv.status
    const waiting = yield* Effect.forkChild(
      Effect.all([kv.set("a", "1", { timeout: 2500 }), kv.list({ consistency: "stale", timeout: 10 })], {
        concurrency: 2
      }),
      { startImmediately: true }
    )
    // The calls leave at the end of a turn.
    for (let turn = 0; turn < 3; turn++) yield* Effect.yieldNow

    yield* blockDuring("outlast", second.url)

    // Their deadlines have passed, but their answers came in time.
    yield* Fiber.join(waiting)
    yield* lock.lost
    for (const replica of [first, second, third]) {
      const status = yield* replica.kv.status
      assert.deepStrictEqual([status.leader, status.term], [nodeId, term])
    }

    yield* lock.release
    yield* first.stop
    yield* kv.stopped
    assert.include(first.logged.join("\n"), "Leader -> Follower", "it hands over before it closes")
  }))

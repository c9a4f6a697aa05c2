/** A connection with more calls than its credential's share or time allows. */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { vi } from "vitest"
import { Ticket } from "../../src/access/admission/Ticket.ts"
import type { Caller } from "../../src/access/Caller.ts"
import { findOutcome, until } from "./Clients.ts"
import { onFrames } from "./MemoryFrames.ts"

const patient = { timeout: 60_000 }

// fails-with: frames-have-no-reserve
it.live("a credential whose share is used up still renews and revokes its lease", () =>
  onFrames(function*({ connect, gate, kv: store }) {
    const { kv } = yield* connect()
    const { id } = yield* kv.leases.grant({ ttl: "1h" }, patient)
    const flood = new Ticket((gate.identify({}, undefined) as Caller).account)
    while (flood.take("lightCalls", 1) === null) continue
    const calls = [kv.set("k", "v", patient), kv.leases.keepAlive(id, patient), kv.leases.revoke(id, patient)]
    assert.deepStrictEqual(yield* Effect.all(calls.map(findOutcome)), ["Overloaded", "ok", "ok"])
    assert.deepInclude(yield* Effect.flip(kv.get("k")), { reason: "quota" })
    const { overloaded, overloadedBy } = yield* store.metrics
    assert.deepStrictEqual([overloaded, overloadedBy?.quota], [2, 2])
  }))

// fails-with: begins-calls-after-their-timeout
it.live("a call that has used up its timeout behind others is refused, unless it releases something", () =>
  onFrames(function*({ connect, gate, kv: store, pools }) {
    const { kv } = yield* connect()
    const { slices } = (gate.identify({}, undefined) as Caller).account
    const held: Array<() => void> = []
    const run = vi.spyOn(slices, "runSoon").mockImplementation((work) => void held.push(work))
    yield* Effect.addFinalizer(() => Effect.sync(() => vi.restoreAllMocks()))
    yield* Effect.forkChild(kv.set("ahead", "v", patient))
    yield* until(() => held.length > 0)
    const calls = [kv.set("late", "v", { timeout: 30_000 }), kv.delete("first", { timeout: 30_000 })]
    const outcomes = yield* Effect.forkChild(Effect.all(calls.map(findOutcome), { concurrency: 2 }))
    yield* until(() => pools.bodyBytes.used > 0)
    run.mockRestore()
    const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 31_000)
    for (const work of held) work()
    clock.mockRestore()
    assert.deepStrictEqual(yield* Fiber.join(outcomes), ["Overloaded", "ok"])
    assert.strictEqual(yield* findOutcome(store.get("late")), "KeyNotFound")
  }))

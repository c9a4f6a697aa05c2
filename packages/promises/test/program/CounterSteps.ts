/** Counters. */
import { assert } from "vitest"
import type { Steps } from "./Step.ts"

const options = { timeout: "60s" } as const

export const counterSteps: Steps = {
  counters: async ({ Op, draw, kv, own, see }) => {
    for (const by of [undefined, 0, draw.random.int(-9, 9), -(2 ** 52), -Number.MAX_SAFE_INTEGER, 0.5]) {
      await see(kv.increment(own, { ...draw.options(), by }))
    }
    await see(kv.increment(`${own}timed`, { ...draw.options(), window: "1h" }))
    await see(
      kv.txn({ then: [Op.increment(own), Op.get(own), Op.increment(`${own}new`, { by: -2, window: "1h" })] }, options)
    )
    const idempotencyKey = { ...await kv.openSession(options), sequence: 1 }
    const first = await kv.increment(`${own}timed`, { ...options, idempotencyKey })
    assert.deepStrictEqual(await kv.increment(`${own}timed`, { ...options, idempotencyKey }), first)
  },

  "increments that are not awaited": async ({ kv, own }) => {
    const add = (by: number) => kv.increment(own, { ...options, by })
    const calls = [add(1), add(2), kv.set(own, "10", options), add(-1), add(5), kv.delete(own, options), add(7)]
    const values = (await Promise.all(calls)).flatMap((result) => "value" in result ? result.value : [])
    assert.deepStrictEqual(values, [1, 3, 9, 14, 7])
  }
}

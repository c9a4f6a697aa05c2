/** Operators learn of a token's end before its clients do. */
import { assert, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { dayMs, warnOfExpiringTokens } from "../../src/access/Expiry.ts"
import { logInto } from "../network/ReachableNode.ts"
import { onGuarded, operator } from "./Guarded.ts"

it.effect("the log names a token daily in the last sixth of its life", () =>
  Effect.gen(function*() {
    const lines: Array<string> = []
    const common = { role: "read", prefixes: [], hash: "", createdAt: -11 * dayMs } as const
    const all = Object.entries({ shop: 2.5 * dayMs, later: 90 * dayMs, endless: null, expired: -1 })
      .map(([name, expiresAt]) => ({ ...common, name, expiresAt }))
    yield* Effect.forkScoped(Effect.provide(warnOfExpiringTokens({ all: () => all }), logInto(lines)))
    const counts: Array<number> = []
    for (const hours of [5, 2, 22, 2]) {
      yield* TestClock.adjust(hours * 3_600_000)
      counts.push(lines.length)
    }
    assert.deepStrictEqual(counts, [0, 1, 1, 2])
    assert.include(lines[1], "these tokens expire soon: shop on 1970-01-03T12:00:00.000Z. Give")
  }))

it.live("the metrics have the next end of a token, and count those that are near it", () =>
  onGuarded(function*({ ask, tokens }) {
    const end = 1000 * Math.round(Date.now() / 1000) + 90 * dayMs
    yield* tokens.create({ name: "later", role: "read", expiresAt: new Date(end + 90 * dayMs) })
    yield* tokens.create({ name: "shop", role: "read", expiresAt: new Date(end) })
    const scrape = Effect.map(ask(operator, "GET /metrics"), ({ text }) => text.match(/^distkv_token.*/gm))
    const next = `distkv_token_expiry_timestamp_seconds ${end / 1000}`
    assert.deepStrictEqual(yield* scrape, [next, "distkv_tokens_expiring 0"])
    yield* Effect.acquireRelease(
      Effect.sync(() => vi.useFakeTimers({ toFake: ["Date"], now: end - dayMs })),
      () => Effect.sync(vi.useRealTimers)
    )
    assert.deepStrictEqual(yield* scrape, [next, "distkv_tokens_expiring 1"])
  }))

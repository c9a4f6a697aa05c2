/** Both ends of a connection switch Nagle's algorithm off. */
import { TransportStation } from "@distkv/simulator/internal"
import { assert, beforeAll, it } from "@effect/vitest"
import { Effect } from "effect"
import { syncBuiltinESMExports } from "node:module"
import net from "node:net"
import { vi } from "vitest"
import { makeConnected } from "./support/connected.ts"

beforeAll(() => {
  const spies = [vi.spyOn(net, "connect"), vi.spyOn(net, "createServer")]
  syncBuiltinESMExports()
  return () => {
    for (const spy of spies) spy.mockRestore()
    syncBuiltinESMExports()
  }
})

// With it, and with delayed acknowledgements, the second of two small writes waits for 40 ms.
it.live("connections between nodes send small packets without delay", () =>
  Effect.gen(function*() {
    const { one, other } = yield* makeConnected()
    TransportStation.say(one, other, TransportStation.vote(1))
    yield* TransportStation.until("the message arrives", () => other.heard.length === 1)
    for (const made of [vi.mocked(net.connect), vi.mocked(net.createServer)]) {
      assert.isNotEmpty(made.mock.calls)
      for (const [options] of made.mock.calls) assert.propertyVal(options, "noDelay", true)
    }
  }))

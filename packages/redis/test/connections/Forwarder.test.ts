/** The packets of a replica. The test plays the owner. */
import { Effect } from "effect"
import { assert, it } from "vitest"
import { Forwarder } from "../../src/connections/Forwarder.ts"
import { type Channel, Channels } from "../../src/forwarding/Channels.ts"
import type { ToOwner } from "../../src/forwarding/Messages.ts"
import { decodePacket, encodePacket } from "../../src/forwarding/Packets.ts"
import { largestBudget } from "../../src/protocol/MemoryBudget.ts"

it("large replies are confirmed at once, and never on a later channel", async () => {
  const channels = new Channels()
  const host = { budget: largestBudget, fork: Effect.runSync, now: () => 0, outageTimeoutMs: 30_000 }
  const forwarder = new Forwarder(channels, 1, host)
  const got: Array<string> = []
  let channel!: Channel
  channels.addLoopback("n1")
  channels.accept = (accepted) => {
    channel = accepted
    const receive = (packet: Uint8Array) =>
      got.push(...(decodePacket(packet) as Array<ToOwner>).map(({ _tag }) => _tag))
    return { receive, closed: () => {} }
  }
  const settle = Effect.replicateEffect(Effect.yieldNow, 10)
  const join = Effect.gen(function*() {
    yield* Effect.forkChild(forwarder.forwardTo("n1"), { startImmediately: true })
    channel.send(encodePacket([{ _tag: "Welcome", isSeamless: false }]))
    yield* settle
  })
  const answer = () =>
    channel.send(encodePacket([{ _tag: "Output", id: 1, answered: 1, texts: ["v".repeat(2 ** 18)] }]))
  await Effect.runPromise(Effect.gen(function*() {
    yield* Effect.forkChild(forwarder.sendPackets)
    yield* join
    answer()
    yield* settle
    answer()
    channel.close()
    yield* settle
    yield* join
  }))
  assert.deepStrictEqual(got, ["Hello", "Confirm", "Hello"])
})

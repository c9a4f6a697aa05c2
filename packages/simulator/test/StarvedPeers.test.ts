/** What the simulated transport knows about a peer's shortage of CPU time, and for how long. */
import type { NodeId, OpenTransport } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Scope } from "effect"
import { addressOf, identityOf, membershipOf } from "../src/world/Founding.ts"
import type { SimHost } from "../src/world/SimHost.ts"
import { SimNetwork } from "../src/world/SimNetwork.ts"
import { SimWorld } from "../src/world/SimWorld.ts"

const T = 1000

interface Side {
  readonly host: SimHost
  readonly port: OpenTransport
  graceMs: number
}

interface Pair {
  readonly network: SimNetwork
  readonly sender: Side
  readonly receiver: Side
  /** Lets so many election timeouts pass. Returns whether n2 then takes n1 for starved. */
  readonly askAfter: (timeouts: number) => boolean
}

const open = (network: SimNetwork, id: string): Side => {
  const host = network.world.host(id)
  const timing = { electionTimeout: T, heartbeat: T / 10, graceMs: () => side.graceMs }
  const opening = network.transport(id as NodeId, addressOf(id), host).open(identityOf(id), () => {}, timing)
  const side: Side = { host, port: Effect.runSync(Scope.provide(opening, Scope.makeUnsafe())), graceMs: 0 }
  side.port.setMembership(membershipOf(["n1", "n2"]))
  return side
}

/** n1 has just become short of CPU time. */
const makePair = (): Pair => {
  const network = new SimNetwork(new SimWorld({ seed: 1 }))
  const [sender, receiver] = [open(network, "n1"), open(network, "n2")]
  sender.graceMs = T
  sender.port.flush()
  const askAfter = (timeouts: number): boolean => {
    network.world.run(timeouts * T)
    return receiver.port.isStarved!("n1" as NodeId)
  }
  return { network, sender, receiver, askAfter }
}

const silences: ReadonlyArray<readonly [string, (pair: Pair) => void]> = [
  ["frozen", ({ sender }) => sender.host.pause()],
  ["without power", ({ sender }) => sender.host.crash()],
  ["cut off", ({ network }) => network.partition(["n1"], ["n2"])]
]

describe("a peer's shortage of CPU time", () => {
  it("is known from its next ping until ten election timeouts after its end", () => {
    const { askAfter, sender } = makePair()
    assert.deepStrictEqual([0.1, 0.2, 20].map(askAfter), [false, true, true])
    sender.graceMs = 0
    assert.deepStrictEqual([9.5, 1].map(askAfter), [true, false])
  })

  it.each(silences)("is believed for three election timeouts while it is %s", (_, silence) => {
    const pair = makePair()
    pair.askAfter(1.1)
    silence(pair)
    assert.deepStrictEqual([2.8, 0.2].map(pair.askAfter), [true, false])
  })

  it("is believed for longer by a node that is short of CPU time itself", () => {
    const { askAfter, receiver, sender } = makePair()
    askAfter(1.1)
    receiver.graceMs = 2 * T
    sender.host.pause()
    assert.deepStrictEqual([4.8, 0.2].map(askAfter), [true, false])
  })

  it("is forgotten when the link closes, and announced on the next only if it lasts", () => {
    const { askAfter, network, sender } = makePair()
    askAfter(1.1)
    network.closedLinks.reset("n1", "n2", T / 2)
    assert.deepStrictEqual([0.05, 1].map(askAfter), [false, true])
    sender.graceMs = 0
    network.closedLinks.reset("n1", "n2", T / 2)
    assert.deepStrictEqual([0.05, 1].map(askAfter), [false, false])
  })
})

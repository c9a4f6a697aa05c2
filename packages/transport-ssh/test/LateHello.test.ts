import { encodeMessage } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { encodeHello } from "../src/wire/Hello.ts"
import { frameKind } from "../src/wire/SshWire.ts"
import { authenticate, frame, helloOf, openChannel, settled } from "./support/raw.ts"
import { makeTarget } from "./support/target.ts"

const { clusterA, vote } = TransportStation

it.live("a joining peer's first hello on one lane may be read after its second hello on another", () =>
  Effect.gen(function*() {
    const { node, port, station, trusted } = yield* makeTarget({ electionTimeout: 60_000 })
    const { client, closed } = yield* authenticate(port, trusted)
    const before = helloOf("n2")
    const control = yield* openChannel(client, "control")
    control.write(frame(frameKind.hello, encodeHello({ ...before, clusterId: clusterA })))
    const raft = yield* openChannel(client, "raft")
    raft.write(frame(frameKind.hello, encodeHello(before)))
    raft.write(frame(frameKind.message, encodeMessage(vote(1))))
    yield* settled(() => closed() || station.heard.length > 0)
    assert.lengthOf(station.heard, 1, node.logged.join("\n"))
  }))

/** All contract tests of a transport Layer. */
import { MemoryLogStore, MemoryStateStore, type OpenTransport, Transport } from "@distkv/core"
import { Context, Effect, Layer, type Scope } from "effect"
import { expectEqual } from "../laws/StoreLaw.ts"
import { transportLaws } from "../laws/TransportLaws.ts"
import { clusterA, identityOf, start, type Station, type TransportHarness } from "../laws/TransportStation.ts"
import { expectReplication, patiently, startCluster } from "./Cluster.ts"
import {
  type MissingPart,
  type OptionalPart,
  type RegisterTest,
  registerTests,
  runCheck,
  temporaryDirectory
} from "./ContractTest.ts"

/** The transport that `testTransport` tests. */
export interface TransportUnderTest {
  /**
   * Makes the transport of one node, which may keep its key in the directory. It must listen on a free port, or on the
   * `raftPort` of the identity with which it is opened.
   */
  readonly layer: (directory: string) => Layer.Layer<Transport, unknown>
  /** Makes the nodes of one test trust each other's keys. It gets their empty directories, before any `layer`. */
  readonly trust?: ((directories: ReadonlyArray<string>) => Effect.Effect<void, unknown>) | undefined
}

type TransportPart = "meetings" | "meetings.isDown" | "identify" | "level"
type Check = Effect.fn.Return<void, unknown, Scope.Scope>

const findParts = ({ identify, level, meetings }: OpenTransport): Record<TransportPart, OptionalPart> => ({
  "meetings": {
    isPresent: meetings !== undefined,
    consequence: "nodes cannot start with peers, and must join by hand"
  },
  "meetings.isDown": {
    isPresent: meetings?.isDown !== undefined,
    consequence: "a replica that shuts down cannot tell a dead voter from a silent one"
  },
  "identify": { isPresent: identify !== undefined, consequence: "members.add does not check the node at the address" },
  "level": { isPresent: level !== undefined, consequence: "only the leader learns which members have been upgraded" }
})

const makeHarness = ({ layer, trust }: TransportUnderTest): TransportHarness => ({
  transports: Effect.fnUntraced(function*(count: number) {
    const directories = yield* Effect.replicateEffect(temporaryDirectory, count)
    if (trust !== undefined) yield* trust(directories)
    const contexts = yield* Effect.forEach(directories, (directory) => Layer.build(Layer.fresh(layer(directory))))
    return contexts.map((context) => Context.get(context, Transport))
  }, Effect.orDie)
})

/** Starts a member, and a node that belongs to no cluster yet. */
const startPair = Effect.fnUntraced(function*(
  harness: TransportHarness
): Effect.fn.Return<readonly [Station, Station], unknown, Scope.Scope> {
  const [one, other] = yield* harness.transports(2)
  return [yield* start(one!, identityOf("n1", clusterA)), yield* start(other!, identityOf("n2", null))]
})

const checkMeetings = Effect.fnUntraced(function*(harness: TransportHarness): Check {
  const [one, other] = yield* startPair(harness)
  for (const { id, open, transport } of [other, one]) {
    open.meetings!.answer((publicKey, request, reply) => reply(`${id} got ${request} from ${publicKey}`))
    const [address] = yield* one.open.meetings!.resolve(open.address)
    const met = yield* one.open.meetings!.meet(address!, "hello", patiently.timeout)
    yield* expectEqual("the reply", met.reply, `${id} got hello from ${one.transport.publicKey}`)
    yield* expectEqual("the key of the node that replied", met.publicKey, transport.publicKey)
  }
})

const checkIdentify = Effect.fnUntraced(function*(harness: TransportHarness): Check {
  const [one, { identity, open: { address }, transport }] = yield* startPair(harness)
  const { clusterId, incarnation, nodeId } = yield* one.open.identify!(address, transport.publicKey, patiently.timeout)
  yield* expectEqual("the identity", [nodeId, incarnation, clusterId], [identity.nodeId, identity.incarnation, null])
  const refusal = yield* Effect.flip(one.open.identify!(address, one.transport.publicKey, patiently.timeout))
  yield* expectEqual("the error for another key", refusal._tag, "MembershipRejected")
})

const checkCluster = Effect.fnUntraced(function*(harness: TransportHarness): Check {
  const ports = (yield* harness.transports(3)).map((transport) =>
    Layer.mergeAll(Layer.succeed(Transport, transport), MemoryLogStore.layer, MemoryStateStore.layer)
  )
  yield* expectReplication(yield* startCluster(ports))
})

/**
 * Registers all contract tests of a transport with Vitest or `node:test`. Await it at the top of a test file.
 *
 * It opens the transport once to find its optional members. It skips the tests of missing ones, and logs and returns
 * what a node lacks without them.
 */
export const testTransport = async (
  test: RegisterTest,
  transport: TransportUnderTest
): Promise<ReadonlyArray<MissingPart>> => {
  const harness = makeHarness(transport)
  const parts = await runCheck(Effect.map(startPair(harness), ([{ open }]) => findParts(open)))
  return registerTests<TransportPart>(test, "transport", parts, [
    ...transportLaws.map(({ check, name }) => ({ name: `transport: ${name}`, check: check(harness) })),
    {
      name: "transport: a discovery handshake carries a request, its reply and both keys, also to the node itself",
      needs: ["meetings"],
      check: checkMeetings(harness)
    },
    {
      name: "transport: identify names the node at an address, and refuses another key",
      needs: ["identify"],
      check: checkIdentify(harness)
    },
    { name: "cluster: three nodes join, and each reads the writes of the others", check: checkCluster(harness) }
  ])
}

/** A program of the first release that tests itself with `@distkv/core/testing`. */
import {
  DistKv,
  type Entry,
  entryOf,
  MemoryLogStore,
  MemoryStateStore,
  MemoryTransport,
  ownFeatures,
  type StateMeta,
  Transport
} from "@distkv/core"
import * as Testing from "@distkv/core/testing"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer } from "effect"
import { ownLog, ownState } from "./OwnPorts.ts"
import { ada, entry, fieldsWith, index, key, membership, revision } from "./Samples.ts"

/** A service on top of the store: numbers that are given out once. */
class Tickets extends Context.Service<Tickets, {
  readonly take: Effect.Effect<number, unknown>
}>()("Tickets") {
  static readonly layer = Layer.effect(
    Tickets,
    Effect.map(DistKv, (kv) => ({
      take: Effect.gen(function*() {
        const number = yield* kv.get("next").pipe(
          Effect.map(({ modRevision }) => modRevision),
          Effect.catchTag("KeyNotFound", () => Effect.succeed(revision(0)))
        )
        return (yield* kv.set("next", "", { ifRevision: number })).revision
      })
    }))
  )
}

const eachOnce = (): Testing.Property<Tickets["Service"]> => {
  const taken = new Set<number>()
  return {
    client: (tickets) =>
      Effect.map(tickets.take, (number) => {
        assert.isFalse(taken.has(number))
        taken.add(number)
      }),
    verify: (_, node) => Effect.sync(() => assert.match(node, /^n\d$/))
  }
}

describe("simulations", () => {
  it("run a service of the program's own", () => {
    const options: Testing.SimulateOptions<Tickets, Tickets["Service"]> = {
      seeds: 1,
      nodes: 3,
      faults: Testing.commonFaults,
      faultMs: 1000,
      settings: { limits: { logEntries: 10 } },
      tag: Tickets,
      service: Tickets.layer,
      clientsPerNode: 1,
      property: eachOnce
    }
    Testing.simulate(options)
    const broken = { ...eachOnce(), client: () => Effect.die("broken") }
    const replay = () => Testing.simulate({ ...options, only: 2, property: () => broken })
    assert.throws(replay, Testing.SimulationFailed, /broken[^]*simulate\(\{ only: 2/)
  })

  it("are driven step by step", () => {
    const options: Testing.SimClusterOptions = {
      seed: 1,
      nodes: 3,
      settings: Testing.defaultSimSettings,
      begin: "founded",
      fuzz: { preemptEvery: 500 },
      events: 100,
      replay: "again"
    }
    const cluster: Testing.SimCluster = Testing.SimCluster.make(options)
    cluster.start()
    const set = Effect.flatMap(DistKv, (kv) => kv.set("a", "1"))
    const first = cluster.leader() ?? assert.fail("no leader")
    cluster.call(first, set)
    cluster.isolate(first)
    cluster.until("another leader", () => ![null, first].includes(cluster.leader()))
    cluster.heal()
    const [n1 = ada, n2 = ada, n3 = ada] = cluster.ids
    cluster.partition([n1], [n2, n3])
    cluster.run(1000)
    cluster.heal()
    cluster.crash(n1)
    cluster.restart(n1)
    cluster.pause(n2)
    cluster.resume(n2)
    cluster.close(n3)
    cluster.restart(n3, true)
    cluster.converge()
    cluster.check()
    assert.isTrue(Exit.isSuccess(cluster.exit(n3, Effect.flatMap(DistKv, (kv) => kv.get("a")))))
    assert.isTrue(cluster.isConverged() && cluster.isMember(n1) && cluster.leaderServes())
    assert.isNotEmpty(cluster.timeline(10))
    const faults: Testing.NetworkFaults = Testing.calmNetwork()
    Object.assign(cluster.network.faults, faults, { dropChance: 0.1 })
    assert.strictEqual(cluster.node(n1).id, n1)
    assert.match(Testing.addressOf("n1"), /:\d+$/)
  })

  it("run plans, which a token names", () => {
    const overrides: Testing.PlanOverrides = { nodes: 3, faultMs: 1000, off: ["crash"], power: false }
    const plan: Testing.SimPlan = Testing.drawPlan(5, overrides)
    assert.strictEqual(Testing.tokenOf(plan), "5.n3.d1000.off-crash")
    assert.deepStrictEqual(Testing.planOf("5.n3.d1000.off-crash").classes, plan.classes)
    assert.include(Testing.replayCommand(plan), Testing.tokenOf(plan))
    // A plan that was written down by hand has the fields of then.
    const { begin, classes, clientsPerNode, diskMs, electionTimeoutMs, features, fuzz, hasReaders } = plan
    const { faultMs, heartbeatMs, network, nodes, pace, seed, settings, workload } = plan
    const report: Testing.SimReport = Testing.simulatePlan({
      ...{ begin, classes, clientsPerNode, diskMs, electionTimeoutMs, features, fuzz, hasCalm: false, hasReaders },
      ...{ faultMs, heartbeatMs, network, nodes, overrides, pace, seed, settings, workload }
    }, 50)
    assert.isNull(report.violation)
    const totals: Testing.CoverageTotals = {
      faults: new Map(),
      transitions: new Map(),
      meetings: new Map(),
      happenings: new Map()
    }
    const counted = new Map<string, number>()
    Testing.addCounts(counted, report.transitions)
    assert.isAbove(counted.size, 0)
    assert.isNotEmpty(Testing.missingFrom(totals, 1))
    const coverage = new Testing.Coverage()
    coverage.transition("start", "Follower")
    coverage.meeting("VoteRequest", "Leader")
    coverage.happened("install")
    assert.deepStrictEqual([...coverage.transitions.values(), ...coverage.meetings.values()], [1, 1])
    assert.includeMembers([...Testing.faultClasses], [...Testing.wholeRunClasses, ...Testing.commonFaults])
    assert.deepStrictEqual(Testing.clockRates(new Set<Testing.FaultClass>(["clockFar"])), [0.5, 2])
    const quiet: Testing.Pace = { stormMs: 10, quietMs: 5, stormEventMs: 1, quietEventMs: 1, quietCallMs: 1 }
    assert.deepStrictEqual([9, 10, 15].map((ms) => Testing.isQuiet(quiet, ms)), [false, true, false])
    const counts: Testing.NetworkCounts = Testing.noCounts()
    assert.strictEqual(counts.sent, 0)
    const random: Testing.Prng = Testing.makePrng(1)
    assert.deepStrictEqual([random.int(1, 1000), random.fork("a").int(1, 1000)], [691, 673])
  })
})

it("histories are judged by the models", () => {
  const read = (called: number, value: string): Testing.Operation<Testing.AppendInput, Testing.AppendOutput> => ({
    called,
    returned: called + 1,
    input: { op: "get", key: "a" },
    output: value
  })
  const put = { called: 0, returned: 1, input: { op: "put", key: "a", value: "1" }, output: null } as const
  const options: Testing.CheckOptions = { maxSteps: 1000 }
  const verdicts = ["1", "2"].map((value) =>
    Testing.checkLinearizable(Testing.appendModel, [put, read(2, value)], options)
  )
  assert.deepStrictEqual(verdicts.map(({ _tag }) => _tag), ["Linearizable", "Illegal"])
  const set: Testing.Operation<Testing.EntryInput, Testing.EntryOutput> = {
    called: 0,
    returned: 1,
    input: { op: "set", key: "a", value: "1", ifRevision: 0 },
    output: { _tag: "Set", revision: 1, created: true, previous: undefined }
  }
  const model: Testing.Model<Testing.EntryState, Testing.EntryInput, Testing.EntryOutput> = Testing.entryModel
  assert.strictEqual(Testing.checkLinearizable(model, [set])._tag, "Linearizable")
})

describe("the laws hold", () => {
  for (const { check, name } of Testing.logStoreLaws) {
    const log = ownLog()
    it.effect(`for a log of the program's own: ${name}`, () => check({ open: Effect.succeed(log), damage: null }))
  }
  for (const { check, name } of Testing.stateStoreLaws) {
    const state = ownState()
    it.effect(`for a state of the program's own: ${name}`, () => check({ open: Effect.succeed(state), damage: null }))
  }
  const harness: Testing.TransportHarness = {
    transports: (count) =>
      Effect.gen(function*() {
        const network = yield* Layer.build(MemoryTransport.network)
        const one = Effect.map(Layer.build(MemoryTransport.layer()), Context.get(Transport))
        return yield* Effect.all(Array.from({ length: count }, () => one)).pipe(Effect.provide(network))
      })
  }
  const [{ check, name }] = Testing.transportLaws as readonly [Testing.TransportLaw]
  it.live(`for a transport: ${name}`, () => check(harness))
  const { TransportStation } = Testing
  it.live("for stations, which the program starts itself", () =>
    Effect.gen(function*() {
      const [left, right] = yield* harness.transports(2)
      const ids = ["a", "b"].map((name) => TransportStation.identityOf(name, TransportStation.clusterA))
      const a: Testing.TransportStation.Station = yield* TransportStation.start(left!, ids[0]!)
      const b = yield* TransportStation.start(right!, ids[1]!)
      yield* TransportStation.connect(a, b)
      TransportStation.say(a, b, TransportStation.vote(1))
      yield* TransportStation.until("a message arrives", () => b.heard.length > 0)
      yield* TransportStation.expect("it is the vote", b.heard[0]?.message._tag === "VoteRequest")
      TransportStation.answerWith(b, { _tag: "Removed", id: ada })
      const answer = yield* a.open.call(b.open.address, TransportStation.joinOf(a), 5000)
      assert.strictEqual(answer._tag, "Removed")
      const members = TransportStation.membershipOf(TransportStation.memberOf(a)).members
      assert.deepStrictEqual([members.length, TransportStation.append(5).entries.length], [1, 1])
      assert.isAtLeast(TransportStation.samples(ada).length, 16)
      assert.notStrictEqual(TransportStation.clusterA, TransportStation.clusterB)
    }).pipe(Effect.scoped))
})

it("a state machine applies entries, is checkpointed, and is replaced by a snapshot", () => {
  const state = new MemoryStateStore.MemoryState()
  const store = MemoryStateStore.make(state)
  const machine = new Testing.StateMachine(store, null)
  const value = Uint8Array.of(1)
  const put = { _tag: "Put", key: key("a"), value, ifRevision: null, previous: false, leaseId: null } as const
  assert.strictEqual(machine.apply(entry(put, 1))._tag, "Put")
  assert.strictEqual(machine.apply(entry({ _tag: "OpenSession", owner: null }, 2))._tag, "SessionOpened")
  state.checkpoint(machine.freeze())
  machine.thaw()
  const found: Entry | undefined = machine.get(key("a"))
  assert.deepStrictEqual([found?.version, machine.applied, machine.checkpointed, machine.isDirty], [1, 2, 2, false])
  const meta: StateMeta = state.recover() ?? assert.fail("nothing was saved")
  const other = new Testing.StateMachine(store, null)
  other.replace()
  other.replaced(meta)
  assert.deepStrictEqual([other.revision, other.sessions.count, other.get(key("a"))?.version], [1, 1, 1])
  assert.strictEqual(new MemoryLogStore.MemoryLog().last, 0)
})

it("a repeated command leaves the same state on every store, before and after a checkpoint", () => {
  const value = Uint8Array.of(1)
  const session = { ...fieldsWith({ _tag: "NoOp" }), session: index(6), sequence: index(1), unacknowledged: index(1) }
  const put = { _tag: "Put", key: key("b"), value, previous: false, leaseId: null } as const
  const failing = (at: number) =>
    entryOf({ ...session, index: index(at), command: { ...put, ifRevision: revision(0) } })
  const written = [
    entry({ _tag: "Configure", membership: { ...membership, features: ownFeatures } }, 1),
    entry({ _tag: "Txn", puts: [{ key: key("a"), value }, { key: key("b"), value }] }, 2),
    entry({ _tag: "OpenSession", owner: null }, 3),
    failing(4),
    entry({ ...put, ifRevision: null }, 5)
  ]
  const digests = [ownState, () => MemoryStateStore.make(new MemoryStateStore.MemoryState())].flatMap((open) =>
    [false, true].map((isSaved) => {
      const store = open()
      const machine = new Testing.StateMachine(store, null)
      assert.strictEqual(written.map((one) => machine.apply(one)._tag)[3], "CompareFailed")
      if (isSaved) {
        Effect.runSync(store.checkpoint(machine.freeze()))
        machine.thaw()
      }
      machine.apply(failing(6))
      return machine.digest.current
    })
  )
  assert.isNumber(digests[0])
  assert.strictEqual(new Set(digests).size, 1)
})

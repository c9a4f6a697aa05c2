/** One wrong clock changes no time to live (I192). */
import { assert, describe, it } from "vitest"
import { beginCluster as begin, RedisCluster } from "../simulation/RedisCluster.ts"

const hourMs = 3_600_000
const ttlMs = 600_000

/** Sets a key, and returns a check that its time to live has followed the real time. */
const setLock = (cluster: RedisCluster, id: string): (via: string) => void => {
  assert.deepStrictEqual(cluster.ask(id, `SET lock ann PX ${ttlMs}`), ["+OK"])
  const began = cluster.sim.now
  return (via) => assert.closeTo(cluster.ask(via, "PTTL lock")[0] as number, ttlMs - (cluster.sim.now - began), 50)
}

const moveTo = (cluster: RedisCluster, id: string): void => {
  cluster.sim.converge()
  cluster.store(id, (kv) => kv.transferLeadership(id))
  assert.strictEqual(cluster.awaitOwner(), id)
}

describe.for([hourMs, -hourMs])("with a clock that is off by %i ms", (errorMs) => {
  const withWrong = (wrong: string) => ({ clocks: (id: string) => ({ wallOffsetMs: id === wrong ? errorMs : 0 }) })

  it.for(["n1", "n2", "n3"])("on %s, hand-overs change nothing, and the log names that node", (wrong) => {
    const { cluster, owner, sim } = begin(withWrong(wrong))
    const assertLockHolds = setLock(cluster, owner)
    for (const id of [...sim.ids, ...sim.ids]) {
      moveTo(cluster, id)
      assertLockHolds(id)
    }
    const [[seconds]] = cluster.ask(wrong, "TIME") as [[string]]
    assert.closeTo(Number(seconds) * 1000, sim.world.root.clock.currentTimeMillisUnsafe(), 1100)
    const side = errorMs > 0 ? "ahead of" : "behind"
    assert.lengthOf(cluster.logged.filter((line) => line.includes(`clock of ${wrong} is 3600.0 s ${side}`)), 2)
  })

  it("that node keeps the time as the owner of two, also just after its restart, and then alone", () => {
    const { cluster, sim } = begin(withWrong("n1"))
    moveTo(cluster, "n2")
    const assertLockHolds = setLock(cluster, "n2")
    sim.run(1000)
    sim.crash("n1")
    sim.crash("n3")
    sim.restart("n1")
    sim.until("a leader", () => sim.leader() !== null)
    cluster.store("n1", (kv) => kv.transferLeadership("n1"))
    assert.strictEqual(cluster.awaitOwner(), "n1")
    assertLockHolds("n1")
    for (const id of ["n3", "n2"]) cluster.store("n1", (kv) => kv.members.remove(id))
    sim.crash("n2")
    sim.run(15_000)
    assertLockHolds("n1")
    sim.node("n1").host!.jumpWallClock(-errorMs)
    assertLockHolds("n1")
  })

  it("after a restart of all, two voters wait for the third clock", () => {
    const { cluster, owner, sim } = begin(withWrong("n1"))
    const assertLockHolds = setLock(cluster, owner)
    for (const id of sim.ids) sim.crash(id)
    for (const id of ["n1", "n2"]) sim.restart(id)
    sim.until("a leader", () => sim.leader() !== null)
    const client = cluster.connect("n1").send("GET lock", "SET other 1 PX 60000")
    sim.run(5000)
    sim.restart("n3")
    sim.run(3000)
    assert.deepStrictEqual([...client.replies, ...cluster.ask("n2", "GET other")], ["ann", "+OK", "1"])
    assertLockHolds("n1")
  })

  it.for(["n1", "n2"])("without the third clock, %s ends no key early", (id) => {
    const { cluster, owner, sim } = begin(withWrong("n1"))
    setLock(cluster, owner)
    for (const one of sim.ids) sim.crash(one)
    for (const one of ["n1", "n2"]) sim.restart(one)
    sim.until("a leader", () => sim.leader() !== null)
    cluster.store(id, (kv) => kv.transferLeadership(id))
    assert.deepStrictEqual(cluster.ask(id, "GET lock"), ["ann"])
  })

  it("a jump of the owner's clock is seen by no command, and by no blocked client", () => {
    const { cluster, other, owner, sim } = begin()
    const assertLockHolds = setLock(cluster, owner)
    const waiter = cluster.connect(other).send("BLPOP nothing 20")
    sim.run(1000)
    sim.node(owner).host!.jumpWallClock(errorMs)
    assertLockHolds(owner)
    sim.run(8000)
    moveTo(cluster, other)
    assertLockHolds(other)
    assert.isEmpty(waiter.replies)
    sim.run(11_000)
    assert.deepStrictEqual(waiter.replies, [null])
  })

  it("Redis' time follows a single node's clock, and a correction of all clocks", () => {
    for (const nodes of [1, 2, 3]) {
      const { cluster, owner, sim } = begin({ nodes })
      cluster.ask(owner, `SET a 1 PX ${2 * hourMs}`)
      const began = sim.now
      for (const id of sim.ids) sim.node(id).host!.jumpWallClock(errorMs)
      sim.run(1000)
      assert.closeTo(cluster.ask(owner, "PTTL a")[0] as number, 2 * hourMs - errorMs - (sim.now - began), 50)
    }
  })
})

it("reports that are delayed do not move the time", () => {
  const { cluster, owner, sim } = begin()
  const assertLockHolds = setLock(cluster, owner)
  cluster.lanes.deaf.add(owner)
  sim.run(15_000)
  cluster.lanes.deaf.clear()
  for (let i = 0; i < 20; i++) {
    sim.run(50)
    assertLockHolds(owner)
  }
})

it("the log warns again of a clock that goes from ahead to behind", () => {
  const { cluster, other, sim } = begin()
  for (const jumpMs of [hourMs, -2 * hourMs]) {
    sim.node(other).host!.jumpWallClock(jumpMs)
    sim.run(11_000)
  }
  const sides = cluster.logged.flatMap((line) => line.match(`clock of ${other} .* (ahead|behind)`)?.[1] ?? [])
  assert.deepStrictEqual(sides, ["ahead", "ahead", "behind", "behind"])
})

it("a learner's clients wait while the voters load", () => {
  const cluster = new RedisCluster({ outageTimeoutMs: 3000 })
  const { sim } = cluster
  cluster.store("n1", (kv) => kv.members.demote("n3"))
  cluster.ask("n3", "SET a 1")
  cluster.applyMs = 10_000
  for (const id of ["n1", "n2"]) sim.crash(id)
  sim.converge()
  assert.deepStrictEqual(cluster.ask("n3", "GET a"), ["1"])
})

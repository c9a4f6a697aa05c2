/** Two of three voters close after their stop signals, while the third replica has a client. */
import { assert, it } from "vitest"
import { RedisCluster, type RedisClusterOptions } from "../simulation/RedisCluster.ts"

const closeTwo = (options?: RedisClusterOptions) => {
  const cluster = new RedisCluster(options)
  const { sim } = cluster
  const owner = cluster.awaitOwner()
  const last = sim.ids.find((id) => id !== owner)!
  const closing = sim.ids.filter((id) => id !== last)
  const client = cluster.connect(last)
  sim.run(1000)
  const hosts = closing.map((id) => sim.node(id).host!)
  const began = sim.now
  for (const id of closing) {
    cluster.signalled.add(id)
    sim.node(id).close()
  }
  const measureClose = (): number => {
    sim.until("both have closed", () => hosts.every(({ isDead }) => isDead), 60_000)
    return sim.now - began
  }
  return { cluster, sim, last, client, measureClose }
}

it.for([0, 600])("they serve it until it has drained, if its signal comes %i ms later", (delayMs) => {
  const { client, cluster, last, measureClose, sim } = closeTwo()
  sim.run(delayMs)
  cluster.signalled.add(last)
  sim.run(10_000)
  assert.deepStrictEqual(cluster.ask(client, "INCR a", "QUIT"), [1, "+OK"])
  sim.node(last).close()
  assert.isBelow(measureClose(), 15_000)
})

it.for([true, false])("they stay for a service between two connections (I232; runsCommand: %s)", (runsCommand) => {
  const { client, cluster, last, sim } = closeTwo({ stop: { runsCommand } })
  cluster.ask(client, "QUIT")
  cluster.signalled.add(last)
  sim.run(15_000)
  assert.deepStrictEqual(cluster.ask(cluster.connect(last), "INCR a"), [1])
})

it("they stay for a command without a limit, also once its node no longer expects to close (I232)", () => {
  const { client, cluster, last, measureClose, sim } = closeTwo({ stop: { runsCommand: true } })
  cluster.signalled.add(last)
  sim.run(60_000)
  cluster.signalled.clear()
  sim.run(30_000)
  assert.deepStrictEqual(cluster.ask(client, "INCR a"), [1])
  sim.node(last).close()
  assert.isBelow(measureClose(), 98_000)
})

it("a voter does not stay if those without a signal are a quorum (I232)", () => {
  const cluster = new RedisCluster({ nodes: 5, stop: { runsCommand: true } })
  const { sim } = cluster
  cluster.awaitOwner()
  const client = cluster.connect("n1")
  cluster.signalled.add("n1").add("n2")
  sim.node("n2").close()
  sim.until("it has closed", () => !sim.node("n2").isRunning, 5000)
  assert.deepStrictEqual(cluster.ask(client, "INCR a"), [1])
})

it.for([1, 2])("after all commands have outlived a signal, %i voters that close leave a quorum (I232)", (count) => {
  const cluster = new RedisCluster({ stop: { runsCommand: true } })
  const { sim } = cluster
  cluster.awaitOwner()
  for (const id of sim.ids) cluster.signalled.add(id)
  sim.run(1000)
  cluster.signalled.clear()
  sim.run(1000)
  for (const id of sim.ids.slice(0, count)) sim.node(id).close()
  sim.run(8000)
  assert.strictEqual(sim.node("n1").isRunning, count === 2)
  assert.deepStrictEqual(cluster.ask(cluster.connect("n3"), "INCR a"), [1])
})

it("they do not stay for a command that has outlived a signal such as SIGQUIT (I232)", () => {
  const { cluster, last, measureClose, sim } = closeTwo({ stop: { runsCommand: true, isStopCertain: () => false } })
  cluster.signalled.add(last)
  sim.run(2000)
  cluster.signalled.delete(last)
  assert.isBelow(measureClose(), 10_000)
})

it("their limit counts from SIGTERM, and not from a SIGQUIT before it (I232)", () => {
  let isCertain = false
  const cluster = new RedisCluster({ stop: { runsCommand: true, timeoutMs: 10_000, isStopCertain: () => isCertain } })
  const { sim } = cluster
  cluster.awaitOwner()
  const client = cluster.connect("n3")
  for (const id of sim.ids) cluster.signalled.add(id)
  sim.run(12_000)
  isCertain = true
  for (const id of ["n1", "n2"]) sim.node(id).close()
  sim.run(8000)
  assert.isTrue(sim.node("n1").isRunning)
  assert.deepStrictEqual(cluster.ask(client, "INCR a"), [1])
})

it("ephemeral voters close before Docker's kill, if a command hangs without a connection (I232)", () => {
  const { client, cluster, last, measureClose } = closeTwo({ stop: { runsCommand: true, isEphemeral: true } })
  cluster.ask(client, "QUIT")
  cluster.signalled.add(last)
  assert.closeTo(measureClose(), 7000, 2000)
})

it.for([true, false])("they do not wait for a replica that stays (runsCommand: %s)", (runsCommand) => {
  assert.isBelow(closeTwo({ stop: { runsCommand } }).measureClose(), 5000)
})

it("they do not wait for a replica that crashes while it drains", () => {
  const { cluster, last, measureClose, sim } = closeTwo()
  cluster.signalled.add(last)
  sim.run(2000)
  sim.crash(last)
  sim.until("the first has closed", () => sim.ids.filter((id) => sim.node(id).isRunning).length < 2, 1000)
  // If that was not the owner, the owner's resignation has no quorum, and waits for its timeout of 5 s.
  assert.isBelow(measureClose(), 8000)
})

it.for(
  [
    [{}, 20_000],
    [{ runsCommand: true, isEphemeral: true }, 30_000],
    [{ runsCommand: true, timeoutMs: 8000 }, 8000],
    [{ isEphemeral: true }, 2500],
    [{ isEphemeral: true, timeoutMs: 8000 }, 8000]
  ] as const
)("with %j, they give up after %i ms", ([stop, limitMs]) => {
  const { cluster, last, measureClose } = closeTwo({ stop })
  cluster.signalled.add(last)
  assert.closeTo(measureClose(), limitMs + 2000, 2000)
})

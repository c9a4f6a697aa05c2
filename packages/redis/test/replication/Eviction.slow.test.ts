/** The order of use outlasts the owner (I218). */
import { assert, it } from "vitest"
import { beginCluster } from "../simulation/RedisCluster.ts"

/** The sessions have the oldest keys and the earliest deadlines, so only their last use speaks for them. */
const begin = (nodes: number, policy: "volatile-lru" | "allkeys-lru") => {
  const scene = beginCluster({ nodes, policy, maxMemory: 600_000, pieceBytes: 2000, leastLogBytes: 200_000 })
  const { cluster, sim } = scene
  const forEach = (count: number, call: string): void => {
    const script = `for\ti=1,${count}\tdo\tredis.call(${call})end`
    assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "SELECT 2", `EVAL ${script} 0`), ["+OK", null])
    sim.run(100)
  }
  forEach(500, "'setex','session'..i,1000,'v'")
  forEach(2500, "'setex','stale'..i,9999,'v'")
  const assertSessionsStay = (): void => {
    for (let step = 0; step < 12; step++) forEach(100, `'setex','new${step}:'..i,9999,'v'`)
    const [, sessions, stale] = cluster.ask(cluster.awaitOwner(), "SELECT 2", "KEYS session*", "KEYS stale*")
    assert.isBelow((stale as Array<string>).length, 2000)
    assert.isAbove((sessions as Array<string>).length, 495)
  }
  const restart = (): void => {
    sim.crash("n1")
    sim.restart("n1")
  }
  const writeImage = (): void => {
    const images = cluster.calls.startImage
    while (cluster.calls.startImage === images) forEach(100, "'set','filler',string.rep('v',1000)")
    sim.run(3000)
  }
  return { ...scene, assertSessionsStay, forEach, restart, writeImage }
}

it("a restart keeps the order of the writes in the log", () => {
  const { assertSessionsStay, forEach, restart } = begin(1, "volatile-lru")
  forEach(500, "'expire','session'..i,1001")
  restart()
  assertSessionsStay()
})

it("an image also keeps that of the reads, through any number of restarts", () => {
  const { assertSessionsStay, forEach, restart, writeImage } = begin(1, "allkeys-lru")
  forEach(500, "'get','session'..i")
  for (let round = 0; round < 2; round++) {
    writeImage()
    restart()
  }
  assertSessionsStay()
})

it("an owner that returns counts the writes of the other one as later than its own", () => {
  const { assertSessionsStay, cluster, forEach, other, owner } = begin(3, "volatile-lru")
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  forEach(500, "'append','session'..i,'w'")
  cluster.store(owner, (kv) => kv.transferLeadership(owner))
  assertSessionsStay()
})

/** What a read costs, what it waits for, and that it is never stale (decision 34). */
import { DistKv } from "@distkv/core"
import { defaultSimSettings } from "@distkv/simulator"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { beginCluster, type Plain, type RedisCluster, type RedisClusterOptions } from "../simulation/RedisCluster.ts"

/** The packets on the lanes, and the checks of the fence, for each of some lone reads. */
const measureReads = (cluster: RedisCluster, via: string): { packets: number; checks: number } => {
  const client = cluster.connect(via)
  cluster.ask(client, "SET a 1", "GET a")
  const before = [cluster.lanes.packets, cluster.fenceChecks] as const
  for (let i = 0; i < 10; i++) assert.deepStrictEqual(cluster.ask(client, "GET a"), ["1"])
  return { packets: (cluster.lanes.packets - before[0]) / 10, checks: (cluster.fenceChecks - before[1]) / 10 }
}

describe("a lone GET", () => {
  it("of a follower takes two packets with three voters, and no round of Raft", () => {
    const { cluster, other, owner } = beginCluster()
    const countRounds = (): number => cluster.store(owner, (kv) => kv.metrics).readRounds
    cluster.ask(other, "PING")
    const before = countRounds()
    assert.deepStrictEqual(measureReads(cluster, other), { packets: 2, checks: 0 })
    assert.equal(countRounds(), before)
  })

  it.for<[string, RedisClusterOptions, "owner" | "other", number]>([
    ["a sole voter", { nodes: 1 }, "owner", 0],
    ["a follower of two voters", { nodes: 2 }, "other", 0],
    ["an owner with a read lease", { settings: { ...defaultSimSettings, clockDrift: 0.1 } }, "owner", 0],
    ["the owner of three voters", {}, "owner", 1],
    ["a follower of five voters", { nodes: 5 }, "other", 1]
  ])("of %s needs a txn only if it and the owner are no quorum", ([, options, via, checks]) => {
    const begun = beginCluster(options)
    assert.equal(measureReads(begun.cluster, begun[via]).checks, checks)
  })

  it("of a learner needs a txn", () => {
    const { cluster, other, owner } = beginCluster({ nodes: 4 })
    cluster.store(owner, (kv) => kv.members.demote(other))
    assert.equal(measureReads(cluster, other).checks, 1)
  })
})

describe("a deposed owner", () => {
  const cases = (["other", "owner"] as const).flatMap((via) =>
    (["alone", "in the batch of a write", "during a commit"] as const).map((when) => [via, when] as const)
  )
  it.for(cases)("that still seems to lead gives no stale value to a client of the %s, %s", ([via, when]) => {
    const begun = beginCluster({ settings: { electionTimeout: "3 seconds", heartbeat: "60 millis" } })
    const { cluster, owner, sim, third } = begun
    const [client, writer] = [cluster.connect(begun[via]), cluster.connect(begun[via])]
    cluster.ask(writer, "SET a old")
    cluster.ask(client, "GET a")
    // It hands its leadership over, and hears nothing of Raft from then on. Its lane to the other follower stays.
    // That follower misses the announcement of the next owner.
    cluster.channels.get(begun.other)!.takeLetter = () => {}
    let hasHandedOver = false
    sim.network.filter = ({ message, to }) => {
      hasHandedOver ||= message._tag === "TimeoutNow"
      return hasHandedOver && to === owner ? "drop" : "deliver"
    }
    sim.node(owner).fork(Effect.ignore(Effect.flatMap(DistKv, (kv) => kv.transferLeadership(third))))
    sim.until("another leader", () => cluster.store(third, (kv) => kv.status).role === "leader")
    sim.network.cut(owner, third)
    cluster.lanes.reset(third)
    assert.deepStrictEqual(cluster.ask(third, "SET a new"), ["+OK"])
    assert.equal(cluster.find(begun[via])!.readStatus().owner, owner)
    sim.together(() => {
      if (when !== "alone") writer.send("SET b 1")
      if (when !== "during a commit") client.send("GET a")
    })
    sim.run(50)
    if (when === "during a commit") client.send("GET a")
    sim.run(50)
    assert.equal(cluster.store(owner, (kv) => kv.status).role, "leader")
    assert.isEmpty(client.replies)
    sim.mend()
    sim.until("the answer", () => client.replies.length > 0, 30_000)
    assert.deepStrictEqual(client.replies, ["new"])
  })

  it.for([1, 3])("that still leads %i voters sees that its fence has moved", (nodes) => {
    const { cluster, other, owner } = beginCluster({ nodes })
    const client = cluster.connect(nodes === 1 ? owner : other)
    cluster.ask(client, "SET a 1", "GET a")
    const before = cluster.calls.dismiss ?? 0
    cluster.store(owner, (kv) => Effect.flatMap(kv.get("redis/owner"), ({ value }) => kv.set("redis/owner", value)))
    assert.deepStrictEqual(cluster.ask(client, "GET a"), ["1"])
    assert.isAbove(cluster.calls.dismiss ?? 0, before)
  })
})

const script = (key: string): string => `EVAL return(redis.call('get','${key}')) 0`

/** Holds the commit of a write back. The readers have connected before. */
const holdWrite = (write: string, options?: RedisClusterOptions) => {
  const begun = beginCluster(options)
  const { cluster, other, owner, sim } = begun
  const [writer, near, far] = [cluster.connect(other), cluster.connect(owner), cluster.connect(other)]
  cluster.ask(writer, "MSET a 1 b 1", "RPUSH l a", "SET soon 1 PX 1000", script("a"), script("b"), script("c"))
  for (const reader of [near, far]) cluster.ask(reader, script("a"), script("b"), script("c"))
  cluster.holdsPieces = true
  writer.send(write)
  sim.run(100)
  const release = (): void => {
    cluster.holdsPieces = false
    sim.run(500)
  }
  return { ...begun, writer, near, far, release }
}

describe("while a commit is held back", () => {
  it.for(["GET b", "MGET b c", script("b"), script("b").replace("EVAL", "EVAL_RO"), "SORT_RO l GET b"])(
    "%s, which reads other keys, is answered",
    (read) => {
      const { far, near, sim, writer } = holdWrite("SET a 2")
      for (const reader of [near, far]) reader.send(read, "GET b")
      sim.run(100)
      assert.deepStrictEqual([near, far, writer].map(({ replies }) => replies.length), [2, 2, 0])
    }
  )

  it.for<[string, string, Plain]>([
    ["SET a 2", "GET a", "2"],
    ["SET a 2", "MGET b a", ["1", "2"]],
    ["SET a 2", script("a"), "2"],
    ["SET a 2", "SORT_RO l BY nosort GET *", ["2"]],
    ["DEL a", "EXISTS b a", 1],
    ["RENAME a c", script("a"), null],
    ["RENAME a c", script("c"), "1"],
    ["SET c 1", "DBSIZE", 5],
    ["SET c 1", "KEYS c", ["c"]],
    ["SET c 1", "EVAL_RO return(redis.call('dbsize')) 0", 5],
    ["FLUSHALL", script("b"), null],
    ["SWAPDB 0 1", "GET b", null]
  ])("after %s, %s waits for it, and so does the client's next read", ([write, read, reply]) => {
    const { far, release, sim } = holdWrite(write)
    far.send(read, "EXISTS nothing")
    sim.run(100)
    assert.isEmpty(far.replies)
    release()
    assert.deepStrictEqual(far.replies, [reply, 0])
  })

  it("the writer's own read stays behind its write", () => {
    const { release, sim, writer } = holdWrite("SET a 2")
    writer.send("GET b")
    sim.run(100)
    assert.isEmpty(writer.replies)
    release()
    assert.deepStrictEqual(writer.replies, ["+OK", "1"])
  })

  it.for(["SET b 2", "EVAL redis.call('set',KEYS[1],2) 1 b", "MSET c 1 b 2", "FLUSHALL"])(
    "a read does not overtake another connection's %s, which waits for the next batch",
    (write) => {
      const { far, near, release, sim } = holdWrite("SET a 2")
      near.send(write)
      sim.run(2)
      far.send("GET b")
      sim.run(100)
      release()
      assert.deepStrictEqual(far.replies, [write === "FLUSHALL" ? null : "2"])
    }
  )

  it("a read that finds its key expired waits until that deletion is committed", () => {
    const { cluster, far, other, release, sim } = holdWrite("SET a 2")
    sim.run(1100)
    far.send("GET soon")
    sim.run(100)
    assert.isEmpty(far.replies)
    release()
    assert.deepStrictEqual(far.replies, [null])
    assert.match(String(cluster.ask(other, "INFO stats")), /expired_keys:1\b/)
  })

  it("a read in the batch of the write does not wait either", () => {
    const { cluster, far, other, sim, writer } = holdWrite("PING")
    const second = cluster.connect(other)
    cluster.ask(second, "GET b")
    const before = cluster.calls.runReads
    sim.together(() => void [writer.send("SET a 2"), second.send("GET b"), far.send("GET a")])
    sim.run(100)
    assert.deepStrictEqual([writer.replies, second.replies, far.replies], [["+PONG"], ["1"], []])
    assert.equal(cluster.calls.runReads, before)
  })

  it("a read that was answered stays right when the batch is retracted", () => {
    const { cluster, far, release, sim, writer } = holdWrite("INCR a")
    far.send("GET b", "GET a")
    sim.run(100)
    const loads = cluster.calls.reset!
    cluster.refusesPieces = true
    cluster.holdsPieces = false
    sim.until("a retracted batch", () => cluster.calls.reset! > loads)
    cluster.refusesPieces = false
    release()
    sim.until("the answers", () => far.replies.length + writer.replies.length === 3)
    const [unaffected, affected] = far.replies.splice(0)
    assert.equal(unaffected, "1")
    assert.oneOf(affected, writer.replies[0] === 2 ? ["1", "2"] : ["1"])
    assert.deepStrictEqual(cluster.ask(far, "GET a"), [writer.replies[0] === 2 ? "2" : "1"])
  })

  it("the replies that have overtaken do not confirm the one that waits", () => {
    const { cluster, far, other, owner, sim, writer } = holdWrite("INCR a")
    for (let i = 0; i < 3; i++) cluster.ask(far, "GET b")
    // The write's reply is lost, and a later write would drop it from the journal if it counted as confirmed.
    cluster.lanes.deaf.add(other)
    cluster.holdsPieces = false
    sim.run(50)
    cluster.ask(owner, "SET c 1")
    sim.crash(owner)
    cluster.lanes.deaf.clear()
    sim.until("the answer", () => writer.replies.length > 0, 30_000)
    assert.deepStrictEqual([writer.replies, cluster.ask(far, "GET a")], [[2], ["2"]])
  })
})

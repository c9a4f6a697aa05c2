/** A request of a living replica runs once and gets its reply, whatever happens to the owner (I161, I190). */
import type { Entry } from "@distkv/core"
import { assert, describe, it } from "vitest"
import { maxLosses, maxStoredReplyBytes } from "../../src/connections/Limits.ts"
import { EffectReader } from "../../src/keyspace/EffectCodec.ts"
import { isRunChange, RunTable } from "../../src/keyspace/RunTable.ts"
import { prefix, RecordAssembler } from "../../src/replication/Layout.ts"
import {
  beginCluster,
  type RedisCluster,
  type RedisClusterOptions,
  type SimClient,
  unfinishedUpgrade
} from "../simulation/RedisCluster.ts"

const whole = { pieceBytes: 2 ** 19, leastLogBytes: 1e9 }

/** `client` belongs to a replica that stays alive. After `hold`, no answer reaches it any more. */
const begin = (options?: RedisClusterOptions) => {
  const scene = beginCluster({ ...whole, ...options })
  const { cluster, other, sim } = scene
  const client = cluster.connect(other)
  cluster.ask(client, "PING")
  sim.run(100)
  const hold = (...requests: ReadonlyArray<string>): void => {
    cluster.lanes.deaf.add(other)
    client.send(...requests)
    sim.run(100)
  }
  return { ...scene, client, hold }
}

type Scene = ReturnType<typeof begin>

const awaitReplies = ({ cluster, sim }: Scene, client: SimClient, count: number): SimClient["replies"] => {
  sim.run(200)
  cluster.lanes.deaf.clear()
  sim.until("the replies", () => client.replies.length >= count || client.isClosed, 60_000)
  return client.replies.splice(0)
}

/** The runs of a journal that has no image. */
const readRuns = (cluster: RedisCluster, id: string): RunTable => {
  const [runs, records] = [new RunTable(), new RecordAssembler()]
  const pieces: ReadonlyArray<Entry> = cluster.store(id, (kv) => kv.list({ prefix: `${prefix}log/` })).entries
  for (const record of pieces.flatMap((piece) => records.add(piece) ?? [])) {
    const reader = new EffectReader(record as Uint8Array)
    for (let change; (change = reader.next()) !== undefined;) if (isRunChange(change)) runs.apply(change)
  }
  return runs
}

const failures: Readonly<Record<string, (scene: Scene) => void>> = {
  "the owner crashes": ({ owner, sim }) => sim.crash(owner),
  "the channel breaks": ({ cluster, other }) => cluster.lanes.reset(other),
  "the owner's thread dies": ({ cluster, other, owner, sim }) => {
    cluster.deadRunners.add(owner)
    cluster.connect(owner).send("PING")
    sim.run(10)
    cluster.lanes.reset(other)
  }
}

describe.for(Object.entries(failures))("if %s before the replies arrive", ([, fail]) => {
  it("writes are not repeated, and reads before them keep their results", () => {
    const scene = begin()
    const { client, cluster, hold, third } = scene
    hold("GET a")
    hold("INCR a", "EVAL return(redis.call('incr','a')) 0", "MULTI", "INCR a", "EXEC", "GET a")
    cluster.ask(third, "INCRBY a 10")
    fail(scene)
    assert.deepStrictEqual(awaitReplies(scene, client, 7), [null, 1, 2, "+OK", "+QUEUED", [3], "13"])
    assert.deepStrictEqual(cluster.ask(client, "INCR a"), [14])
  })

  it("later requests meet the state after the last write", () => {
    const scene = begin()
    const { client, cluster, hold } = scene
    hold("SELECT 1", "CLIENT SETNAME ann", "SET a 1", "GET a", "CLIENT GETNAME", "SELECT 2", "GET a")
    fail(scene)
    assert.deepStrictEqual(awaitReplies(scene, client, 7), ["+OK", "+OK", "+OK", "1", "ann", "+OK", null])
    cluster.lanes.reset(scene.other)
    assert.deepStrictEqual(cluster.ask(client, "CLIENT GETNAME", "GET a"), ["ann", null])
  })

  it("a blocked client gets the element that another's write has given it", () => {
    const scene = begin()
    const { client, cluster, hold, sim, third } = scene
    client.send("BLPOP jobs 0")
    sim.run(100)
    hold()
    cluster.ask(third, "RPUSH jobs one two")
    // Its packet confirms the reply before the lost one.
    cluster.connect(scene.other).send("SET a 1")
    hold()
    fail(scene)
    assert.deepStrictEqual(awaitReplies(scene, client, 1), [["jobs", "one"]])
    assert.deepStrictEqual(cluster.ask(client, "LRANGE jobs 0 -1"), [["two"]])
  })

  it("an open transaction goes on, a doomed one stays doomed, and a watched one aborts", () => {
    const scene = begin()
    const { client, cluster, hold, other } = scene
    const [doomed, watcher] = [cluster.connect(other), cluster.connect(other)]
    cluster.ask(client, "MULTI", "INCR x", "EXEC", "MULTI", "INCR a")
    cluster.ask(client, "WATCH a", "INCRBY a 10")
    cluster.ask(doomed, "MULTI", "INCR b", "NOPE")
    hold("INCRBY a 100")
    watcher.send("WATCH c", "SET d 1")
    hold()
    fail(scene)
    assert.deepStrictEqual(awaitReplies(scene, watcher, 2), ["+OK", "+OK"])
    assert.deepStrictEqual(awaitReplies(scene, client, 1), ["+QUEUED"])
    assert.deepStrictEqual(cluster.ask(client, "EXEC"), [[1, 11, 111]])
    assert.match(cluster.ask(doomed, "EXEC")[0] as string, /^-EXECABORT/)
    assert.deepStrictEqual(cluster.ask(watcher, "MULTI", "SET c 1", "EXEC"), ["+OK", "+QUEUED", null])
  })

  it("with closeSubscribers, a subscriber gets its replies, but no more messages, and is then closed", () => {
    const scene = begin({ closeSubscribers: true })
    const { client, cluster, hold, other, sim } = scene
    const writer = cluster.connect(other)
    cluster.ask(client, "SUBSCRIBE a", "SUBSCRIBE b", "SUBSCRIBE c")
    cluster.ask(client, "UNSUBSCRIBE c")
    cluster.ask(writer, "HELLO 3")
    hold("UNSUBSCRIBE a", "PING")
    writer.send("SUBSCRIBE b", "INCR n", "SUBSCRIBE c", "BLPOP nothing 0")
    hold()
    fail(scene)
    sim.until("no owner", () => cluster.find(other)!.readStatus().owner === null)
    cluster.connect(other).send("PUBLISH b late", "PUBLISH b later")
    assert.deepStrictEqual(awaitReplies(scene, client, 3), [["unsubscribe", "a", 1], ["pong", ""]])
    sim.until("its end", () => writer.isClosed)
    assert.deepStrictEqual(writer.replies, [["subscribe", "b", 1], 1, ["subscribe", "c", 2]])
  })

  it("replies beyond the limit close the connection, and nothing runs twice", () => {
    const scene = begin()
    const { client, cluster, hold, third } = scene
    cluster.ask(client, `SET big ${"v".repeat(maxStoredReplyBytes / 2)}`)
    hold("GET big", "GET big", "INCR a")
    assert.deepStrictEqual(cluster.ask(third, "GET a"), ["1"])
    fail(scene)
    assert.isEmpty(awaitReplies(scene, client, 3))
    assert.deepStrictEqual(cluster.ask(third, "GET a"), ["1"])
  })
})

it("a reply outlasts two crashes in a row, and an image", () => {
  const scene = begin({ nodes: 5, pieceBytes: 200, leastLogBytes: 2000 })
  const { client, cluster, hold, other, owner, sim, third } = scene
  hold("INCR a")
  const images = cluster.calls.startImage ?? 0
  for (let i = 0; i < 10; i++) cluster.ask(third, `SET filler ${"v".repeat(1000)}`)
  sim.run(3000)
  assert.isAbove(cluster.calls.startImage!, images)
  for (const id of sim.ids) if (id !== other) sim.crash(id)
  cluster.deadRunners.add(other)
  client.send("INCR a")
  for (const id of sim.ids) if (id !== other && id !== owner) sim.restart(id)
  cluster.lanes.deaf.clear()
  cluster.afterPiece = (id, key) => {
    if (key.includes("image") || id === other) return
    cluster.afterPiece = null
    sim.crash(id)
  }
  assert.deepStrictEqual(awaitReplies(scene, client, 2), [1, 2])
  assert.deepStrictEqual(cluster.ask(client, "GET a"), ["2"])
})

it("a crash between a commit and its replies is invisible, also at a replica's first write", () => {
  for (const pieces of [1, 2]) {
    const { cluster, other, sim } = beginCluster(whole)
    // The first runs are registered meanwhile, so that the counted pieces are those of the new one.
    sim.run(1000)
    sim.close(other)
    let seen = 0
    cluster.afterPiece = (id) => void (++seen === pieces && sim.crash(id))
    sim.restart(other)
    sim.until("its start", () => cluster.find(other) !== undefined)
    assert.deepStrictEqual(cluster.ask(other, "INCR a", "INCR a"), [1, 2])
    assert.isAtLeast(seen, pieces)
  }
})

it.for([{}, unfinishedUpgrade])("a repeated request delivers each message once, as does a new one (%#)", (options) => {
  const scene = begin(options)
  const { client, cluster, hold, other, sim, third } = scene
  const subscriber = cluster.connect(third)
  cluster.ask(subscriber, "SUBSCRIBE news")
  const script = "redis.call('publish','news','two')return(redis.call('setnx','lock','1'))"
  cluster.ask(third, "SET lock 1", `SCRIPT LOAD ${script}`)
  const second = cluster.connect(other)
  hold("PUBLISH news one")
  second.send(`EVAL ${script} 0`)
  hold()
  cluster.ask(third, "DEL lock")
  cluster.lanes.reset(other)
  sim.until("no owner", () => cluster.find(other)!.readStatus().owner === null)
  client.send("PUBLISH news three")
  assert.deepStrictEqual([...awaitReplies(scene, client, 2), ...awaitReplies(scene, second, 1)], [1, 1, 0])
  sim.run(100)
  assert.deepStrictEqual(subscriber.replies.map((message) => (message as Array<string>)[2]), ["one", "two", "three"])
})

it("an owner that resigns does not clear the doubt about an earlier one", () => {
  const scene = begin()
  const { client, cluster, hold, other, owner, sim, third } = scene
  hold("INCR a")
  cluster.lanes.reset(other)
  cluster.store(owner, (kv) => kv.transferLeadership(third))
  sim.run(3000)
  assert.deepStrictEqual(awaitReplies(scene, client, 1), [1])
})

describe("a missing reply is not taken for a request that never ran", () => {
  it("if the journal has lost the run, while connections without a write go on", () => {
    const scene = begin()
    const { client, cluster, hold, other, owner, sim } = scene
    const reader = cluster.connect(other)
    hold("INCR a")
    reader.send("GET a")
    cluster.store(owner, (kv) => kv.deleteRange({ prefix }))
    sim.crash(owner)
    assert.isEmpty(awaitReplies(scene, client, 1))
    assert.deepStrictEqual(awaitReplies(scene, reader, 1), [null])
    assert.deepStrictEqual(cluster.ask(reader, "INCR a"), [1])
  })

  it("if the next owner belongs to another cluster", () => {
    const scene = begin()
    const { client, cluster, hold, owner, sim } = scene
    hold("INCR a")
    cluster.clusterId = "recovered"
    sim.crash(owner)
    assert.isEmpty(awaitReplies(scene, client, 1))
  })
})

it("a pop that has blocked is protected too", () => {
  const scene = begin()
  const { client, cluster, hold, owner, sim, third } = scene
  client.send("BLPOP jobs 0")
  sim.run(100)
  hold()
  cluster.ask(third, "RPUSH jobs one")
  sim.crash(owner)
  assert.deepStrictEqual(awaitReplies(scene, client, 1), [["jobs", "one"]])
})

it("a request is not sent to owners that fail again and again", () => {
  const { client, cluster, other, sim } = begin()
  const { readStatus } = cluster.find(other)!
  for (let losses = 0; losses < maxLosses; losses++) {
    assert.isFalse(client.isClosed)
    sim.until("an owner", () => readStatus().owner !== null)
    cluster.lanes.deaf.add(other)
    if (losses === 0) client.send("INCR a")
    sim.run(5)
    cluster.lanes.reset(other)
    sim.until("no owner", () => readStatus().owner === null)
    cluster.lanes.deaf.clear()
  }
  assert.isTrue(client.isClosed)
})

it("confirmed replies and ended runs go with later writes", () => {
  const { client, cluster, other, owner, sim, third } = begin({ outageTimeoutMs: 2000 })
  const count = (): Array<number> =>
    [...readRuns(cluster, owner).all.values()].map(({ clients }) => clients.size).sort((a, b) => a - b)
  for (let i = 0; i < 20; i++) cluster.ask(cluster.connect(other), `SET a ${i}`)
  for (let i = 0; i < 20; i++) cluster.ask(client, `GETSET b ${"v".repeat(100)}`)
  assert.deepStrictEqual(count(), [0, 0, 1])
  assert.isBelow(readRuns(cluster, owner).bytes, 120)
  sim.close(third)
  // A write may fall between the news that the run ends and the end of its channel.
  cluster.ask(client, "INCR c")
  sim.run(300)
  cluster.ask(client, "INCR c")
  assert.lengthOf(count(), 2)
  sim.restart(third)
  sim.run(1000)
  sim.crash(third)
  for (const [waitMs, runs] of [[11_000, 3], [15_000, 3], [11_000, 2]] as const) {
    sim.run(waitMs)
    cluster.ask(client, "INCR c")
    assert.lengthOf(count(), runs)
  }
})

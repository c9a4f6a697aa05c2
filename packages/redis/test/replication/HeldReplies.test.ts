/** The journal grows with changes, and not with reads. Each reply still outlasts its owner (I214). */
import { assert, describe, it } from "vitest"
import { referTo } from "../../src/forwarding/ReplyReference.ts"
import { prefix } from "../../src/replication/Layout.ts"
import { smallBudget } from "../connections/SmallReplica.ts"
import { beginCluster, type Plain, type RedisClusterOptions } from "../simulation/RedisCluster.ts"

const page = "p".repeat(50_000)

const begin = (options?: RedisClusterOptions) => {
  const scene = beginCluster({ pieceBytes: 2 ** 19, leastLogBytes: 1e9, ...options })
  const { cluster, other, sim, third } = scene
  const client = cluster.connect(other)
  cluster.ask(client, `SET page ${page}`)
  sim.run(500)
  const listPieces = (after?: string) =>
    cluster.store(third, (kv) => kv.list({ prefix: `${prefix}log/`, after })).entries
  const last = listPieces().at(-1)!.key
  const measureLog = (): { readonly bytes: number; readonly commits: number } => {
    const pieces = listPieces(last)
    return { bytes: pieces.reduce((sum, { value }) => sum + value.length, 0), commits: pieces.length }
  }
  const awaitReplies = (count: number): Array<Plain> => {
    sim.until("the replies", () => client.replies.length >= count || client.isClosed, 60_000)
    return client.replies.splice(0).map((reply) => reply === page ? "page" : reply)
  }
  return { ...scene, client, measureLog, awaitReplies }
}

const repeat = <Item>(count: number, make: (n: number) => Array<Item>): Array<Item> =>
  Array.from({ length: count }, (_, i) => make(i + 1)).flat()

it.for(["GET page", "GETEX page EX 1000"])(
  "the replies to %s are not stored, and writes share their commits",
  (read) => {
    const { awaitReplies, client, measureLog } = begin({ budget: smallBudget })
    client.send(...repeat(100, () => [read, "INCR n"]))
    assert.deepStrictEqual(awaitReplies(200), repeat(100, (n) => ["page", n]))
    assert.isBelow(measureLog().bytes, 10_000)
    assert.isBelow(measureLog().commits, 25)
  }
)

it("nor are those that are still on their way when the write arrives", () => {
  const { awaitReplies, client, cluster, measureLog, other, sim } = begin()
  cluster.lanes.deaf.add(other)
  client.send("GET page")
  sim.run(30)
  client.send("INCR n")
  sim.run(30)
  cluster.lanes.deaf.clear()
  assert.deepStrictEqual(awaitReplies(2), ["page", 1])
  assert.isBelow(measureLog().bytes, 200)
})

describe("if the owner crashes", () => {
  it("after the commit, the client gets the held replies, and then those of its later requests", () => {
    const { awaitReplies, client, cluster, measureLog, sim } = begin()
    cluster.afterNextPiece((owner) => sim.crash(owner))
    client.send("GET page", "RENAME page moved", "GET page")
    sim.until("the crash", () => cluster.afterPiece === null)
    client.send("GETDEL moved", "INCR n")
    assert.deepStrictEqual(awaitReplies(5), ["page", "+OK", null, "page", 1])
    assert.isBelow(measureLog().bytes, 1.5 * page.length)
  })

  it("before the commit, the client never sees them", () => {
    const { awaitReplies, client, cluster, other, owner, sim, third } = begin({ nodes: 5 })
    cluster.holdsPieces = true
    client.send("GETDEL page")
    sim.run(100)
    assert.isEmpty(client.replies)
    sim.crash(owner)
    sim.pause(other)
    cluster.holdsPieces = false
    cluster.ask(third, "SET page new")
    sim.resume(other)
    assert.deepStrictEqual(awaitReplies(1), ["new"])
  })

  it("and the replica has not got them, they are in the journal, with those of earlier writes", () => {
    const { awaitReplies, client, cluster, other, owner, sim, third } = begin()
    cluster.lanes.deaf.add(other)
    for (const request of ["INCR n", "GET page", "INCR n", "GETDEL page"]) {
      client.send(request)
      sim.run(400)
    }
    assert.deepStrictEqual(cluster.ask(third, "MGET n page"), [["2", null]])
    sim.crash(owner)
    cluster.lanes.deaf.clear()
    assert.deepStrictEqual(awaitReplies(4), [1, "page", 2, "page"])
  })
})

it("a replica that sends no receipts delays the writes of others once, and briefly", () => {
  const { client, cluster, other, sim, third } = begin()
  const timeWrites = (): number => {
    const began = sim.now
    for (let i = 0; i < 10; i++) {
      client.send("GET page", "INCR n")
      sim.run(5)
      cluster.ask(third, "INCR m")
    }
    return sim.now - began
  }
  const usualMs = timeWrites()
  cluster.lanes.deaf.add(other)
  assert.isBelow(timeWrites(), usualMs + 100)
})

it("the replies of another execution are never passed on", () => {
  const { client } = begin()
  const { connection } = client
  connection.hold({ _tag: "Hold", id: connection.id, reference: referTo(":1\r\n", 1000), texts: [":1\r\n"] })
  connection.takeOutput({ _tag: "Output", id: connection.id, answered: 1, texts: [referTo(":2\r\n", 2000)] })
  assert.deepStrictEqual([client.replies, client.isClosed], [[], true])
})

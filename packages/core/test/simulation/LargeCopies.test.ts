import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, record, set, status, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import type { Revision } from "../../src/domain/Position.ts"
import { Op } from "../../src/Txn.ts"

/** Appends are lost until `deliver` is called. */
const start = () => {
  const cluster = SimCluster.make({ nodes: 3 })
  const leader = leaderOf(cluster)
  for (const id of cluster.ids) cluster.call(id, set("warm", ""))
  const idempotencyKey = { ...cluster.call(leader, DistKv.use((kv) => kv.openSession())), sequence: 1 }
  const write = (letter = "x") => set("a", letter.repeat(32_768), { idempotencyKey, timeout: 30_000 })
  const before = cluster.call(leader, status)
  record(cluster, ({ from }) => from === leader)
  const sendAll = (calls: ReadonlyArray<readonly [id: string, letter?: string]>, meanwhile?: () => void) => {
    const fibers = calls.map(([id, letter]) => cluster.fork(id, write(letter)))
    cluster.run(50)
    meanwhile?.()
    record(cluster)
    cluster.until("all answers", () => fibers.every((fiber) => fiber.pollUnsafe() !== undefined), 30_000)
    return fibers.map((fiber) => fiber.pollUnsafe()!)
  }
  const created = Exit.succeed({ revision: (before.revision + 1) as Revision, created: true })
  return { cluster, leader, followers: followersOf(cluster), before, created, write, sendAll }
}

describe("a large write that a client repeats at other nodes", () => {
  it("enters the log once, whether its copies come before or after it is applied", () => {
    const { before, cluster, created, followers: [a, b], leader, sendAll, write } = start()
    assert.deepStrictEqual(sendAll([[leader], [a], [b]]), [created, created, created])
    for (const id of cluster.ids) assert.deepStrictEqual(cluster.exit(id, write()), created)
    assert.strictEqual(cluster.call(leader, status).commit, before.commit + 1)
  })

  it("gets its own answer on a follower that has yet to apply a later txn", () => {
    const { cluster, created, followers: [a], leader, sendAll, write } = start()
    sendAll([[leader]])
    cluster.converge()
    record(cluster, ({ message, to }) => to === a && message._tag === "AppendRequest")
    cluster.call(leader, DistKv.use((kv) => kv.txn({ then: [Op.set("b", "")] })))
    assert.deepStrictEqual(sendAll([[a]]), [created])
    assert.deepStrictEqual(cluster.exit(a, write()), created)
  })

  it("does not answer another write with its number", () => {
    const { cluster, followers: [a], leader, sendAll, write } = start()
    assert.deepStrictEqual(sendAll([[leader], [a, "y"]]).map(tagOf), ["success", "InvalidRequest"])
    assert.strictEqual(tagOf(cluster.exit(a, write("y"))), "InvalidRequest")
  })

  it("is executed once if the next leader replaces its entry", () => {
    const { cluster, created, followers: [a], leader, sendAll } = start()
    const depose = () => cluster.until("another leader", () => ![null, leader].includes(cluster.leader()))
    assert.deepStrictEqual(sendAll([[leader], [leader], [a]], depose), [created, created, created])
  })
})

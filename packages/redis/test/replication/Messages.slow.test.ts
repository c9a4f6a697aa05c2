/**
 * A repeated request delivers its messages to the replicas that lack them, and to no others (I215). Ids ensure that
 * while the journal keeps no messages.
 */
import { assert, it } from "vitest"
import type { ToOwner, ToReplica } from "../../src/forwarding/Messages.ts"
import { decodePacket, encodePacket } from "../../src/forwarding/Packets.ts"
import { beginCluster, type RedisCluster, type SimClient, unfinishedUpgrade } from "../simulation/RedisCluster.ts"

/** The owner is n1, the publisher's replica n2, and the subscribers' ones are n3 and n4. */
const begin = () => {
  const { cluster, sim } = beginCluster({ ...unfinishedUpgrade, nodes: 5 })
  cluster.store("n1", (kv) => kv.transferLeadership("n1"))
  assert.strictEqual(cluster.awaitOwner(), "n1")
  const publisher = cluster.connect("n2")
  const subscribers = ["n3", "n3", "n4"].map((id) => cluster.connect(id))
  cluster.ask(publisher, "PING")
  for (const client of subscribers) cluster.ask(client, "SUBSCRIBE news", "SSUBSCRIBE news")
  /** Sends requests whose replies are lost, and then some that do not reach the owner. */
  const publishInDoubt = (executed: ReadonlyArray<string>, lost: ReadonlyArray<string>, between = (): void => {}) => {
    cluster.lanes.deaf.add("n2")
    publisher.send(...executed)
    sim.run(50)
    between()
    cluster.lanes.reset("n2")
    publisher.send(...lost)
    cluster.lanes.deaf.clear()
    sim.until("the replies", () => publisher.replies.length === executed.length + lost.length)
    sim.run(100)
  }
  const listGot = (): Array<string> =>
    subscribers.map((client) => readTexts(client).filter((one) => one !== "-").join())
  return { cluster, sim, publisher, publishInDoubt, listGot }
}

const readTexts = ({ replies }: SimClient): Array<string> => replies.map((message) => (message as Array<string>)[2]!)

/** Lets a test see and change the messages on a replica's later channels. */
const intercept = (
  cluster: RedisCluster,
  id: string,
  change: (message: ToOwner | ToReplica) => ToOwner | ToReplica
) => {
  const channels = cluster.channels.get(id)!
  const dial = channels.dial.bind(channels)
  const pass = (packet: Uint8Array) => encodePacket((decodePacket(packet) as Array<ToOwner>).map(change))
  channels.dial = (peer, use) =>
    dial(peer, (channel) => {
      const { closed, receive } = use({ ...channel, send: (packet) => channel.send(pass(packet)) })
      return { closed, receive: (packet) => receive(pass(packet)) }
    })
  cluster.lanes.reset(id)
  cluster.sim.run(500)
}

it("each kind of request delivers its messages once after a broken channel", () => {
  const { listGot, publishInDoubt, publisher } = begin()
  const script = "EVAL redis.call('publish','news','5')return(redis.call('publish','news','6')) 0"
  const lost = ["PUBLISH news 3", "SPUBLISH news 4", script, "MULTI", "PUBLISH news 7", "EXEC"]
  publishInDoubt(["PUBLISH news 1", "SPUBLISH news 2"], lost)
  assert.deepStrictEqual(new Set(listGot()), new Set(["1,2,3,4,5,6,7"]))
  assert.deepStrictEqual(publisher.replies, [3, 3, 3, 3, 3, "+OK", "+QUEUED", [3]])
})

it("the next owner learns from the replicas what they have got", () => {
  const { cluster, listGot, publishInDoubt, sim } = begin()
  publishInDoubt(["PUBLISH news 1"], ["PUBLISH news 2"], () => {
    cluster.store("n1", (kv) => kv.transferLeadership("n5"))
    sim.run(500)
  })
  assert.deepStrictEqual(listGot(), ["1,2", "1,2", "1,2"])
})

// fails-with: redis-announces-no-offers, redis-announces-no-ids, redis-announces-no-stored-replies
it("both sides announce the fields without which a node of 0.9.0 falls back to other forms", () => {
  const { cluster, publishInDoubt } = begin()
  const last = new Map<string, object>()
  intercept(cluster, "n2", (message) => (last.set(message._tag, message), message))
  publishInDoubt(["PUBLISH news 1"], ["PUBLISH news 2"])
  assert.include(last.get("Welcome"), { storesReplies: true, givesIds: true, takesBinary: true })
  assert.include(last.get("Hello"), { takesPublished: true, takesBinary: true, holdsReplies: true })
  assert.include(last.get("Open"), { inDoubt: 3, withoutIds: 0 })
})

it.for(["is connected", "is away"])("ids are forgotten, except those in doubt of a replica that %s", (where) => {
  const { cluster, listGot, publishInDoubt, sim } = begin()
  publishInDoubt(["PUBLISH news 1", "QUIT"], [], () => {
    if (where === "is away") cluster.lanes.reset("n2")
    sim.run(200)
    for (let i = 0; i < 150; i++) cluster.ask("n5", "PUBLISH news -", i % 2 === 0 ? "QUIT" : "PING")
  })
  assert.deepStrictEqual(listGot(), ["1", "1", "1"])
  let kept = Infinity
  intercept(cluster, "n3", (message) => {
    if (message._tag === "Hello") kept = message.delivered.length
    return message
  })
  assert.isAtMost(kept, 64)
})

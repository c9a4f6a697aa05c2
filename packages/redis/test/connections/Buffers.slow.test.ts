/** Clients that send or get more than a replica's 8 MiB for all of them. */
import { assert, it } from "vitest"
import type { Request } from "../../src/protocol/Bytes.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { type Peer, smallBudget, SmallReplica } from "./SmallReplica.ts"

const { clientBytes } = smallBudget
const repeat = <Item>(count: number, make: () => Item): Array<Item> => Array.from({ length: count }, make)
const text = (bytes: number): string => "v".repeat(bytes)
const echoes = (count: number): Array<Request> => repeat(count, () => ["ECHO", text(10_000)])

/** Waits for all replies, and checks that nobody was closed for them. */
const assertServed = async (replica: SmallReplica, peers: ReadonlyArray<Peer>, replies: number): Promise<void> => {
  await replica.run(50_000, () => peers.every((peer) => peer.replies.length === replies))
  assert.deepStrictEqual(peers.map((peer) => peer.replies.length), peers.map(() => replies))
  assert.isEmpty(replica.logged)
}

it.for<[string, Array<Request>]>([
  ["large replies", echoes(600)],
  ["a login in it", [...echoes(10), ["AUTH", "secret"], ...echoes(200)]],
  ["a long greeting", [...repeat(4000, () => ["SELECT", "1"]), ...echoes(200)]]
])("a client that reads only after it has sent its pipeline is served, with %s", async ([, requests]) => {
  const replica = new SmallReplica()
  await assertServed(replica, [replica.connect().send(requests, "afterSending")], requests.length)
  assert.isBelow(replica.peakBytes, clientBytes)
})

it("such clients take turns if they do not fit together", async () => {
  const replica = new SmallReplica()
  await assertServed(replica, repeat(4, () => replica.connect().send(echoes(300), "afterSending")), 300)
  assert.isBelow(replica.peakBytes, 1.25 * clientBytes)
})

it("a pipeline beyond the limit is closed after a minute, which the log explains, and others go on", async () => {
  const replica = new SmallReplica()
  const peer = replica.connect().send(echoes(1200), "afterSending")
  await replica.run(55_000)
  assert.deepStrictEqual([peer.isClosed, await replica.ask(["EXISTS", text(MiB)])], [false, [0]])
  await replica.run(10_000)
  assert.isTrue(peer.isClosed)
  assert.match(replica.logged.join(), /client:0: it has read nothing for 60 s.*at most 6 MiB/)
  assert.isBelow(replica.peakBytes, 1.25 * clientBytes)
})

it("a client that takes minutes to send its pipeline is not closed", async () => {
  const replica = new SmallReplica()
  const peer = replica.connect().send(echoes(500), "afterSending")
  for (peer.withholds = 4; peer.withholds > 0; peer.withholds--) await replica.run(40_000)
  await assertServed(replica, [peer], 500)
})

it.for<[string, number, Array<Request>]>([
  ["pipelines", 40, repeat(100, () => ["EXISTS", text(10_000)])],
  ["large requests", 12, [["EXISTS", text(3 * MiB)]]],
  ["transactions", 10, [["MULTI"], ...repeat(300, () => ["EXISTS", text(10_000)]), ["EXEC"]]],
  ["large replies", 30, [["GET", "large"]]]
])("many %s wait for each other", async ([, count, requests]) => {
  const replica = new SmallReplica()
  await replica.ask(["SET", "large", text(MiB)])
  await assertServed(replica, repeat(count, () => replica.connect().send(requests)), requests.length)
  assert.isBelow(replica.peakBytes, clientBytes)
})

it("clients that stop in the middle of a request lose their turn", async () => {
  const replica = new SmallReplica()
  const stalled = repeat(2, () => Object.assign(replica.connect().send([["EXISTS", text(2 * MiB)]]), { withholds: 1 }))
  await replica.run(1000)
  assert.deepStrictEqual(await replica.ask(["EXISTS", text(2 * MiB)]), [0])
  for (const peer of stalled) peer.withholds = 0
  await assertServed(replica, stalled, 1)
})

it("clients that are slow to read their replies make others wait, and lose nothing", async () => {
  const replica = new SmallReplica()
  await replica.ask(["SET", "large", text(MiB)])
  const peers = repeat(30, () => replica.connect().send([["GET", "large"]], "never"))
  await replica.run(1500)
  assert.isBelow(replica.peakBytes, 1.25 * clientBytes)
  for (const peer of peers) peer.reads = "always"
  await assertServed(replica, peers, 1)
})

it("clients that read nothing are closed before they hold up others for long", async () => {
  const replica = new SmallReplica()
  await replica.ask(["SET", "large", text(MiB)])
  for (let i = 0; i < 30; i++) replica.connect().send([["GET", "large"]], "never")
  assert.deepStrictEqual(await replica.ask(["PING"]), ["+PONG"])
  assert.isBelow(replica.now, 5000)
  await replica.run(10_000)
  assert.match(replica.logged[0]!, /client:\d+: all clients together have more than 8 MiB/)
  assert.match(replica.logged[1]!, /closed 2\d more of Redis' connections/)
})

it("the pipelines of a few such clients leave room for others", async () => {
  const replica = new SmallReplica()
  await replica.ask(["SET", "a", text(100_000)])
  for (let i = 0; i < 6; i++) replica.connect().send(repeat(100, () => ["GET", "a"]), "never")
  await replica.run(5000)
  await assertServed(replica, [replica.connect().send(echoes(50))], 50)
})

it("a flood of connections, which no pause can stop, is closed at twice the limit", async () => {
  const replica = new SmallReplica()
  const peers = repeat(400, () => replica.connect().send([["EXISTS", text(100_000)]]))
  for (const peer of peers) peer.step()
  assert.isAtMost(peers.reduce((sum, { connection }) => sum + connection.bufferedBytes, 0), 2 * clientBytes)
  await replica.run(20_000, () => peers.every((peer) => peer.isClosed || peer.replies.length > 0))
  assert.isAbove(peers.filter(({ replies }) => replies.length > 0).length, 100)
})

it("a request beyond the budget is told the limit, and so is the log", async () => {
  const replica = new SmallReplica()
  const problem = "an argument may have at most 3 MiB"
  const replies = await replica.ask(["SET", "a", text(4 * MiB)])
  assert.deepStrictEqual(replies, [`-ERR Protocol error: invalid bulk length: ${problem}`])
  assert.include(replica.logged.join(), problem)
  assert.match(String(await replica.ask(repeat(1025, () => "DEL"))), /a request may have at most 1024 arguments$/)
})

it("subscribers share the buffer of a message, which counts once and outlasts the first of them", async () => {
  const replica = new SmallReplica()
  const peers = repeat(40, () => replica.connect().send([["SUBSCRIBE", "c"]]))
  await assertServed(replica, peers, 1)
  for (const peer of peers) peer.reads = "never"
  await replica.ask(["PUBLISH", "c", text(MiB)], ["PUBLISH", "c", text(2000)])
  await replica.run(5000)
  assert.equal(new Set(peers.flatMap(({ unread }) => unread.map((one) => one.text))).size, 2)
  for (const peer of peers) peer.reads = "always"
  await assertServed(replica, peers, 3)
  assert.deepStrictEqual(peers.at(-1)!.replies.slice(1), [MiB, 2000].map((bytes) => ["message", "c", text(bytes)]))
})

it("messages of any size keep their places among the replies, in both protocols", async () => {
  const replica = new SmallReplica()
  const [old, own] = [replica.connect().send([["SUBSCRIBE", "c"]]), replica.connect().send([["HELLO", "3"]])]
  const messages = ["a", "a", text(5000), "b", text(5000), text(5000), text(100_000), "c"]
  const requests = messages.flatMap((message, i) => [["PUBLISH", "c", message], ["ECHO", text(i * 20_000)]])
  await replica.run(500)
  own.send([["SUBSCRIBE", "c"], ...requests])
  await replica.run(500)
  const expected = messages.flatMap((message, i) => [{ push: ["message", "c", message] }, 2, text(i * 20_000)])
  assert.deepStrictEqual(own.replies.slice(2), expected)
  assert.deepStrictEqual(old.replies.slice(1), messages.map((message) => ["message", "c", message]))
})

it.for([1, 10])("%i subscribers that read nothing are closed with a line in the log", async (count) => {
  const replica = new SmallReplica()
  const peers = Array.from({ length: count }, (_, i) => replica.connect().send([["SUBSCRIBE", `c${i}`]]))
  await assertServed(replica, peers, 1)
  for (const peer of peers) peer.reads = "never"
  await replica.ask(...repeat(30, () => peers.map((_, i) => ["PUBLISH", `c${i}`, text(100_000)])).flat())
  assert.isTrue(peers.every(({ isClosed }) => isClosed))
  assert.match(replica.logged[0]!, /reads too slowly.* 2 MiB for one client, and 8 MiB for all/)
  assert.isBelow(replica.peakBytes, 1.25 * clientBytes)
})

it("many idle clients, whose last replies were never reported as read, hold up nobody", async () => {
  const replica = new SmallReplica()
  await assertServed(replica, repeat(700, () => replica.connect().send([["ECHO", text(15_000)]])), 1)
  assert.deepStrictEqual(await replica.ask(["PING"]), ["+PONG"])
})

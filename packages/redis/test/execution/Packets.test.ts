/** What the owner sends to replicas. The test plays them. */
import { assert, it } from "vitest"
import { OwnerChannel } from "../../src/connections/OwnerChannel.ts"
import { RemoteClient } from "../../src/connections/RemoteClient.ts"
import type { Input } from "../../src/execution/Inbox.ts"
import { Runner } from "../../src/execution/Runner.ts"
import { Channels } from "../../src/forwarding/Channels.ts"
import type { ToOwner } from "../../src/forwarding/Messages.ts"
import { decodeAnswers, decodePacket, encodePacket } from "../../src/forwarding/Packets.ts"
import type { Request } from "../../src/protocol/Bytes.ts"
import { listTransfers } from "../../src/protocol/LargeBuffers.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import type { RawRequest } from "../../src/protocol/RawRequest.ts"
import { RequestParser } from "../../src/protocol/RequestParser.ts"
import { smallBudget } from "../connections/SmallReplica.ts"

const message = "m".repeat(10_000)
const facts = { takesPublished: true, clientBytes: 384 * MiB }
const hello = (run: string): ToOwner => ({ _tag: "Hello", run, isRegistered: false, outageTimeoutMs: 1, ...facts })
const ask = (id: number, ...requests: ReadonlyArray<Request>): Array<ToOwner> => [
  { _tag: "Open", id, state: {} },
  ...requests.map((texts) => ({ _tag: "Request" as const, id, texts }))
]
const subscribe = (firstId: number, count: number): Array<ToOwner> =>
  Array.from({ length: count }, (_, i) => ask(firstId + i, ["SUBSCRIBE", "c"])).flat()

const begin = () => {
  const clocks = { elapsedMs: () => 0, monotonicMs: () => 0 }
  const runner = new Runner({ budget: smallBudget, maxMemory: 2 ** 28, policy: "noeviction", log: () => {}, ...clocks })
  return (...inputs: ReadonlyArray<readonly [channel: number, Array<ToOwner> | null]>) => {
    const encoded = inputs.map(([channel, all]): Input => [channel, all && encodePacket(all)])
    return new Map(runner.runBatch(encoded, { diskLimit: null, storesReplies: false, time: 0, voters: 1 }).packets)
  }
}

const countAnswered = (packet: Uint8Array | undefined): number =>
  (packet ? decodeAnswers(packet) : []).reduce((sum, one) => sum + (one._tag === "Output" ? one.answered : 0), 0)

it("a message travels once to each replica that understands that, and in each output to one of 0.5.0", () => {
  const run = begin()
  run([1, [hello("a"), ...subscribe(100, 50)]], [2, [hello("b"), ...subscribe(200, 50)]], [3, subscribe(300, 2)])
  const packets = run([1, ask(1, ["PUBLISH", "c", message])])
  for (const channel of [1, 2]) assert.closeTo(packets.get(channel)!.length, 1.5 * message.length, message.length / 2)
  const texts = [`*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$10000\r\n${message}\r\n`]
  assert.deepStrictEqual(
    decodePacket(packets.get(3)!),
    [300, 301].map((id) => ({ _tag: "Output", id, texts, answered: 0 }))
  )
})

it.for<[string, Array<ToOwner> | null]>([
  ["has confirmed them", [{ _tag: "Confirm", outputs: 2 }]],
  ["has gone", null]
])("a publisher waits while its messages are on their way, until their replica %s", ([, news]) => {
  const run = begin()
  run([1, [hello("a")]], [2, [hello("b"), ...subscribe(200, 1)]])
  const publish = Array.from({ length: 150 }, () => ["PUBLISH", "c", message])
  const first = countAnswered(run([1, ask(1, ...publish)]).get(1))
  assert.closeTo(first * message.length, MiB, 2 * message.length)
  assert.equal(countAnswered(run([1, ask(2, ["PING"])]).get(1)), 1)
  assert.equal(countAnswered(run([2, news]).get(1)), 150 - first)
})

it("a replica's requests wait while much of its output is on its way, unless it would never confirm that", () => {
  const run = begin()
  const echo = Array.from({ length: 150 }, () => ["ECHO", message])
  const packets = run([1, [hello("a"), ...ask(1, ...echo)]], [2, ask(2, ...echo)])
  assert.deepStrictEqual([1, 2].map((channel) => countAnswered(packets.get(channel))), [105, 150])
  assert.equal(countAnswered(run([1, [{ _tag: "Confirm", outputs: 1 }]]).get(1)), 45)
})

it("only a replica that has asked for binary parts gets them", () => {
  const asking = { ...hello("a"), takesBinary: true }
  const packets = begin()([1, [asking, ...ask(1, ["PING"])]], [2, [hello("b"), ...ask(2, ["PING"])]])
  assert.deepStrictEqual([1, 2].map((channel) => packets.get(channel)![0]), [0x82, 0])
})

it.for([true, undefined])("a replica sends binary parts only if the owner takes them: %s", (takesBinary) => {
  const sent: Array<Uint8Array> = []
  const channel = { peer: "n1", send: (packet: Uint8Array) => void sent.push(packet), close: () => {} }
  const owner = new OwnerChannel(channel, { _tag: "Welcome", isSeamless: false, takesBinary }, () => {})
  owner.post({ _tag: "Request", id: 1, texts: ["DEL", "a"] })
  owner.sendPacket(null)
  assert.equal(sent[0]![0], takesBinary === true ? 0x81 : 0)
})

it("a large reply reaches the owner's own socket in the memory of its packet", () => {
  const value = "v".repeat(MiB)
  const sent = encodePacket([{ _tag: "Output", id: 1, answered: 1, texts: [value] }])
  const packet = structuredClone(sent, { transfer: listTransfers([sent, null, encodePacket([])]) })
  const channels = new Channels()
  const got: Array<unknown> = []
  channels.addLoopback("n1")
  let send!: (packet: Uint8Array) => void
  channels.accept = (channel) => {
    send = channel.send
    return { receive: () => {}, closed: () => {} }
  }
  const receive = (one: Uint8Array) => got.push(...decodeAnswers(one).flatMap((all) => "texts" in all ? all.texts : []))
  channels.dial("n1", () => ({ receive, closed: () => {} }))
  send(packet)
  assert.lengthOf(sent, 0)
  assert.isTrue((got[0] as Buffer).buffer === packet.buffer && String(got[0]) === value)
})

it("a replica frees a large argument when its request is answered", () => {
  const client = new RemoteClient(1, {}, { post: () => {}, takesRequests: () => true })
  const values = [Buffer.alloc(MiB), Buffer.alloc(MiB)]
  for (const value of values) client.add(["SET", "a", value])
  client.takeOutput({ _tag: "Output", id: 1, answered: 1, texts: ["+OK\r\n"] })
  assert.deepStrictEqual(values.map(({ length }) => length), [0, MiB])
})

it("the chunks and the packet of a large request are freed when they have been read", () => {
  const parser = new RequestParser()
  const chunks = [`*1\r\n$${2 * MiB}\r\n${"a".repeat(MiB)}`, `${"b".repeat(MiB)}\r\nPI`].map((one) => Buffer.from(one))
  for (const chunk of [...chunks, Buffer.from("NG\r\n")]) parser.push(chunk)
  const texts = parser.next() as RawRequest
  const packet = encodePacket([{ _tag: "Request", id: 1, texts }])
  assert.deepStrictEqual(decodePacket(packet), [{ _tag: "Request", id: 1, texts: ["a".repeat(MiB) + "b".repeat(MiB)] }])
  assert.deepStrictEqual([...chunks, packet].map(({ length }) => length), [0, 0, 0])
  assert.deepStrictEqual([parser.next(), parser.bytes], [["PING"], 0])
})

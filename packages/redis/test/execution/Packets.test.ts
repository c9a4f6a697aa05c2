/** What the owner sends to replicas. The test plays them. */
import { assert, it } from "vitest"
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
import { sayHello as hello } from "./sayHello.ts"

const message = "m".repeat(10_000)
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
    return new Map(runner.runBatch(encoded, { diskLimit: null, time: 0, voters: 1 }).packets)
  }
}

const countAnswered = (packet: Uint8Array | undefined): number =>
  (packet ? decodeAnswers(packet) : []).reduce((sum, one) => sum + (one._tag === "Output" ? one.answered : 0), 0)

it("a message travels once to each replica", () => {
  const run = begin()
  run([1, [hello("a"), ...subscribe(100, 50)]], [2, [hello("b"), ...subscribe(200, 50)]])
  const packets = run([1, ask(1, ["PUBLISH", "c", message])])
  for (const channel of [1, 2]) assert.closeTo(packets.get(channel)!.length, 1.5 * message.length, message.length / 2)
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

it("a replica's requests wait while much of its output is on its way", () => {
  const run = begin()
  const echo = Array.from({ length: 150 }, () => ["ECHO", message])
  const packets = run([1, [hello("a"), ...ask(1, ...echo)]])
  assert.equal(countAnswered(packets.get(1)), 105)
  assert.equal(countAnswered(run([1, [{ _tag: "Confirm", outputs: 1 }]]).get(1)), 45)
})

it("a channel that has not said Hello is not served", () => {
  const packets = begin()([1, [hello("a"), ...ask(1, ["PING"])]], [2, ask(2, ["PING"])])
  assert.deepStrictEqual([1, 2].map((channel) => countAnswered(packets.get(channel))), [1, 0])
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

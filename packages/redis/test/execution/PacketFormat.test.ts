import { assert, it } from "vitest"
import {
  decodeAnswers,
  decodePacket,
  encodePacket,
  hasReads,
  isReceipt,
  MalformedPacket
} from "../../src/forwarding/Packets.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { everyMessage, fuzz } from "../fuzz/Packets.ts"

/** Leaves out the fields that are undefined. */
const simplify = (messages: ReadonlyArray<unknown>): unknown => JSON.parse(JSON.stringify(messages))
const withHeader = (header: string, rest: string = ""): Buffer =>
  Buffer.concat([Uint8Array.of(0, 0, 0, header.length), Buffer.from(header + rest)])

it("all messages keep their fields and their order", () => {
  const pairs = everyMessage.flatMap((first) => everyMessage.map((second) => [first, second]))
  for (const messages of [[], everyMessage, ...pairs]) {
    assert.deepStrictEqual(simplify(decodePacket(encodePacket(messages))), messages)
  }
})

it("the binary parts have their documented layout", () => {
  const packet = encodePacket([
    { _tag: "Reads" },
    { _tag: "Request", id: 1, texts: ["a", Buffer.from("bc")] },
    { _tag: "Output", id: 2, answered: 3, texts: ["d"] },
    { _tag: "Output", id: 2, answered: 0, texts: [""], isEarly: true },
    { _tag: "Confirm", outputs: 1 }
  ])
  const [one, two] = ["3ff0000000000000", "4000000000000000"]
  const parts = `80 81${one}00000002 0000000161 000000026263 82${two}00000003 0000000164 83${two}00000000 00000000`
  assert.equal(Buffer.from(packet).toString("hex"), `${parts} 84${one}0000000000000000`.replaceAll(" ", ""))
})

it("the first message is recognised without decoding", () => {
  const select = (test: (packet: Uint8Array) => boolean) =>
    everyMessage.filter((one) => test(encodePacket([one]))).map(({ _tag }) => _tag)
  assert.deepStrictEqual([select(hasReads), select(isReceipt)], [["Reads"], ["Receipt"]])
})

it("a large reply in a binary part stays in the memory of its packet", () => {
  const packet = encodePacket([{ _tag: "Output", id: 1, answered: 1, texts: ["v".repeat(MiB)] }])
  const [text] = decodeAnswers(packet).flatMap((one) => "texts" in one ? one.texts : [])
  assert.isTrue((text as Buffer).buffer === packet.buffer && String(text) === "v".repeat(MiB))
})

it.for<[string, Buffer]>([
  ["is empty", Buffer.alloc(0)],
  ["unknown code", Buffer.concat([Uint8Array.of(0x85), Buffer.alloc(16)])],
  ["no integer", Buffer.concat([Uint8Array.of(0x84), Buffer.alloc(16, 0xff)])],
  ["ends too early", Buffer.from("813ff0000000000000ffffffff", "hex")],
  ["ends too early", withHeader(`[{"_tag":"Hold","texts":[2]}]`, "a")],
  ["no JSON", withHeader("[")],
  ["no list", withHeader("{}")],
  ["without a tag", withHeader("[null]")],
  ["without sizes", withHeader(`[{"_tag":"Hold","texts":[-1,1]}]`)]
])("a malformed packet gives a typed error: %s", ([flaw, packet]) => {
  assert.throws(() => decodePacket(packet), MalformedPacket, flaw)
})

it("a packet that is cut within a part is refused", () => {
  for (const packet of everyMessage.map((one) => Buffer.from(encodePacket([one])))) {
    for (let length = 0; length < packet.length; length++) assert.isFalse(fuzz(packet.subarray(0, length)))
  }
})

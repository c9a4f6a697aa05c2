/** Fuzzes the packets between a replica and the owner. Both decoders must agree on what they accept. */
import { deepStrictEqual } from "node:assert"
import type { Receipt, ToOwner, ToReplica } from "../../src/forwarding/Messages.ts"
import { decodeAnswers, decodePacket, encodePacket, MalformedPacket } from "../../src/forwarding/Packets.ts"

const id = 2 ** 52 + 1
const output = { _tag: "Output", id, texts: ["+OK\r\n"], answered: 1 } as const

export const everyMessage: ReadonlyArray<ToOwner | ToReplica | Receipt> = [
  { _tag: "Reads" },
  {
    _tag: "Hello",
    run: "a1",
    isRegistered: true,
    outageTimeoutMs: 30_000,
    clientBytes: 1024,
    keepsSubscribers: true,
    delivered: [["b", 1, 2]]
  },
  { _tag: "Open", id, state: { name: "\xff\0", channels: ["c"] }, answered: 3 },
  { _tag: "Request", id, texts: ["SET", "", "\xff\0\x80".repeat(20)] },
  { _tag: "Confirm", outputs: 2 ** 32 + 1, earlyOutputs: 2 },
  { _tag: "Term", term: null },
  { _tag: "Read", id, bytes: 65_536 },
  { _tag: "End", id, hasLeft: true },
  { _tag: "Close", id },
  { _tag: "Leave" },
  { _tag: "Resign" },
  { _tag: "Receipt" },
  { _tag: "Welcome", isSeamless: false, isGathering: true },
  { _tag: "Registration", outcome: "registered" },
  { _tag: "Roster", revision: 1, version: 2, members: ["n1"], closeSubscribers: true },
  { _tag: "Gap" },
  { _tag: "Position", position: 7, isExact: true },
  { _tag: "Published", texts: ["one", "two"], ids: [["b", 1, 3]] },
  { _tag: "Hold", id, reference: "@1", texts: ["$1\r\na\r\n"] },
  output,
  { ...output, isEarly: true, answered: 70_000 },
  { ...output, close: "now" },
  { ...output, hasGap: true },
  { ...output, published: [[0, 0, 2]] },
  { ...output, state: { database: 1 } },
  { ...output, partial: { rest: {}, subscriptions: [["channels", "c", true]] } },
  { _tag: "Goodbye", states: [[id, { database: 2 }]] }
]

const tryToDecode = (decode: typeof decodePacket, input: Buffer): ReadonlyArray<unknown> | undefined => {
  try {
    return decode(Buffer.from(input))
  } catch (thrown) {
    if (thrown instanceof MalformedPacket) return undefined
    throw thrown
  }
}

export const fuzz = (input: Buffer): boolean => {
  const [messages, answers] = [tryToDecode(decodePacket, input), tryToDecode(decodeAnswers, input)]
  deepStrictEqual(messages?.length, answers?.length)
  return messages !== undefined
}

export const listSeeds = (): Array<Uint8Array> =>
  [[], everyMessage, ...everyMessage.map((one) => [one])].map(encodePacket)

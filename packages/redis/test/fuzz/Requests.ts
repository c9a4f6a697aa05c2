/** Fuzzes Redis' protocol, and the commands behind it. A follower must end up with the owner's keys. */
import { deepStrictEqual, strictEqual } from "node:assert"
import type { Request } from "../../src/protocol/Bytes.ts"
import { MiB, type RequestLimits, requestLimits } from "../../src/protocol/Limits.ts"
import { toRequest } from "../../src/protocol/RawRequest.ts"
import { encodeReply } from "../../src/protocol/Reply.ts"
import { ProtocolError, RequestParser } from "../../src/protocol/RequestParser.ts"
import { clientTemplates, dataTemplates, RandomRequests } from "../comparison/RandomRequests.ts"
import { countingClock, createRandom, restore, TestEngine } from "../engine/TestEngine.ts"

/** The requests, and then the reply to a protocol error, if there is one. */
export const parseInChunks = (input: Buffer, chunkBytes: number, limits: RequestLimits): Array<Request | string> => {
  const parser = new RequestParser(limits)
  const requests: Array<Request> = []
  for (let offset = 0; offset < input.length; offset += chunkBytes) {
    parser.push(Buffer.from(input.subarray(offset, offset + chunkBytes)))
    for (let next = parser.next(); next !== undefined; next = parser.next()) {
      if (next instanceof ProtocolError) return [...requests, next.reply]
      requests.push(toRequest(next))
    }
  }
  return requests
}

export const fuzz = (input: Buffer): boolean => {
  const requests = parseInChunks(input, input.length, requestLimits)
  deepStrictEqual(parseInChunks(input, 7, requestLimits), requests)
  const owner = new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 50 })
  let client = 1
  for (const request of requests) {
    if (typeof request === "string") return false
    if (owner.call(request, client) === undefined || owner.closed.includes(client)) client++
    owner.engine.tick(++owner.now)
    // The fuzzer's instrumentation makes loops over large values take minutes.
    if (owner.engine.stats().usedMemory > MiB / 8) break
  }
  strictEqual(restore(owner.engine.takeEffects()).describe(), owner.describe())
  return input.at(-1) === 10
}

export const listSeeds = (): Array<Uint8Array> => {
  const random = new RandomRequests(createRandom(1))
  const filling = "SET s1 1\nHSET h1 a 1\nRPUSH l1 a b\nSADD e1 a 1\nZADD z1 1 a 2 b\nXADD x1 1 a b\n"
  return [...dataTemplates, ...clientTemplates, "!HELLO 3; INFO; CONFIG GET *; CLIENT LIST; CLIENT KILL ID 1"].map(
    (template) => {
      const inline = random.draw([template]).map((request) => `${request.join(" ")}\n`)
      const framed = random.draw([template]).map((request) => encodeReply([...request], 2))
      return Buffer.from([filling, ...inline, ...framed].join(""), "latin1")
    }
  )
}

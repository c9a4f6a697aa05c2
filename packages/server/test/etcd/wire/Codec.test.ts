import { assert, describe, it } from "@effect/vitest"
import * as loader from "@grpc/proto-loader"
import { join } from "node:path"
import { decode, Malformed } from "../../../src/etcd/wire/Decode.ts"
import { encode, measure } from "../../../src/etcd/wire/Encode.ts"
import { layouts } from "../../../src/etcd/wire/Layout.ts"
import type { MessageName } from "../../../src/etcd/wire/Messages.ts"
import { type Message, protos } from "../Etcd.ts"
import { fill } from "./Samples.ts"

const theirs = loader.loadSync(join(protos, "rpc.proto"), { keepCase: true, longs: String, defaults: false })

const findTheirs = (name: string) =>
  (theirs[`etcdserverpb.${name}`] ?? theirs[`mvccpb.${name}`]) as
    | loader.MessageTypeDefinition<Message, Message>
    | undefined

/** Without defaults, and with numbers as text. */
const flatten = (value: unknown): unknown => {
  if (typeof value === "number" || typeof value === "bigint") return String(value)
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64")
  if (Array.isArray(value)) return value.map(flatten)
  if (typeof value !== "object" || value === null) return value
  const isGiven = (one: unknown) => Boolean(one) && (one as { length?: number }).length !== 0
  return Object.fromEntries(Object.entries(value).flatMap(([name, one]) => isGiven(one) ? [[name, flatten(one)]] : []))
}

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex")

describe("the protobuf codec", () => {
  const shared = (Object.keys(layouts) as Array<MessageName>).filter((name) => findTheirs(name) !== undefined)

  it("shares most messages with another client's definitions", () => assert.isAbove(shared.length, 35))

  it.each(shared)("agrees with protobuf.js on %s, in both directions", (name) => {
    const { deserialize, serialize } = findTheirs(name)!
    for (let round = 0; round < 9; round++) {
      const message = fill(layouts[name], round)
      const bytes = encode(name, message)
      assert.strictEqual(measure(name, message), bytes.length)
      const read = deserialize(bytes)
      assert.deepStrictEqual(flatten(read), flatten(message))
      assert.deepStrictEqual(flatten(decode(name, serialize(read))), flatten(message))
    }
  })

  it("leaves out defaults, but not those in a oneof", () => {
    assert.lengthOf(encode("PutRequest", { key: "", value: new Uint8Array(0), lease: 0n, prev_kv: false }), 0)
    assert.deepStrictEqual(encode("Compare", { version: 0 }), hex("20 00"))
    assert.deepStrictEqual(encode("WatchRequest", { progress_request: {} }), hex("1a 00"))
  })

  it("takes a nested message that is encoded already, and text for bytes", () => {
    const kv = { key: "é", version: 1 }
    const whole = encode("RangeResponse", { kvs: [{ ...kv, key: Buffer.from("é") }], count: 1 })
    assert.deepStrictEqual(encode("RangeResponse", { kvs: [encode("KeyValue", kv)], count: 1 }), whole)
  })

  it("skips unknown fields, reads enums packed or not, merges messages, and keeps the last of a oneof", () => {
    const unknown = "f807 ff01  f907 0102030405060708  fa07 02 0102  fd07 01020304"
    assert.deepNestedInclude(decode("WatchCreateRequest", hex(`${unknown} 2a020001 2801`)), { filters: [0, 1, 1] })
    assert.nestedInclude(decode("PutResponse", hex("0a021805 0a022007")), {
      "header.revision": 5,
      "header.raft_term": 7
    })
    assert.deepInclude(decode("Compare", hex("2001 2802")), { version: undefined, create_revision: 2 })
  })

  it("names the flaw of a malformed message", () => {
    let nested = encode("TxnRequest", {})
    for (let level = 0; level < 200; level++) nested = encode("TxnRequest", { success: [{ request_txn: nested }] })
    const flaws: ReadonlyArray<readonly [string, Buffer]> = [
      ["cut off", hex("0a 02 08 80")],
      ["longer than its message", hex("0a 05 01")],
      ["longer than its message", hex("0a 02 1a 02 0000")],
      ["longer than its message", hex("f907 01")],
      ["more than ten bytes", hex("20 ffffffffffffffffffff01")],
      ["invalid number", hex("00")],
      ["wrong wire type", hex("0a 02 18 01")],
      ["not supported", hex("fb07")],
      ["too many elements", hex("0a00".repeat(20_000))],
      ["nested too deeply", nested]
    ]
    for (const [flaw, bytes] of flaws) {
      const result = decode("TxnRequest", bytes)
      assert.include(result instanceof Malformed ? result.message : "accepted", flaw)
    }
  })
})

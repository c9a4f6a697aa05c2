import { makePrng } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Status } from "../../../src/etcd/calls/Status.ts"
import { JsonObjects } from "../../../src/etcd/json/JsonObjects.ts"
import { parseRequest } from "../../../src/etcd/json/ParseRequest.ts"
import { Transcoder } from "../../../src/etcd/json/Transcoder.ts"
import { methods } from "../../../src/etcd/Methods.ts"
import { decode } from "../../../src/etcd/wire/Decode.ts"
import { encode } from "../../../src/etcd/wire/Encode.ts"
import { frame, prefixBytes, writePrefix } from "../../../src/etcd/wire/Framing.ts"
import { layouts } from "../../../src/etcd/wire/Layout.ts"
import type { MessageName } from "../../../src/etcd/wire/Messages.ts"
import { drawMessage } from "../access/Drawing.ts"

const parse = (name: MessageName, text: string) => {
  const bytes = parseRequest(name, text)
  return bytes instanceof Status ? bytes.message : decode(name, bytes.subarray(prefixBytes))
}

const transcode = (name: MessageName, bytes: Uint8Array, isStream = false) =>
  new Transcoder(layouts[name], isStream).write(bytes)

describe("a request in JSON", () => {
  it("has both spellings, both alphabets, enums by name or number, and numbers of any form", () => {
    const text =
      '{"key":"-_8","rangeEnd":"+/\\n8=","sort_order":"DESCEND","sortTarget":3,"limit":"1e1","revision":2.0,' +
      '"keys_only":null,"retry":[{}],"__proto__":1}'
    const key = Buffer.from([251, 255])
    const expected = { key, range_end: key, sort_order: 2, sort_target: 3, limit: 10, revision: 2, keys_only: false }
    assert.deepInclude(parse("RangeRequest", text), expected)
    for (const id of [2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)]) {
      for (const given of [id, `"${id}"`]) assert.deepEqual(parse("LeaseRevokeRequest", `{"ID":${given}}`), { ID: id })
    }
    assert.deepEqual(parse("MoveLeaderRequest", '{"targetID":18446744073709551615}'), { targetID: 2n ** 64n - 1n })
    assert.deepInclude(parse("Compare", '{"createRevision":0}'), { create_revision: 0, version: undefined })
  })

  it("is refused with the name of a field that does not fit", () => {
    const flaws = {
      "key must be a string in base64": ['"key":5', '"key":[97]'],
      "key must be base64": ['"key":"Y Q=="', '"key":"Y"', '"key":"YQ="', '"key":"YQ==YQ=="', '"key":"é"'],
      "version must be a whole number": ["1.5", '""', '"0x1"', "true", "1e30", '"9223372036854775808"']
        .map((value) => `"version":${value}`),
      "target must be one of VERSION, CREATE": ['"target":"mod"', '"target":4294967296'],
      "range_end must be given only once": ['"range_end":"","rangeEnd":""'],
      "value must be left out beside version": ['"version":1,"value":""'],
      "syntax error": ['"key"', '"key":"",']
    }
    for (const [flaw, all] of Object.entries(flaws)) {
      for (const fields of all) assert.include(parse("TxnRequest", `{"compare":[{${fields}}]}`), flaw)
    }
    assert.include(parse("TxnRequest", '{"success":{}}'), "success must be an array")
    assert.include(parse("TxnRequest", '{"success":[null]}'), "success must be an object")
    assert.include(parse("PutRequest", '{"prev_kv":"true"}'), "prev_kv must be true or false")
  })

  it("is found however its bytes are cut, within limits", () => {
    const texts = ['{"a":"}\\"\\\\","b":[{}]}', "{}", '{"é":"{["}']
    const bytes = Buffer.from(` ${texts[0]}\r\n${texts[1]}${texts[2]}\n`)
    for (let size = 1; size <= bytes.length; size++) {
      const objects = new JsonObjects()
      const found: Array<unknown> = []
      for (let at = 0; at < bytes.length; at += size) {
        objects.add(bytes.subarray(at, at + size))
        for (let text = objects.take(); text !== null; text = objects.take()) found.push(text)
      }
      assert.deepStrictEqual([found, objects.held], [texts, 0])
    }
    const flaws = {
      "must be an object": "[]",
      "nested deeper": `{"a":${"[".repeat(400)}`,
      "more than": `{"a":[${"0,".repeat(17_000)}`
    }
    for (const [flaw, text] of Object.entries(flaws)) {
      const objects = new JsonObjects()
      objects.add(Buffer.from(text))
      assert.include((objects.take() as Status).message, flaw)
    }
  })
})

describe("a response in JSON", () => {
  it("has numbers of 64 bits as strings, enums by name, and no defaults", () => {
    const events = [{ type: 1, kv: { key: "a", lease: 2n ** 63n - 1n } }, { type: 0, kv: {} }]
    assert.strictEqual(
      transcode(
        "WatchResponse",
        frame("WatchResponse", { header: {}, watch_id: -1, cancel_reason: '"é', events }),
        true
      ),
      '{"result":{"header":{},"watch_id":"-1","cancel_reason":"\\"é","events":[{"type":"DELETE","kv":{"key":"YQ==",' +
        '"lease":"9223372036854775807"}},{"kv":{}}]}}\n'
    )
    const hash = frame("HashResponse", { header: { member_id: 2n ** 64n - 1n }, hash: 7 })
    assert.strictEqual(transcode("HashResponse", hash), '{"header":{"member_id":"18446744073709551615"},"hash":7}')
  })

  it("of each method is read back as it was sent, however its bytes are cut", () => {
    const prng = makePrng(1)
    for (const name of new Set(methods.map(({ response }) => response))) {
      for (let round = 0; round < 30; round++) {
        const bytes = frame(name, drawMessage(prng, layouts[name]))
        const transcoder = new Transcoder(layouts[name], false)
        let text = ""
        for (let at = 0; at < bytes.length;) text += transcoder.write(bytes.subarray(at, at += prng.int(1, 9)))
        assert.strictEqual(text, transcode(name, bytes))
        assert.deepStrictEqual(parseRequest(name, text), bytes, text)
      }
    }
  })

  it("would lose elements that do not follow each other, which is a defect", () => {
    const parts = [{ kvs: [{}] }, { count: 2 }, { kvs: [{}] }].map((part) => encode("RangeResponse", part))
    const bytes = Buffer.concat([Buffer.alloc(prefixBytes), ...parts])
    assert.throws(() => transcode("RangeResponse", writePrefix(bytes, bytes.length - prefixBytes)), "in two places")
  })
})

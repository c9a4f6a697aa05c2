import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { parseSetMany, parseWatchMany } from "../src/contract/Bodies.ts"
import { parseKeepAlive } from "../src/contract/LeaseWire.ts"
import { parseTxn } from "../src/contract/TxnWire.ts"
import { WatchManyJson } from "../src/contract/WatchWire.ts"

type Parse = (text: string) => Result.Result<unknown, Error>

const refusal = (parse: Parse, text: string): string => Result.getOrThrow(Result.flip(parse(text))).message

describe("the decoders of bodies", () => {
  it("count a list before they decode an element", () => {
    const tooMany = (parse: Parse, name: string, count: number) =>
      refusal(parse, JSON.stringify({ [name]: Array(count).fill("invalid") }))
    assert.include(tooMany(parseTxn, "if", 1001), "if has 1001 guards, and the limit is 1000")
    assert.include(tooMany(parseTxn, "then", 1001), "then has 1001 operations")
    assert.include(tooMany(parseTxn, "else", 1001), "else has 1001 operations")
    assert.include(tooMany(parseSetMany, "entries", 1001), "at most 1000 keys, not 1001")
    assert.include(tooMany(parseWatchMany, "watches", 10_001), "1 to 10000 watches")
  })

  it("accept the longest lists", () => {
    const accepts = (parse: Parse, json: unknown) => assert.isTrue(Result.isSuccess(parse(JSON.stringify(json))))
    accepts(parseTxn, { then: Array.from({ length: 1000 }, () => ({ list: {} })) })
    accepts(parseSetMany, { entries: Array.from({ length: 1000 }, () => ({ key: "a", value: "" })) })
    accepts(parseWatchMany, { watches: Array.from({ length: 10_000 }, () => ({ id: "" })) })
  })

  it("name the position of invalid JSON", () => {
    for (const parse of [parseTxn, parseSetMany, parseWatchMany, parseKeepAlive]) {
      assert.include(refusal(parse, '{\n"a": [oops]}'), "invalid JSON at line 2, column 7")
    }
  })

  it("decode watches as the Schema does", () => {
    const decode = Schema.decodeUnknownResult(Schema.fromJsonString(WatchManyJson), { onExcessProperty: "error" })
    const values = [
      "",
      "0",
      "7",
      "07",
      "9007199254740992",
      0,
      7,
      -1,
      1.5,
      2 ** 53,
      true,
      false,
      null,
      undefined,
      [],
      {}
    ]
    const names = [...Object.keys(WatchManyJson.fields.watches.value.fields), "other", "__proto__", "constructor"]
    const bodies = values.flatMap((value) => [
      value,
      { watches: [value] },
      { watches: [{ id: "a" }], other: value },
      ...names.map((name) => ({ watches: [{ id: "a", [name]: value }] }))
    ])
    for (const text of bodies.map((body) => JSON.stringify(body) ?? "")) {
      assert.deepStrictEqual(
        Result.getOrNull(parseWatchMany(text)),
        Result.getOrNull(decode(text))?.watches ?? null,
        text
      )
    }
  })
})

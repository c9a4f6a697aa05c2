import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { type JsonLimits, parseJson, scanJson } from "../src/contract/JsonScan.ts"

const scan = (text: string, limits: Partial<JsonLimits> = {}) =>
  scanJson(Buffer.from(text), { depth: 32, values: 1000, ...limits })?.message

const sample = ' {"a":[1,-0.5e+10,2E3,true,false,null,{},[ ]],\r\n\t"é\\"\\u00aF":{"b":"\\\\\\/\\n[,"},"":0} '

/** The sample cut at each place, and with each of these characters inserted or replaced there. */
function* variants(): Generator<string> {
  for (let at = 0; at <= sample.length; at++) {
    const [before, after] = [sample.slice(0, at), sample.slice(at)]
    yield* [before, after, before + after.slice(1)]
    for (const other of '{}[]",:\\/01-+.eEutfnxé \n\0\x1f\x7f') {
      yield* [before + other + after, before + other + after.slice(1)]
    }
  }
}

describe("the scan of JSON", () => {
  it("accepts exactly what JSON.parse accepts", () => {
    const parses = (text: string) => Result.isSuccess(Result.try((): unknown => JSON.parse(text)))
    const all = [...variants(), "1", "-", '"', "nul", "1 2"]
    assert.isAbove(all.filter(parses).length, 300)
    assert.deepStrictEqual(all.filter((text) => parses(text) !== (scan(text) === undefined)), [])
  })

  it("allows a byte order mark, which a decoder drops", () => {
    assert.isUndefined(scan("\ufeff{}"))
  })

  it("counts values and levels exactly, and none inside strings", () => {
    assert.isUndefined(scan(sample, { depth: 3, values: 13 }))
    assert.strictEqual(scan(sample, { values: 12 }), "the JSON has more than 12 values; send fewer in one call")
    assert.strictEqual(scan(sample, { depth: 2 }), "the JSON is nested deeper than 2 levels")
    const nested = (levels: number) => '{"a":'.repeat(levels) + "1" + "}".repeat(levels)
    assert.isUndefined(scan(nested(32)))
    assert.include(scan(nested(33), { depth: 100 }), "deeper than 32 levels")
  })

  it("allows a key as a name, however it is escaped, but nothing much longer", () => {
    assert.isUndefined(scan(`{"${"\\u0061".repeat(1024)}":1}`))
    assert.include(scan(`{"${"a".repeat(8192)}":1}`), "a name of more than 8192 bytes")
  })

  it("names the line and the column of a mistake", () => {
    for (
      const [text, message] of [
        ['{\n  "é": x}', "line 2, column 8: expected a value"],
        ['{"a":1,}', "line 1, column 8: expected a name in double quotes"],
        ['{"a" 1}', "line 1, column 6: expected a colon"],
        ["[1 2]", "line 1, column 4: expected a comma or ]"],
        ['{"a":1', "line 1, column 7: expected a comma or }, but the text ends"],
        ["[1.]", "line 1, column 4: expected a digit"],
        ['"\\x"', "line 1, column 3: expected a closing quote, a printable character or a valid escape"],
        ["{}}", "line 1, column 3: expected nothing after the value"],
        ["\ufeff{}", "line 1, column 1: expected a value"]
      ] as const
    ) assert.strictEqual(Result.getOrThrow(Result.flip(parseJson(text))).message, `invalid JSON at ${message}`)
  })
})

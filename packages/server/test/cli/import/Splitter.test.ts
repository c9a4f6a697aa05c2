import { assert, it } from "vitest"
import { describePlace, Flaw, Splitter } from "../../../src/cli/import/Splitter.ts"

/** The objects with their places, and then the flaw, if any. */
const split = (text: string | Uint8Array, pieceBytes: number): ReadonlyArray<string> => {
  const found: Array<string> = []
  const splitter = new Splitter((object) => found.push(`${describePlace(object)}: ${JSON.stringify(object.fields)}`))
  const bytes = Buffer.from(text)
  try {
    for (let at = 0; at < bytes.length; at += pieceBytes) splitter.push(bytes.subarray(at, at + pieceBytes))
    splitter.end()
  } catch (flaw) {
    if (!(flaw instanceof Flaw)) throw flaw
    found.push(`${flaw.place}: ${flaw.message}`)
  }
  return found
}

// fails-with: import-ends-strings-at-escaped-quotes
it("finds the same objects wherever the pieces end", () => {
  const text = `\ufeff{"a":"}\\"]\\\\","b":[{"kvs":[1]}]}\r\n[]\ufeff[ {"ä":"😀"} ,\n{"kvs":[{}]}]\n` +
    `{"header":{"n":[1]},"other":[{}],\n  "kvs" :\n [{"k":1},{"k":2}],"more":true}{"kvs":[]}`
  for (let pieceBytes = 1; pieceBytes <= text.length + 10; pieceBytes++) {
    assert.deepStrictEqual(split(text, pieceBytes), [
      `line 1: {"a":"}\\"]\\\\","b":[{"kvs":[1]}]}`,
      `line 2, record 1: {"ä":"😀"}`,
      `line 3, record 2: {"kvs":[{}]}`,
      `line 6, record 1: {"k":1}`,
      `line 6, record 2: {"k":2}`,
      `line 4: {"header":{"n":[1]},"other":[{}],"kvs":[],"more":true}`,
      `line 6: {"kvs":[]}`
    ])
  }
})

// fails-with: import-accepts-a-cut-document
it("refuses a document that is cut anywhere", () => {
  for (const text of [`[{"a":"\\n"},{"b":2}]`, `{"header":{},"kvs":[{"a":1},{"b":2}],"count":2}`]) {
    for (let length = 1; length < text.length; length++) {
      assert.match(split(text.slice(0, length), 7).at(-1)!, /^line 1.*: the input ends before/, text.slice(0, length))
    }
  }
})

it.each([
  [`{}\nkey\tvalue`, /^line 2: expected a JSON object or array/],
  [`[{}\n{}]`, /^line 2, record 1: expected a comma or \]/],
  [`[{},]`, /^line 1, record 1: expected a record\./],
  [`["a"]`, /^line 1: expected a record or \]/],
  [`{}\n\n{"secret" 1}`, /^line 3: the record is not valid JSON$/],
  [`{"kvs":[{}] "count":1}`, /^line 1: the record is not valid JSON$/],
  [`{"a":"b}\n{"a":"c"}`, /^line 1: a string has no closing quote/],
  [Buffer.from(`{}\n{"key":"ä"}`, "latin1"), /^line 2: the text is not UTF-8/]
])("names the place of the flaw in %j", (text, expected) => {
  assert.match(split(text, 3).at(-1)!, expected)
})

it("limits the size of a record, but not that of a document", () => {
  const record = `{"value":"${"A".repeat(3_000_000)}"}`
  assert.lengthOf(split(`{"kvs":[${record},${record},${record}]}`, 65_536), 4)
  assert.match(split(`{"all":[${record},${record},${record}]}`, 65_536)[0]!, /^line 1: the record does not end within/)
})

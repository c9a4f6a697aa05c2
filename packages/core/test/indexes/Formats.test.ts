/** The bytes of declarations, of their rows and of refusals. Those of level 5 were printed by the code of 0.9.0. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createHash } from "node:crypto"
import type { Command } from "../../src/domain/Command.ts"
import { type IndexFlaw, indexNumbers } from "../../src/domain/indexes/Definition.ts"
import { recordHeaderBytes } from "../../src/domain/LogEntry.ts"
import type { ForwardResult } from "../../src/domain/PeerMessage.ts"
import { ByteReader } from "../../src/formats/ByteReader.ts"
import { encodeResult, readResult } from "../../src/formats/ResultCodec.ts"
import { commandIn, encodeCommand, forwardedCommand } from "../../src/store/Commands.ts"
import { declare, declareSpec, nest, put, putMany, startMachine } from "./Commands.ts"

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex")

const toText = (text: string): string => toHex(Buffer.from(text))

const header = "0000000001190000".padEnd(2 * recordHeaderBytes, "0")

/** The prefix "ü/", and the fields "mail" and "a.b". */
const texts = ["0300c3bc2f", "04006d61696c", "0300612e62"].join("")

/** The row of the index 3, which has filled one record and goes on at "ü/b", up to its definition. */
const rowStart = ["00000000000000030007000000000000", "0100", "01".padEnd(48, "0"), "0400c3bc2f62"].join("")

const encodeRow = (level: number, declaration: Command): string => {
  const machine = startMachine(level)
  machine.apply(putMany([["ü/a", { mail: "a", a: { b: 1 } }], ["ü/b", {}]]))
  machine.apply(declaration)
  return toHex(machine.inner.tables.indexes.takeRows()[0]!.bytes!)
}

const refuse = (flaw: IndexFlaw, index: number): ForwardResult =>
  ({ _tag: "Applied", index: 9, outcome: { _tag: "IndexRefused", revision: 7, index, flaw } }) as ForwardResult

/** The last eight bytes have the index and the flaw. */
const encodeNumber = (flaw: IndexFlaw): string => toHex(encodeResult(refuse(flaw, 3), 4).subarray(-8))

describe("as in 0.9.0", () => {
  const declaration = declare("ü/", ["mail", "a.b"], true, 1)

  it.each([5, 6])("a plain declaration and its row have these bytes at level %i", (level) => {
    assert.strictEqual(toHex(encodeCommand(declaration)), `${header}01000102${texts}`)
    assert.strictEqual(encodeRow(level, declaration), `${rowStart}0102${texts}`)
  })

  // fails-with: old-refusals-get-new-numbers
  it("the five older flaws have these numbers", () => {
    assert.deepStrictEqual(
      (["duplicate", "overlong", "closed", "tooMany", "tooLarge"] as const).map(encodeNumber),
      ["0f", "10", "11", "12", "13"].map((first) => first.padEnd(16, "0"))
    )
  })

  // fails-with: old-log-has-wide-limits, old-log-refuses-deep-records
  it("a log of level 5 that passes both limits and has a deep record leaves this digest and snapshot", () => {
    const machine = startMachine(5)
    const place = { session: machine.openSession(), sequence: 1 }
    for (const field of "abcde") machine.apply(declare("u/", [field], true))
    for (let n = 0; n < 61; n++) machine.apply(declare(`v${n}/`, ["a"]))
    machine.apply(put("u/a", { a: 1, b: null }))
    machine.apply(put("u/deep", { a: 1, rest: nest(100) }))
    machine.apply(put("u/b", { a: 1 }), place)
    const snapshot = machine.snapshot()
    const hash = createHash("sha256").update(Effect.runSync(snapshot.read(0, snapshot.id.bytes))).digest("hex")
    assert.deepStrictEqual(
      [machine.inner.digest.current, hash],
      [7_725_065_852_270_084, "39b263f0d3592d60c54b602dbf7d73d03b18f52a523b5e9e40a40dd2185ff42a"]
    )
  })
})

describe("from level 6 on", () => {
  const spec = { prefix: "ü/", on: ["mail", "a.b"], unique: true, defaults: [null, 7], nulls: "first" }
  const declaration = declareSpec(spec, "ann", 1)
  const encodeWith = (defaults: string): string =>
    `0f02${texts}${defaults.length.toString(16).padStart(2, "0")}00${toText(defaults)}0300${toText("ann")}`

  it("the defaults and the owner follow the fields", () => {
    assert.strictEqual(toHex(encodeCommand(declaration)), `${header}0100${encodeWith("[null,7]")}`)
    assert.strictEqual(encodeRow(6, declaration), rowStart + encodeWith("[null,7]"))
    assert.deepStrictEqual(commandIn(encodeCommand(declaration)), declaration)
  })

  it.each(["[null, 7]", "[null,7.0]", "[null,{}]", "[null,1e999]", "7", ""])("%j are no defaults", (defaults) => {
    assert.isNull(commandIn(Buffer.from(`${header}0100${encodeWith(defaults)}`, "hex")))
  })

  it.each([{ defaults: [] }, { defaults: [7] }, { defaults: [null, null] }, { on: ["mail"], defaults: [7] }])(
    "a leader takes no declaration with %j",
    (flaw) => {
      assert.isNotNull(forwardedCommand(encodeCommand(declaration), 1024))
      assert.isNull(forwardedCommand(encodeCommand(declareSpec({ ...spec, ...flaw })), 1024))
    }
  )

  // fails-with: too-deep-is-read-as-a-duplicate
  it("the numbers of tooDeep follow those of all other flaws", () => {
    assert.strictEqual(encodeNumber("tooDeep"), "0300000000050000")
    const last = indexNumbers - 1
    for (const result of [refuse("tooLarge", last), refuse("tooDeep", 0), refuse("tooDeep", last)]) {
      const bytes = encodeResult(result, 4)
      const reader = new ByteReader(bytes, 4)
      assert.deepStrictEqual([readResult(reader, bytes[2]!, bytes[3]!), reader.flaw], [result, null])
    }
  })
})

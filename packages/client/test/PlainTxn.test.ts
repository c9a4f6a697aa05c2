/** The fast decoder of transactions must never differ from the Schema. */
import type { Txn } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Predicate, Schema } from "effect"
import { decodePlainTxn } from "../src/contract/PlainTxn.ts"
import { TxnJson, txnText } from "../src/contract/TxnWire.ts"

const bySchema = Schema.decodeUnknownSync(Schema.fromJsonString(TxnJson), { onExcessProperty: "error" })
const textOf = (txn: Txn): string => txnText({ if: [], then: [], else: [], ...txn })

const parsePlainTxn = (text: string): Txn | null => text === "" ? null : decodePlainTxn(JSON.parse(text))

const plain = {
  if: [
    { key: "a", target: "modRevision", op: "=", operand: "12" },
    { key: "ä", target: "value", op: "!=", operand: "aGk=" }
  ],
  then: [{ set: { key: "a", value: "/+8A" } }, { delete: { key: "b" } }],
  else: [{ get: { key: "a" } }]
}

const texts = ["", "0", "012", "1e3", "-1", " 1", "9007199254740992", "aGk", "aGl=", "a-_k", "aG k=", "\ud800", "lease"]
const others = [...texts, "k".repeat(1025), 0, 7, -1, 1.5, 2 ** 53, true, null, undefined, [], {}]

/** The value with one part replaced, left out or added, in every place. */
function* variants(json: unknown): Generator {
  yield* others
  if (Array.isArray(json)) {
    for (const [i, part] of json.entries()) for (const other of variants(part)) yield json.with(i, other)
  } else if (Predicate.isObject(json)) {
    yield { ...json, previous: true }
    for (const [name, part] of Object.entries(json)) {
      for (const other of variants(part)) yield { ...json, [name]: other }
    }
  }
}

describe("the fast decoder of transactions", () => {
  it("decodes comparisons, sets, deletes and gets", () => {
    assert.isNotNull(parsePlainTxn(JSON.stringify(plain)))
  })

  it("accepts only what the Schema accepts, with the same result", () => {
    const accepted = [plain, ...variants(plain)].map((json) => JSON.stringify(json) ?? "")
      .filter((text) => parsePlainTxn(text) !== null)
    assert.isAbove(accepted.length, 50)
    assert.deepStrictEqual(
      accepted.map((text) => textOf(parsePlainTxn(text)!)),
      accepted.map((text) => textOf(bySchema(text)))
    )
  })
})

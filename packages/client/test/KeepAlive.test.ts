/** The server decodes keep-alives without the schema that clients and the OpenAPI document use. */
import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { KeepAliveJson, parseKeepAlive } from "../src/contract/LeaseWire.ts"

const decode = Schema.decodeUnknownResult(Schema.fromJsonString(KeepAliveJson), { onExcessProperty: "error" })

const ids = ["7", "0", "-1", "07", "7.0", "7.5", "1e3", " 7", "7\\n", "", "9007199254740991", "9007199254740992"]
const bodies = [
  ...[...ids, "null", "true", "[7]"].flatMap((id) => [`{"ids":[1,${id}]}`, `{"ids":["${id}"]}`, `{"ids":${id}}`, id]),
  ...[0, 4096, 4097].map((length) => JSON.stringify({ ids: Array.from({ length }, (_, i) => `${i + 1}`) })),
  "{}",
  '{"ids":[7],"ttl":5}',
  '{\r\n  "ids": [ "7" ]\r\n}\r\n'
]

describe("the body of a keep-alive", () => {
  it("is accepted and decoded as by its schema", () => {
    for (const body of bodies) {
      assert.deepStrictEqual(Result.getOrNull(parseKeepAlive(body)), Result.getOrNull(decode(body))?.ids ?? null, body)
    }
  })
})

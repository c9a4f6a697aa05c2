import { assert, describe, it } from "vitest"
import { Guard, Op } from "../src/index.ts"
import { forEachKind } from "./Kinds.ts"

const options = { timeout: "60s" } as const

forEachKind((store) =>
  describe.each([10, 40_000, 700_000])("with values of %i bytes", (size) => {
    // fails-with: client-ignores-the-order-of-writes, write-overtakes-a-prepared-txn
    it("writes to one key keep their order", async () => {
      const kv = store()
      const value = "x".repeat(size)
      const { revision: atRevision } = await kv.set("old", "", options)
      const firsts = [
        () => kv.set("a/k", value, options),
        () => kv.set("a/k", value, { ...options, ttl: "1h" }),
        () => kv.setMany([["a/k", ""], ["large", value]], options),
        () => kv.txn({ then: [Op.set("a/k", value), Op.get("old", { atRevision })] }, options)
      ]
      const seconds = [
        () => kv.set("a/k", "", options),
        () => kv.delete("a/k", options),
        () => kv.deleteRange({ ...options, prefix: "a/" }),
        () => kv.txn({ if: [Guard.present("a/k")], then: [Op.set("b", "")] }, options)
      ]
      const results = await Promise.all(firsts.flatMap((first) => seconds.flatMap((second) => [first(), second()])))
      assert.deepStrictEqual(results.map(({ revision }) => revision - atRevision), results.map((_, i) => i + 1))
    }, 120_000)
  })
)

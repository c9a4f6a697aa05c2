/** Has written `recorded/0.8.0.json`, in a checkout of 0.8.0. */
import { DistKv, Guard, Op } from "@distkv/core"
import { Effect } from "effect"
import { recordShop } from "./recordShop.ts"

/** The formats of level 4: a batch and a guarded transaction with more than 128 keys. */
const writeWide = Effect.gen(function*() {
  const kv = yield* DistKv
  const keys = Array.from({ length: 130 }, (_, i) => `wide/${i}`)
  yield* kv.setMany(keys.map((key) => [key, "set"]))
  yield* kv.txn({ if: keys.map((key) => Guard.present(key)), then: keys.slice(1).map((key) => Op.delete(key)) })
})

await recordShop("36c6d921", new URL("recorded/0.8.0.json", import.meta.url), writeWide)

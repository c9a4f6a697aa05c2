import { DistKv } from "distkv"
import { Effect } from "effect"

export const fruits = Effect.gen(function*() {
  const kv = yield* DistKv
  yield* kv.setMany([["fruit/apple", "3"], ["fruit/fig", "5"], ["fruit/pear", "0"]]) // at one revision

  const page = yield* kv.list({ prefix: "fruit/", limit: 2 }) // apple and fig; `more` is true
  const rest = yield* kv.list({ prefix: "fruit/", after: page.entries.at(-1)?.key, atRevision: page.revision })

  const pear = yield* kv.get("fruit/pear")
  yield* kv.delete("fruit/pear", { ifRevision: pear.modRevision }) // `CompareFailed` if it has changed
  const { deleted } = yield* kv.deleteRange({ prefix: "fruit/" }) // 2

  return { page, rest, deleted }
})

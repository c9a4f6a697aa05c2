import { DistKv, Op } from "distkv"
import { Effect } from "effect"

export const publish = Effect.fn(function*(render: Effect.Effect<string>) {
  const kv = yield* DistKv
  return yield* kv.withLock("report")((_token, lock) =>
    Effect.flatMap(render, (report) => kv.txn({ if: [lock.guard], then: [Op.set("report", report)] }))
  )
})

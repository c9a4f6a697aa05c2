import { Collection, DistKv } from "distkv"
import { Effect, Schema } from "effect"

const User = Schema.Struct({ since: Schema.Date, visits: Schema.Int })

export const visitors = Effect.gen(function*() {
  const kv = yield* DistKv
  const users = yield* Collection.make("users/", User, { keepUnknownFields: true })
  const fresh = { since: new Date(), visits: 0 }

  yield* users.set("ann", fresh, { ttl: "1h" })
  yield* users.update("ann", (user) => ({ ...user, visits: user.visits + 1 }))
  yield* kv.txn({ if: [users.absent("bob")], then: [users.op.set("bob", fresh)] })

  const ann = yield* users.get("ann") // an Option
  const { entries } = yield* users.list() // the keys "ann" and "bob"
  return { ann, entries }
})

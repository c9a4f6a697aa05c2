/** Transactions whose lookups conflict take turns, like those that list a range. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { Collection, Transaction } from "../../src/index.ts"

const makeCards = Effect.tap(
  Collection.make("cards/", Schema.Struct({ board: Schema.String, place: Schema.Int }), {
    indexes: { byPlace: { on: ["board", "place"], unique: true } }
  }),
  ({ index }) => index.byPlace.ready()
)
type Cards = Effect.Success<typeof makeCards>

/** Looks up the last card of one board, and adds one to another or the same. Returns the number of its runs. */
const append = (cards: Cards, key: string, from: string, board: string, thinkMs = 0) => {
  let runs = 0
  return Transaction.run(Effect.fnUntraced(function*(tx) {
    runs++
    const { entries } = yield* tx.collection(cards).index.byPlace.list({ prefix: [from], reverse: true, limit: 1 })
    yield* Effect.sleep(thinkMs)
    yield* tx.collection(cards).set(key, { board, place: (entries[0]?.value.place ?? 0) + 1 })
    return runs
  }))
}

/** Returns the runs of 50 transactions that begin together. */
const countRuns = (toBoard: (n: number) => string): number => {
  const cluster = SimCluster.make()
  const leader = leaderOf(cluster)
  const cards = cluster.call(leader, makeCards)
  const calls = Array.from({ length: 50 }, (_, n) => append(cards, `${n}`, "main", toBoard(n)))
  return cluster.call(leader, Effect.all(calls, { concurrency: "unbounded" })).reduce((sum, runs) => sum + runs)
}

// fails-with: lookups-have-no-line
it("those of one process that add to the range of their lookup run at most twice each", () => {
  assert.isAtMost(countRuns(() => "main"), 100)
})

it("those that add to other ranges of the index do not wait for each other", () => {
  assert.strictEqual(countRuns((n) => `other${n}`), 50)
})

// fails-with: ticket-names-the-entries
it("a slow one gets its turn beside a process that keeps adding to its range", () => {
  const cluster = SimCluster.make()
  const [leader, follower] = [leaderOf(cluster), followersOf(cluster)[0]]
  const [near, far] = [cluster.call(leader, makeCards), cluster.call(follower, makeCards)]
  let added = 0
  const add = Effect.suspend(() => append(near, `near${added++}`, "main", "main", 20))
  cluster.fork(leader, Effect.forever(Effect.ignore(add)))
  cluster.run(200)
  assert.isAbove(cluster.call(follower, append(far, "far", "main", "main", 100)), 1)
})

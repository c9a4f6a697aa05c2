import { assert, it } from "@effect/vitest"
import { Collection } from "distkv"
import { explore } from "distkv/testing"
import { Effect, Option, Schema } from "effect"

const read = (numbers) => Effect.map(numbers.get("sum"), Option.getOrElse(() => 0))

const exploreCounter = (add, runs) =>
  Effect.tryPromise(() =>
    explore(() => ({
      service: Collection.make("numbers/", Schema.Int),
      actions: { add, read },
      model: { initial: 0, add: (sum, n) => [sum + n], read: (sum) => [sum, sum] }
    }), { runs, seed: 1, reportDir: "reports" })
  )

it.effect(
  "passes an atomic update",
  () =>
    exploreCounter((numbers, n) => numbers.update("sum", (sum) => sum + n, { initial: 0 }), 8).pipe(
      Effect.map(({ runs }) => assert.equal(runs, 8))
    ),
  300_000
)

it.effect(
  "finds a lost update",
  () =>
    exploreCounter((numbers, n) => Effect.flatMap(read(numbers), (sum) => numbers.set("sum", sum + n))).pipe(
      Effect.flip,
      Effect.map(({ cause }) => assert.equal(cause.reason, "model"))
    ),
  300_000
)

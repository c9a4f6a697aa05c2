/** Numbers in plain keys, for tests of transactions. */
import { type DistKv, type ReadError, Transaction, type TransactionError } from "@distkv/core"
import { Effect, Option } from "effect"
import { textOf } from "./Steps.ts"

export type Call<A = unknown> = Effect.Effect<A, TransactionError, DistKv>

export const readNumber = (tx: Transaction, key: string): Effect.Effect<number, ReadError> =>
  Effect.map(tx.get(key), Option.match({ onNone: () => 0, onSome: (entry) => Number(textOf(entry)) }))

/** Adds 1 to each key. `meanwhile` runs between the reads and the writes. */
export const addOne = (keys: ReadonlyArray<string>, meanwhile: Call = Effect.void): Call =>
  Transaction.run(Effect.fnUntraced(function*(tx) {
    const numbers = yield* Effect.forEach(keys, (key) => readNumber(tx, key), { concurrency: "unbounded" })
    yield* meanwhile
    for (const [i, key] of keys.entries()) yield* tx.set(key, String(numbers[i]! + 1))
  }))

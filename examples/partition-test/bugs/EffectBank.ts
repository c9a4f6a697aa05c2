/** A bank with the five most common bugs, with Effect. */
import { Collection, DistKv, JobQueue } from "distkv"
import { type Checks, explore, type ExploreOptions, type ExploreReport } from "distkv/testing"
import { Effect, Option, Schema } from "effect"
import { type BankBug, bankModel, makeProvider, type Pay } from "./BankRules.ts"

const makeBank = Effect.fnUntraced(function*(pay: Pay, bug: BankBug | undefined) {
  const kv = yield* DistKv
  const numbers = yield* Collection.make("bank/", Schema.Int)
  const payouts = yield* JobQueue.make("payouts", Schema.Int)
  yield* payouts.work(({ data, id }) =>
    Effect.andThen(Effect.sync(() => pay(data, bug === "doublePayout" ? undefined : id)), Effect.sleep(30))
  )
  const balance = Effect.map(
    numbers.get("balance", bug === "staleRead" ? { consistency: "stale" } : {}),
    Option.getOrElse(() => 0)
  )
  const deposit = Effect.fnUntraced(function*(amount: number) {
    if (bug === "lostUpdate") return void (yield* numbers.set("balance", (yield* balance) + amount))
    yield* numbers.update("balance", (sum) => sum + amount, { initial: 0 }).pipe(
      Effect.retry({ times: 3, while: (error) => bug === "blindRetry" || error._tag === "NoLeader" })
    )
  })
  const invoice = kv.withLock("invoices")(Effect.fnUntraced(function*(_token, { guard }) {
    const next = Option.getOrElse(yield* numbers.get("invoices"), () => 0) + 1
    yield* Effect.sleep(50)
    const { succeeded } = yield* kv.txn({
      if: bug === "unfencedLock" ? [] : [guard],
      then: [numbers.op.set("invoices", next)]
    })
    return succeeded ? next : yield* Effect.fail("the lock was lost")
  }))
  return { balance, deposit, invoice, payouts }
})

export const exploreEffectBank = (bug: BankBug | undefined, options?: ExploreOptions): Promise<ExploreReport> =>
  explore((checks: Checks) => ({
    service: makeBank(makeProvider(checks), bug),
    actions: {
      deposit: (bank, n) => bank.deposit(n),
      balance: (bank) => bank.balance,
      invoice: (bank) => bank.invoice,
      payout: (bank, n) => bank.payouts.add(n)
    },
    model: bankModel
  }), options)

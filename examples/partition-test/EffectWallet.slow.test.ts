/** The wallet of `Wallet.ts` and its test, with Effect. */
import { Collection } from "distkv"
import { explore, type ExploreOptions } from "distkv/testing"
import { Effect, Option, Schema } from "effect"
import { expect, it } from "vitest"

const makeWallet = Effect.fnUntraced(function*(isRepaired: boolean) {
  const balances = yield* Collection.make("balances/", Schema.Int)
  return {
    balance: Effect.map(balances.get("ann"), Option.getOrElse(() => 0)),
    deposit: (amount: number) =>
      balances.update("ann", (sum) => sum + amount, { initial: 0 }).pipe(
        Effect.retry({ times: 1, while: (error) => !isRepaired || error.applied === "no" })
      )
  }
})

const exploreWallet = (isRepaired: boolean, options?: ExploreOptions) =>
  explore(() => ({
    service: makeWallet(isRepaired),
    actions: { deposit: (wallet, n) => wallet.deposit(n), balance: (wallet) => wallet.balance },
    model: { initial: 0, deposit: (sum, n) => [sum + n], balance: (sum) => [sum, sum] }
  }), options)

it("finds the deposit that counts twice", async () => {
  await expect(exploreWallet(false, { seed: 1, reportDir: false })).rejects.toThrow(/OutcomeUnknown/)
})

it("counts each deposit once", async () => {
  expect((await exploreWallet(true)).errors["OutcomeUnknown"]).toBeGreaterThan(0)
}, 120_000)

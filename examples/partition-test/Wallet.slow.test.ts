import { explore, type ExploreOptions } from "distkv/promises/testing"
import { expect, it } from "vitest"
import { makeRepairedWallet, makeWallet } from "./Wallet.ts"

const exploreWallet = (make: typeof makeWallet, options?: ExploreOptions) =>
  explore(() => ({
    service: (kv) => make(kv),
    actions: {
      deposit: (wallet, n) => wallet.deposit(n),
      balance: (wallet) => wallet.balance()
    },
    model: {
      initial: 0,
      deposit: (sum, n) => [sum + n],
      balance: (sum) => [sum, sum]
    }
  }), options)

it("finds the deposit that counts twice", async () => {
  await expect(exploreWallet(makeWallet, { seed: 1, reportDir: false })).rejects.toThrow(/OutcomeUnknown/)
})

it("repeats it with three steps, which the repair passes", async () => {
  const steps = [
    { at: 1000, node: "n2", call: "deposit", n: 1 },
    { at: 1000, node: "n2", fault: "isolate", ms: 8000, when: "during modify" },
    { at: 12_100, node: "n3", call: "balance", n: 2 }
  ] as const
  await expect(exploreWallet(makeWallet, { steps, reportDir: false })).rejects.toThrow(/answered 2, but the model/)
  expect((await exploreWallet(makeRepairedWallet, { steps })).errors).toEqual({ OutcomeUnknown: 1 })
})

it("counts each deposit once", async () => {
  const report = await exploreWallet(makeRepairedWallet)
  expect(report.errors["OutcomeUnknown"]).toBeGreaterThan(0)
}, 120_000)

/** A bank with the five most common bugs, with Promises. */
import { type DistKv, DistKvError } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"
import { setTimeout as sleep } from "node:timers/promises"
import { type BankBug, bankModel, makeProvider, type Pay } from "./BankRules.ts"

const makeBank = (kv: DistKv, pay: Pay, bug: BankBug | undefined) => {
  const numbers = kv.collection<number>("bank/")
  const payouts = kv.queue<number>("payouts")
  payouts.work(async ({ data, id }) => {
    pay(data, bug === "doublePayout" ? undefined : id)
    await sleep(20 + 20 * Math.random())
  })
  const balance = async (): Promise<number> =>
    await numbers.get("balance", bug === "staleRead" ? { consistency: "stale" } : {}) ?? 0
  const deposit = async (amount: number, retries: number = 3): Promise<void> => {
    if (bug === "lostUpdate") return void await numbers.set("balance", await balance() + amount)
    try {
      await numbers.update("balance", (sum) => sum + amount, { initial: 0 })
    } catch (error) {
      const mayRetry = bug === "blindRetry" || (error instanceof DistKvError && error.applied === "no")
      if (retries === 0 || !mayRetry) throw error
      await deposit(amount, retries - 1)
    }
  }
  const invoice = (): Promise<number> =>
    kv.withLock("invoices", async ({ guard }) => {
      const next = (await numbers.get("invoices") ?? 0) + 1
      await sleep(50)
      const { succeeded } = await kv.txn({
        if: bug === "unfencedLock" ? [] : [guard],
        then: [numbers.op.set("invoices", next)]
      })
      if (!succeeded) throw new Error("the lock was lost")
      return next
    })
  return { balance, deposit, invoice, payouts }
}

export const explorePromiseBank = (bug: BankBug | undefined, options?: ExploreOptions): Promise<ExploreReport> =>
  explore((checks) => {
    const pay = makeProvider(checks)
    return {
      service: (kv) => makeBank(kv, pay, bug),
      actions: {
        deposit: (bank, n) => bank.deposit(n),
        balance: (bank) => bank.balance(),
        invoice: (bank) => bank.invoice(),
        payout: (bank, n) => bank.payouts.add(n)
      },
      model: bankModel
    }
  }, options)

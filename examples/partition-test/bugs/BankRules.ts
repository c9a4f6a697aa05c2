/** What the banks of both APIs have in common: their bugs, their model and their payment provider. */
import type { Checks, ServiceModel } from "distkv/promises/testing"

export const bankBugs = ["lostUpdate", "blindRetry", "staleRead", "unfencedLock", "doublePayout"] as const
export type BankBug = (typeof bankBugs)[number]

export const bankModel: ServiceModel<{ sum: number; invoices: number }, "deposit" | "balance" | "invoice"> = {
  initial: { sum: 0, invoices: 0 },
  deposit: (state, n) => [{ ...state, sum: state.sum + n }],
  balance: (state) => [state, state.sum],
  invoice: (state) => [{ ...state, invoices: state.invoices + 1 }, state.invoices + 1]
}

export type Pay = (payout: number, idempotencyKey: string | undefined) => void

/** It ignores a request whose idempotency key it has seen. */
export const makeProvider = ({ always, note }: Checks): Pay => {
  const paid = new Map<number, string | undefined>()
  return (payout, key) => {
    if (key !== undefined && paid.get(payout) === key) return
    note(`the provider pays ${payout}`)
    always(!paid.has(payout), `payout ${payout} was paid twice`)
    paid.set(payout, key)
  }
}

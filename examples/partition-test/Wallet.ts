/** A service like one of yours, with Promises: first with a bug in its retry, and then repaired. */
import { type DistKv, DistKvError } from "distkv/promises"

export const makeWallet = (kv: DistKv) => {
  const balances = kv.collection<number>("balances/")
  const add = (amount: number) => balances.update("ann", (sum) => sum + amount, { initial: 0 })
  return {
    balance: async () => await balances.get("ann") ?? 0,
    deposit: (amount: number) => add(amount).catch(() => add(amount))
  }
}

export const makeRepairedWallet: typeof makeWallet = (kv) => {
  const balances = kv.collection<number>("balances/")
  const add = (amount: number) => balances.update("ann", (sum) => sum + amount, { initial: 0 })
  return {
    balance: async () => await balances.get("ann") ?? 0,
    deposit: (amount: number) =>
      add(amount).catch((error: unknown) => {
        if (error instanceof DistKvError && error.applied === "no") return add(amount)
        throw error
      })
  }
}

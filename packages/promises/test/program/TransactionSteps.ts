/** Transactions as functions. */
import type { Steps } from "./Step.ts"

export const transactionSteps: Steps = {
  transactions: async ({ Guard, Op, draw, kv, own, see }) => {
    const [values, reverse] = [kv.collection(`${own}c/`), draw.random.chance(0.5)]
    await kv.setMany([[`${own}a`, "1"], [`${own}b`, "2"], [`${own}c/old`, "3"]], { timeout: "60s" })
    await see(kv.transaction(async (tx) => {
      const typed = tx.collection(values)
      tx.guard(Guard.absent(`${own}none`))
      tx.set(`${own}a`, Uint8Array.of(1, 2), { ttl: "1h" })
      tx.delete(`${own}b`)
      tx.add([Op.set(`${own}d`, Uint8Array.of(3))])
      typed.set("new", { list: [1] })
      typed.delete("old")
      await see(Promise.all([tx.get(`${own}a`), typed.get("old"), typed.getEntry("new"), typed.list({ reverse })]))
      return await tx.list({ prefix: own, limit: 2, reverse })
    }, draw.options()))
    await kv.transaction(async (tx) => {
      await kv.outsideTransaction(() => kv.set(`${own}outside`, "4", { timeout: "60s" }))
      tx.set(`${own}inside`, "5")
    }, { timeout: "60s" })
    await see(kv.list({ prefix: own, timeout: "60s" }))
  }
}

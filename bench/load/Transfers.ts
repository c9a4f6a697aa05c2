/** Three ways to move 1 between two accounts. A missing account has 0, and each way tries again after a conflict. */
import type { DistKv, Entry } from "@distkv/promises"
import type { Etcd3, Isolation } from "etcd3"

export type Transfer = (from: string, to: string) => Promise<unknown>

const add = (entry: Entry | null | undefined, amount: number): string => String(Number(entry?.text() ?? 0) + amount)

export const transferByFunction = (kv: DistKv): Transfer => (from, to) =>
  kv.transaction(async (tx) => {
    const [payer, payee] = await Promise.all([tx.get(from), tx.get(to)])
    tx.set(from, add(payer, -1))
    tx.set(to, add(payee, 1))
  })

export const transferByHand = (kv: DistKv): Transfer => async (...keys) => {
  while (true) {
    const { entries } = await kv.getMany(keys)
    const { succeeded } = await kv.txn({
      if: keys.map((key, i) =>
        ({ key, target: "modRevision", op: "=", operand: entries[i]?.modRevision ?? 0 }) as const
      ),
      then: keys.map((key, i) => ({ set: { key, value: add(entries[i], i === 0 ? -1 : 1) } }))
    })
    if (succeeded) return
  }
}

/** The enum is only a type. By default, `etcd3` never commits writes to two keys of different revisions. */
const serializable = 1 as unknown as Isolation.Serializable

export const transferByStm = (client: Etcd3): Transfer => (from, to) =>
  client.stm({ isolation: serializable, retries: 1000 }).transact(async (tx) => {
    const [payer, payee] = await Promise.all([tx.get(from).number(), tx.get(to).number()])
    await Promise.all([tx.put(from).value((payer ?? 0) - 1), tx.put(to).value((payee ?? 0) + 1)])
  })

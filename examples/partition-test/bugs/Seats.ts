/** A seat is held for 15 s while its buyer pays. Bug: the sale does not check that the hold's TTL has not run out. */
import { type DistKv, Guard, Op } from "distkv/promises"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/promises/testing"
import { setTimeout as sleep } from "node:timers/promises"

const buy = async (kv: DistKv, seat: number, buyer: string, hasBug: boolean): Promise<boolean> => {
  const [hold, sale] = [`holds/${seat}`, `sales/${seat}`]
  const held = await kv.txn({
    if: [Guard.absent(hold), Guard.absent(sale)],
    then: [Op.set(hold, buyer, { ttl: "15s" })]
  })
  if (!held.succeeded) return false
  await sleep(300)
  const guards = hasBug ? [] : [Guard.value(hold, "=", buyer)]
  return (await kv.txn({ if: guards, then: [Op.set(sale, buyer), Op.delete(hold)] })).succeeded
}

export const exploreSeats = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(({ always, sometimes }) => {
    const sold = new Set<number>()
    return {
      service: (kv) => kv,
      actions: {
        buy: async (kv, n) => {
          const seat = n % 3
          const isSold = await buy(kv, seat, `buyer ${n}`, hasBug)
          sometimes(isSold, "a seat was sold")
          always(!isSold || !sold.has(seat), `seat ${seat} was sold twice`)
          if (isSold) sold.add(seat)
        }
      }
    }
  }, options)

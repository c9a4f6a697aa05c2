/**
 * I40: no key outlives its lease. And under a healthy leader, abandoned leases and keys with a time to live end soon
 * after their time. The times are checked during calm phases, because changes of the leader may add a whole ttl.
 */
import { clockGrainMs } from "@distkv/core/internal/simulator"
import type { Calm } from "../../CalmPhase.ts"
import { timedKeys } from "../../clients/LeaseLedger.ts"
import { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const leasesEnd = (world: GlobalView): Invariant => {
  const ledger = world.leases
  const model = new StoreMoments(world.applied.commands)
  /** When the leader of the calm phase first had each lease, and each version of a timed key. */
  const seenAt = new Map<string, number>()

  const check = ({ endsWithinMs }: Calm, name: string, ttl: number, renewedAt = 0): void => {
    const { now } = world.world
    const first = seenAt.get(name) ?? now
    seenAt.set(name, first)
    const late = now - Math.max(first, renewedAt) - ledger.longest(ttl)
    if (late > endsWithinMs) world.violate("I40", `${name} is still there ${late.toFixed(0)} ms after its time`)
  }

  return {
    id: "I40",
    title: "leases and timed keys end in time",
    stepped: ({ id }, { machine }) => {
      const { ends, leases } = machine
      let orphans = ends.leasedCount
      for (const lease of leases.values()) orphans -= ends.countOf(lease.id)
      if (orphans > 0) world.violate("I40", `${id} has ${orphans} keys whose lease has ended`)
      const { calm } = world
      if (calm?.leader !== id) return
      for (const lease of leases.values()) {
        const renewedAt = ledger.askedUntil.get(lease.id)
        if (renewedAt !== undefined) check(calm, `lease ${lease.id}`, lease.ttl, renewedAt)
      }
      model.goOn()
      for (const key of timedKeys) {
        const value = model.present.entries.get(key)?.value
        const promise = value === undefined ? undefined : ledger.promises.get(value)
        if (promise !== undefined) check(calm, `${key}=${value}`, promise.ttl + clockGrainMs)
      }
    }
  }
}

/** A sole node's part in skipping time (`TimeSkips.ts`). */
import { Function } from "effect"
import type { StoreClock } from "../raft/leases/StoreClock.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { clockGrainMs } from "../store/tables/Attachment.ts"
import type { SkippingNode } from "../TimeSkips.ts"

export const makeSkipping = (node: NodeState, storeClock: StoreClock, checkpointSoon: () => void): SkippingNode => {
  const { clock, offer } = node.parts
  const untilNextEnd = (): number => node.machine.ends.nextEnd - Math.floor(storeClock.time(clock()))
  return {
    skip: (ms, leases, settle) => {
      const began = storeClock.skip(ms, clock())
      if (leases.length > 0) {
        const command = { _tag: "LeaseTimes", leases, renews: true } as const
        offer({ _tag: "Administer", command, deadline: Infinity, hops: 0, done: Function.constVoid })
      }
      storeClock.isSkipping = true
      // One heartbeat finds leases due, and the next ends them, a thousand at most.
      for (let quiet = 0; quiet < 2;) {
        const { last } = node.log
        offer({ _tag: "HeartbeatDue" })
        settle()
        quiet = node.log.last === last ? quiet + 1 : 0
      }
      storeClock.isSkipping = false
      if (node.role !== "Leader" || node.machine.ends.nextEnd > began) return true
      checkpointSoon()
      return false
    },
    findSlack: () => untilNextEnd() <= clockGrainMs ? clockGrainMs : 0
  }
}

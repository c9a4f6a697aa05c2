/** A sole node's part in skipping time (`TimeSkips.ts`). */
import { Effect, Function } from "effect"
import type { StoreClock } from "../raft/leases/StoreClock.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { clockGrainMs } from "../store/tables/Attachment.ts"
import { type SkippingNode, TimeSkips } from "../TimeSkips.ts"

const makeSkipping = (node: NodeState, storeClock: StoreClock, checkpointSoon: () => void): SkippingNode => {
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
    findSlack: () => untilNextEnd() <= clockGrainMs ? clockGrainMs : 0,
    findNextEnd: () => Math.min(node.machine.ends.nextEnd, storeClock.test?.findNextLeaseEnd() ?? Infinity)
  }
}

/** Connects the node to the skips of a test, if there are any. Call it before the node's fibers start. */
export const offerSkipping = (
  node: NodeState,
  storeClock: StoreClock,
  checkpointSoon: () => void
): Effect.Effect<void> =>
  Effect.map(TimeSkips, (skips) => {
    if (skips === null) return
    skips.node = makeSkipping(node, storeClock, checkpointSoon)
    if (skips.readTestTime === undefined) return
    node.machine.leases.isClockExact = true
    storeClock.test = {
      read: skips.readTestTime,
      isKept: (lease) => [...skips.kept].some(({ id }) => id === lease),
      findNextLeaseEnd: () => Infinity
    }
  })

/**
 * No follower stops the writers: a leader that makes writes wait takes the next one as soon as 512 KiB a second
 * have paid for the last. The times are the leader's own, so pauses and wrong clocks do not matter.
 */
import type { NodeId } from "@distkv/core"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

const promisedBytesPerSecond = 512 * 1024

export const boundedSlowdown = (world: GlobalView): Invariant => {
  const heldSince = new Map<NodeId, number>()
  let largestBytes = 0
  return {
    id: "I78",
    title: "a follower that catches up slows writes only within a bound",
    appended: (node, _view, entries) => {
      heldSince.delete(node.id)
      for (const { record } of entries) largestBytes = Math.max(largestBytes, record.length)
    },
    stepped: (node, { slowdown = null }) => {
      if (slowdown === null) return void heldSince.delete(node.id)
      const since = heldSince.get(node.id) ?? slowdown.decidedAt
      heldSince.set(node.id, since)
      const ms = slowdown.decidedAt - since
      if (ms > 1 + 1000 * largestBytes / promisedBytesPerSecond) {
        world.violate("I78", `${node.id} has taken no write for ${ms.toFixed(0)} ms because of ${slowdown.follower}`)
      }
    }
  }
}

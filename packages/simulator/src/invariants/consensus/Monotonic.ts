/**
 * These values never decrease: the term on disk, across restarts; the term, commit index, applied index and revision
 * within a run; each follower's match index within a leadership. (`SimState` checks the checkpoints.)
 */
import type { NodeId } from "@distkv/core"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

const monotonicNames = ["term", "commit", "applied", "revision"] as const

export const monotonic = (world: GlobalView): Invariant => {
  const matches = new Map<NodeId, { readonly term: number; readonly match: Map<NodeId, number> }>()
  return {
    id: "I8",
    title: "positions never decrease",
    started: (node) => void matches.delete(node.id),
    hardState: (node, before, after) => {
      if (before !== null && after.term < before.term) {
        world.violate("I8", `${node.id} writes term ${after.term} over ${before.term}`)
      }
    },
    stepped: (node, view, before) => {
      if (before !== null) {
        for (const name of monotonicNames) {
          if (view[name] >= before[name]) continue
          world.violate("I8", `${node.id}: ${name} goes from ${before[name]} back to ${view[name]}`)
        }
      }
      if (view.progress === null) return
      let known = matches.get(node.id)
      if (known?.term !== view.term) matches.set(node.id, known = { term: view.term, match: new Map() })
      // A learner that was forgotten begins anew.
      if (known.match.size > view.progress.size) {
        for (const peer of known.match.keys()) if (!view.progress.has(peer)) known.match.delete(peer)
      }
      for (const [peer, { match }] of view.progress) {
        const last = known.match.get(peer) ?? 0
        if (match < last) world.violate("I8", `${node.id}: match of ${peer} goes from ${last} back to ${match}`)
        known.match.set(peer, match)
      }
    }
  }
}

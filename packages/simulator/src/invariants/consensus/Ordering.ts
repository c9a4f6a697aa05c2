/**
 * On every node, applied ≤ commit ≤ last. For every follower of a leader, match < next ≤ last + 1, and appends in
 * flight end between match and next.
 */
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const ordering = (world: GlobalView): Invariant => ({
  id: "I9",
  title: "positions are in order",
  stepped: (node, view) => {
    const { applied, commit, last, progress } = view
    if (applied > commit || commit > last) {
      world.violate("I9", `${node.id}: applied ${applied}, commit ${commit}, last ${last}`)
    }
    if (node.log.length !== last) {
      world.violate("I9", `${node.id}: its log ends at ${last}, but ${node.log.length} entries were appended`)
    }
    for (const [peer, { match, next, underWay }] of progress ?? []) {
      if (peer === node.id) continue
      if (match >= next || next > last + 1) {
        world.violate("I9", `${node.id}: for ${peer} match ${match}, next ${next}, last ${last}`)
      }
      let before: number = match
      for (const append of underWay) {
        if (append.last <= before || append.last >= next) {
          world.violate("I9", `${node.id}: an append to ${peer} ends at ${append.last}, after ${before}, next ${next}`)
        }
        before = append.last
      }
    }
  }
})

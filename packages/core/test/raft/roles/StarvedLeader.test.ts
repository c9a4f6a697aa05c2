import { expect, it } from "vitest"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { append } from "../PeerMessages.ts"
import { node } from "../rules/Voters.ts"

/** The silence of leader 2 after which its follower campaigns. */
const measurePatience = (starved: number): number => {
  const harness = new NodeHarness()
  harness.starved.add(node(starved))
  harness.deliver(append({ from: 2, term: 1, previous: [0, 0] }))
  while (harness.node.role === "Follower" && harness.now < 10 * electionTimeout) {
    harness.elapse(100).deliver({ _tag: "ElectionDue" })
  }
  return harness.now
}

// fails-with: campaigns-against-a-starved-leader, waits-for-a-starved-leader-for-ever
it("a follower waits one and a half election timeouts longer if its leader is short of CPU time", () => {
  expect(measurePatience(3)).toBeLessThanOrEqual(2 * electionTimeout)
  expect(measurePatience(2) - measurePatience(3)).toBe(1.5 * electionTimeout)
})

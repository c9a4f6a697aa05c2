import { assert, it } from "@effect/vitest"
import { NodeHarness } from "../NodeHarness.ts"
import { index } from "../rules/Logs.ts"

it("a node applies only as many changes as a checkpoint has pages for", () => {
  const harness = new NodeHarness({ log: Array.from({ length: 100 }, () => 1) })
  const pageBytes = 65_536
  const measure = (pages: number): number => {
    const rest = { usedBytes: 1e9, reusableBytes: 0, lentBytes: 0, reserveBytes: 1e9, quotaBytes: null, pageBytes }
    harness.deliver({ _tag: "SpaceChanged", full: true, bytes: -1, state: { ...rest, freeBytes: pages * pageBytes } })
    return harness.node.machine.applied
  }
  harness.node.commitTo(index(100))
  assert.deepStrictEqual([measure(0), measure(80), measure(1000)], [1, 10, 100])
})

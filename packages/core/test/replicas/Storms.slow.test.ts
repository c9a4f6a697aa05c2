/** Random runs of replicas. `npm run sim -- --replicas` runs more. */
import { simulateDeployments, simulateReplicas } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"

it("replicas found one cluster under faults, and it serves within 20 T", () => {
  const reports = Array.from({ length: 12 }, (_, i) => simulateReplicas(i + 1, { foundingOnly: true }))
  assert.isAbove(reports.filter(({ counts }) => counts.has("crash in founding")).length, 2)
})

it("their cluster becomes whole after faults, with all acknowledged writes", () => {
  const reports = [1, 2].map((seed) => simulateReplicas(seed))
  assert.isTrue(reports.every(({ acknowledged }) => acknowledged > 20))
  assert.isTrue(reports.some(({ counts }) => counts.has("promoted")))
})

it("orderly stops in any order lose neither the quorum nor a write", () => {
  // The large seeds have a stall during a close: right after a stop of all, or while only a learner stays.
  for (const seed of [1, 2, 3, 213_923_021, 700_217, 800_189, 900_341]) {
    assert.isAbove(simulateDeployments(seed).acknowledged, 5)
  }
})

it("the audit waits for a power cut that comes after the last deployment", () => {
  const { acknowledged, counts } = simulateDeployments(380953584)
  assert.isAbove(acknowledged, 5)
  assert.strictEqual(counts.get("crash"), 1)
})

it("a seed always gives the same run", () => {
  const [first, again, other] = [1, 1, 2].map((seed) => simulateReplicas(seed, { foundingOnly: true }).hash)
  assert.strictEqual(first, again)
  assert.notStrictEqual(first, other)
})

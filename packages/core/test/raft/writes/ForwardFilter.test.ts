import { assert, it } from "@effect/vitest"
import type { NodeId } from "../../../src/domain/Identity.ts"
import type { Term } from "../../../src/domain/Position.ts"
import { ForwardFilter } from "../../../src/raft/writes/ForwardFilter.ts"

const learner = "learner" as NodeId

it("knows the writes of a learner that was forgotten and has joined again, but not those of one that is long gone", () => {
  const filter = new ForwardFilter(1 as Term)
  assert.isTrue(filter.accept(learner, 7, 1))
  filter.keep(() => false, 0)
  filter.keep(() => true, 50_000)
  assert.isFalse(filter.isAbsent(learner, 7, 1))
  filter.keep(() => false, 100_000)
  filter.keep(() => false, 200_000)
  assert.isFalse(filter.accept(learner, 7, 1))
  filter.keep(() => false, 300_000)
  assert.isTrue(filter.accept(learner, 7, 1))
})

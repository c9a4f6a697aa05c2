import { assert, it } from "@effect/vitest"
import type { Revision } from "../../src/domain/Position.ts"
import { RecentRevisions } from "../../src/store/keys/RecentRevisions.ts"

it("a revision of a while ago is known within a second, for a minute", () => {
  const recent = new RecentRevisions()
  assert.isNull(recent.at(0))
  for (let now = 500; now <= 200_500; now += 100) recent.note(now, now as Revision)
  assert.strictEqual(recent.at(200_500), 200_500 as Revision)
  assert.strictEqual(recent.at(200_499), 199_500 as Revision)
  assert.strictEqual(recent.at(140_500), 140_500 as Revision)
  assert.strictEqual(recent.at(141_499), 140_500 as Revision)
  assert.isNull(recent.at(100_000), "too long ago")
})

it("a revision of before the first mark is not known", () => {
  const recent = new RecentRevisions()
  recent.note(5000, 7 as Revision)
  assert.isNull(recent.at(4999))
  assert.strictEqual(recent.at(5000), 7 as Revision)
  assert.strictEqual(recent.at(90_000), 7 as Revision)
})

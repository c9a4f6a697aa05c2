/** Shows to the model answers and refusals that are right and wrong. */
import { Compacted, InvalidRequest, type Key, type Revision } from "@distkv/core"
import type { Command } from "@distkv/core/internal"
import { assert, describe, it } from "@effect/vitest"
import { comparePast, compareRefusal } from "../src/clients/PastAnswers.ts"
import type { PastInput } from "../src/clients/PastCalls.ts"
import { StoreMoments } from "../src/clients/StoreMoments.ts"
import { membershipOf } from "../src/world/Founding.ts"

const put = (key: string, value: string): Command => ({
  _tag: "Put",
  key: key as Key,
  value: Buffer.from(value),
  ifRevision: null,
  previous: false,
  leaseId: null
})

const commands: ReadonlyArray<Command> = [
  { _tag: "Configure", membership: membershipOf(["n1"]) },
  put("k1", "a"),
  put("k2", "b"),
  put("k1", "c"),
  { _tag: "Compact", revision: 3 as Revision }
]

/** A store at revision 4 that can be read from 3 on. */
const model = new StoreMoments(
  commands.map((command, i) => ({
    index: i + 1,
    isExecuted: true,
    command,
    outcome: { _tag: "Done", revision: 0 as Revision }
  }))
)

const [a, b, c] = [
  { value: "a", modRevision: 2 },
  { value: "b", modRevision: 3 },
  { value: "c", modRevision: 4 }
]

describe("answers about the past", () => {
  const at3 = model.moments[3]!.entries

  it("are compared with the store at their revision", () => {
    const input: PastInput = { op: "getMany", keys: ["k2", "k3", "k1"], at: 3 }
    const answer = (revision: number, entry: typeof a) =>
      comparePast(input, { _tag: "Many", revision, entries: [b, null, entry] }, at3)
    assert.isNull(answer(3, a))
    assert.strictEqual(answer(3, c), "wrong entries")
    assert.strictEqual(answer(4, a), "another revision")
  })

  it("have all entries of the range in order, and the count of all pages", () => {
    const page: PastInput = { op: "listAt", prefix: "k", at: 3, limit: 1, reverse: true, after: null }
    const answer = (entries: ReadonlyArray<readonly [string, typeof a]>, count: number, more: boolean) =>
      comparePast(page, { _tag: "Counted", revision: 3, entries, count, more }, at3)
    assert.isNull(answer([["k2", b]], 2, true))
    assert.strictEqual(answer([["k1", a]], 2, true), "wrong list")
    assert.strictEqual(answer([["k2", b]], 1, true), "wrong count")
    assert.strictEqual(answer([["k2", b]], 2, false), "wrong about what is left")
    const all: PastInput = { op: "entries", prefix: "k", at: 3, reverse: false, pauseMs: 0 }
    const streamed = (...entries: ReadonlyArray<readonly [string, typeof a]>) =>
      comparePast(all, { _tag: "Streamed", revision: 3, entries }, at3)
    assert.isNull(streamed(["k1", a], ["k2", b]))
    assert.strictEqual(streamed(["k2", b], ["k1", a]), "wrong entries")
    assert.strictEqual(streamed(["k1", a]), "wrong entries")
  })

  it("are refused only if the revision is dropped, or was not known to exist", () => {
    const read = (at: number | null): PastInput => ({ op: "getMany", keys: ["k1"], at })
    const future = new InvalidRequest({ message: "in the future" })
    const dropped = (compactRevision: number) => new Compacted({ compactRevision: compactRevision as Revision })
    const isRight = (input: PastInput, error: Compacted | InvalidRequest) =>
      compareRefusal(input, error, 4, model) === null
    assert.deepStrictEqual([isRight(read(5), future), isRight(read(4), future)], [true, false])
    assert.isFalse(isRight({ op: "getAt", key: "k1", at: 5, stale: true }, future))
    assert.deepStrictEqual([isRight(read(2), dropped(3)), isRight(read(3), dropped(3))], [true, false])
    assert.deepStrictEqual([isRight(read(null), dropped(3)), isRight(read(2), dropped(9))], [false, false])
    const compact = (at: number): PastInput => ({ op: "compact", at })
    assert.deepStrictEqual([isRight(compact(3), dropped(3)), isRight(compact(4), dropped(3))], [true, false])
    assert.isFalse(isRight(compact(1), dropped(2)))
  })
})

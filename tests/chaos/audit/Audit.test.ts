/** The audit must reject each kind of invalid history. */
import type { EntryInput, EntryOutput } from "@distkv/simulator/internal"
import { assert, describe, it } from "vitest"
import type { Call } from "../workloads/Protocol.ts"
import { audit } from "./Audit.ts"
import { type FinalState, findDifference } from "./FinalState.ts"

const settledWithinMs = 1000
/** In these histories, the first write gets revision 1. */
const options = { settledWithinMs, initial: { revision: 0, entries: [] } }

const call = (at: number, input: EntryInput, outcome: Call["outcome"], took = 10): Call => ({
  client: "0-0",
  node: 0,
  input,
  called: at,
  returned: at + took,
  outcome
})

const set = (key: string, value: string, ifRevision: number | null = null): EntryInput => ({
  op: "set",
  key,
  value,
  ifRevision
})

const answered = (output: EntryOutput): Call["outcome"] => ({ _tag: "Answered", output })

const done = (revision: number, created = true): Call["outcome"] =>
  answered({ _tag: "Set", revision, created, previous: undefined })

const read = (revision: number, value: string | null, modRevision = revision): Call["outcome"] =>
  answered({ _tag: "Read", revision, entry: value === null ? null : { value, modRevision } })

const unknown: Call["outcome"] = { _tag: "Unknown", code: "OutcomeUnknown" }
const refused: Call["outcome"] = { _tag: "Refused", code: "NoLeader" }

/** A final state, read long after all calls. */
const final = (
  revision: number,
  ...entries: ReadonlyArray<readonly [key: string, value: string, at: number, version?: number]>
): FinalState => ({
  revision,
  at: 1_000_000,
  entries: entries.map(([key, value, modRevision, version = 1]) => ({ key, value, modRevision, version }))
})

const findProblems = (state: FinalState, ...calls: ReadonlyArray<Call>) => audit(calls, state, options).join("\n")

describe("the audit", () => {
  it("accepts a valid history with lost replies", () => {
    const state = final(3, ["own/a", "1", 1], ["e0/k", "3", 3, 2])
    assert.strictEqual(
      findProblems(
        state,
        call(0, set("own/a", "1"), done(1)),
        call(100, set("e0/k", "2"), unknown),
        call(200, { op: "get", key: "e0/k" }, read(2, "2")),
        call(300, set("e0/k", "3", 2), done(3, false)),
        call(400, set("own/b", "4"), refused)
      ),
      ""
    )
  })

  it("expects a new cluster to be at revision 1", () => {
    const write = call(0, set("own/a", "1"), done(2))
    assert.deepStrictEqual(audit([write], final(2, ["own/a", "1", 2]), { settledWithinMs }), [])
  })

  it("finds a lost write", () => {
    assert.include(findProblems(final(1), call(0, set("own/a", "1"), done(1))), "lost")
  })

  it("finds a write that was applied twice, by its version or by its revisions", () => {
    const twice = findProblems(final(2, ["own/a", "1", 1, 2]), call(0, set("own/a", "1"), done(1)))
    assert.include(twice, "was written 2 times")
    assert.include(twice, "1 revisions are unexplained")
    assert.include(
      findProblems(final(2, ["own/a", "1", 2]), call(0, set("own/a", "1"), done(1))),
      "one write at two revisions"
    )
  })

  it("finds two writes with the same revision", () => {
    const calls = [call(0, set("own/a", "1"), done(1)), call(50, set("own/b", "2"), done(1))]
    assert.include(
      findProblems(final(1, ["own/a", "1", 1], ["own/b", "2", 1]), ...calls),
      "one revision for two writes"
    )
  })

  it("finds a refused write that was applied, and a value that was never written", () => {
    assert.include(
      findProblems(final(1, ["own/a", "1", 1]), call(0, set("own/a", "1"), refused)),
      "refused, but applied"
    )
    assert.include(findProblems(final(1, ["own/a", "x", 1]), call(0, set("own/b", "1"), unknown)), "never written")
  })

  it("finds a read that is older than an earlier reply about another key", () => {
    assert.include(
      findProblems(
        final(1, ["own/a", "1", 1]),
        call(0, set("own/a", "1"), done(1)),
        call(100, { op: "get", key: "e0/k" }, read(0, null))
      ),
      "not ordered after revision 1"
    )
  })

  it("checks a later round against the state before it", () => {
    const initial = final(5, ["own/kept/a", "1", 1])
    const check = (state: FinalState, ...calls: ReadonlyArray<Call>) =>
      audit(calls, state, { settledWithinMs, initial }).join("\n")
    const write = call(0, set("own/2/b", "2"), done(6))
    assert.strictEqual(check(final(6, ["own/2/b", "2", 6], ["own/kept/a", "1", 1]), write), "")
    assert.include(check(final(6, ["own/2/b", "2", 6]), write), "lost or changed")
    assert.include(check(final(5, ["own/kept/a", "1", 2])), "lost or changed")
    assert.include(check(final(5, ["own/1/deleted", "0", 2], ["own/kept/a", "1", 1])), "never written")
    assert.include(check(initial, call(0, { op: "get", key: "e1/k" }, read(4, null))), "not ordered after revision 5")
  })

  it("reports only the first of very many problems", () => {
    const calls = Array.from({ length: 150_000 }, (_, i) => call(20 * i, set(`own/${i}`, `${i}`), done(i + 1)))
    const problems = audit(calls, final(calls.length), options)
    assert.deepStrictEqual(problems.slice(20), ["… and 149980 more of this kind"])
  })

  it("finds any difference between the states of two nodes", () => {
    const state = final(2, ["a", "1", 1])
    assert.isUndefined(findDifference(final(2, ["a", "1", 1]), state))
    const others = [
      final(3, ["a", "1", 1]),
      final(2),
      final(2, ["a", "1", 1], ["b", "2", 2]),
      final(2, ["a", "1", 1, 2])
    ]
    for (const other of others) assert.isString(findDifference(other, state))
  })

  it("finds a guard that cannot have held, and a late reply", () => {
    const calls = [
      call(0, set("e0/k", "1"), done(1)),
      call(100, set("e0/k", "2", 1), done(2, false)),
      call(200, set("e0/k", "3", 1), done(3, false))
    ]
    assert.include(findProblems(final(3, ["e0/k", "3", 3, 3]), ...calls), "no order explains")
    assert.include(
      findProblems(final(1, ["own/a", "1", 1]), call(0, set("own/a", "1"), done(1), 2_000_000)),
      "settled late"
    )
  })
})

/** When a leader acknowledges the keep-alive of a lease that it has inherited, and what its successors count. */
import { assert, describe, it } from "@effect/vitest"
import type { Command } from "../../../src/domain/Command.ts"
import type { LeaseId } from "../../../src/domain/Lease.ts"
import { stamp } from "../../../src/formats/RecordCodec.ts"
import { encodeCommand } from "../../../src/store/Commands.ts"
import { cluster } from "../Clusters.ts"
import { electionTimeout } from "../NodeHarness.ts"
import { accepted, append } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { allowed, heartbeat, Leading, lease, ttl } from "./Leading.ts"

const grant: Command = { _tag: "GrantLease", lease, ttl, owner: null }
const mark: Command = { _tag: "MarkLeases", servedMs: 7000, marked: [lease], cleared: [] }
const serve = (ms: number): Command => ({ _tag: "MarkLeases", servedMs: 7000 + ms, marked: [], cleared: [] })
const renewed = { _tag: "LeaseTimes", times: [ttl] } as const

/** A new leader, before its first heartbeat, whose predecessor has logged these commands. */
const inherit = (...commands: ReadonlyArray<Command>): Leading => {
  const harness = new Leading({ log: [1], level: 5, membership: { ...cluster(3), level: 5 } })
  const entries = commands.map((command, i) => stamp(encodeCommand(command), term(1), index(i + 2)))
  harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries })).persist()
  return harness.lead().settle()
}

/** A follower answers the latest round, but has none of the uncommitted entries. */
const confirmRound = (harness: Leading): void => {
  const { round } = harness.take("AppendRequest").at(-1)!.message
  harness.deliver(accepted({ from: 2, term: harness.node.term, index: harness.node.commit, round }))
}

const findAge = ({ node }: Leading): number | undefined => node.machine.tables.leaseMarks.findAge(lease)

const measureLife = (harness: Leading): number => {
  const since = harness.now
  while (harness.hasLease && harness.now < since + 2 * ttl) harness.beat().settle()
  return harness.now - since
}

describe("a keep-alive", () => {
  // fails-with: marks-a-lease-that-it-has-heard-of
  it("that comes before the mark needs no entry, and prevents the mark", () => {
    const harness = inherit(grant)
    harness.administer({ _tag: "LeaseTimes", leases: [lease], renews: false })
    assert.lengthOf(harness.logged("MarkLeases"), 1, "a question is no keep-alive")
    const other = inherit(grant)
    const [question] = other.order({ _tag: "LeaseTimes", leases: [lease], renews: false })
    const [keepAlive, answers] = other.order({ _tag: "LeaseTimes", leases: [lease], renews: true })
    other.deliver(question, keepAlive).settle().pass(ttl / 2)
    assert.deepStrictEqual([answers, other.logged("MarkLeases")], [[renewed], []])
  })

  // fails-with: acknowledges-a-marked-lease, second-keep-alive-passes-the-clearing
  it("of a marked lease waits until the clearing is committed, and so does one that overlaps it", () => {
    const harness = inherit(grant, mark)
    const first = harness.keepAlive()
    confirmRound(harness)
    const second = harness.keepAlive()
    confirmRound(harness)
    assert.deepStrictEqual([first, second], [[], []])
    harness.beat().settle()
    assert.deepStrictEqual([first, second, findAge(harness)], [[renewed], [renewed], undefined])
    assert.deepStrictEqual(harness.logged("MarkLeases").flatMap(({ cleared }) => cleared), [lease])
  })

  // fails-with: overlooks-a-mark-in-its-log
  it("also waits if the mark is only in the log", () => {
    const harness = inherit(grant).beat()
    assert.deepStrictEqual([harness.logged("MarkLeases").length, findAge(harness)], [1, undefined])
    const answers = harness.keepAlive()
    confirmRound(harness)
    assert.isEmpty(answers)
    harness.beat().settle()
    assert.deepStrictEqual([answers, findAge(harness)], [[renewed], undefined])
  })

  it("shares its clearing with others, also on a full disk", () => {
    const ids = [1, 2, 3, 4] as Array<LeaseId>
    const harness = inherit(...ids.map((id) => ({ ...grant, lease: id })), { ...mark, marked: ids })
    harness.deliver({ _tag: "SpaceChanged", full: true, bytes: 0 })
    const answers = ids.map((id) => harness.administer({ _tag: "LeaseTimes", leases: [id], renews: true }))
    harness.settle()
    assert.deepStrictEqual(answers, ids.map(() => [renewed]))
    assert.deepStrictEqual(harness.logged("MarkLeases").slice(1).map(({ cleared }) => cleared.length), [1, 3])
  })
})

describe("a marked lease", () => {
  it("gets only the rest of its time, which is also what a question tells", () => {
    const harness = inherit(grant, mark, serve(ttl / 2))
    const answers = harness.administer({ _tag: "LeaseTimes", leases: [lease], renews: false })
    const lifeMs = measureLife(harness)
    assert.isAtLeast(lifeMs, allowed / 2)
    assert.isBelow(lifeMs, allowed / 2 + 4 * heartbeat)
    assert.closeTo(answers[0]?._tag === "LeaseTimes" ? answers[0].times[0]! : 0, allowed / 2, 2)
  })

  // fails-with: mark-outlives-its-lease
  it("leaves no mark to a new lease with its id", () => {
    const harness = inherit(grant, mark, serve(ttl / 2), { _tag: "EndLease", lease, expired: false }, grant)
    assert.isAtLeast(measureLife(harness), allowed)
  })

  // fails-with: counts-the-time-before-its-term, marks-age-in-a-pause
  it("ages neither between two leaders, nor for long in a pause of one", () => {
    const harness = inherit(grant, mark).beat().settle()
    assert.closeTo(findAge(harness)!, heartbeat, 2)
    harness.beat(10 * ttl).settle()
    assert.isAtMost(findAge(harness)!, heartbeat + electionTimeout)
  })
})

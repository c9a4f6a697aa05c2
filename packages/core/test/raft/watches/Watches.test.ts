/** What watches cost a node, and how they end. */
import { assert, describe, it } from "@effect/vitest"
import type { Changes } from "../../../src/DistKv.ts"
import type { Command } from "../../../src/domain/Command.ts"
import type { Key } from "../../../src/domain/Entry.ts"
import { keysWith, onlyKey } from "../../../src/domain/KeyInterval.ts"
import type { LeaseId } from "../../../src/domain/Lease.ts"
import type { Revision } from "../../../src/domain/Position.ts"
import { stamp } from "../../../src/formats/RecordCodec.ts"
import type { Watcher } from "../../../src/raft/watches/Watcher.ts"
import { pendingWrite } from "../../../src/raft/writes/PendingWrite.ts"
import { encodeCommand } from "../../../src/store/Commands.ts"
import { put } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, peer } from "../PeerMessages.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"

const watchOf = (prefix: string, since = 1) => ({
  interval: keysWith(prefix),
  wanted: (key: Key) => key.startsWith(prefix),
  since: since as Revision,
  previous: false,
  isRemote: false
})

/** Asks a watch for changes, and returns the revisions that it has delivered so far. */
const listening = ({ assembly: { watches } }: NodeHarness, watcher: Watcher): ReadonlyArray<number> => {
  const seen: Array<number> = []
  const take = () => {
    seen.push(...watcher.takeChanges().map((changes: Changes): number => changes.revision))
    if (watches.failureOf(watcher) === undefined) watches.ask(watcher, take)
  }
  watches.ask(watcher, take)
  return seen
}

/** Applies puts of these keys, one revision each. */
const apply = ({ node: { machine } }: NodeHarness, ...keys: ReadonlyArray<string>): void => {
  for (const key of keys) machine.apply(put(1, machine.applied + 1, key))
}

describe("watches", () => {
  it("are not looked at unless their range has changed", () => {
    const harness = new NodeHarness()
    const { watches } = harness.assembly
    let looks = 0
    const idle = Array.from({ length: 1000 }, (_, i) =>
      watches.open({
        ...watchOf(`idle/${i}`),
        interval: i % 2 === 0 ? keysWith(`idle/${i}/`) : onlyKey(`idle/${i}`),
        wanted: (key) => {
          looks++
          return key.startsWith(`idle/${i}`)
        }
      }))
    const seen = idle.map((watcher) => listening(harness, watcher))
    watches.endTurn()
    apply(harness, "a", "b", "idle/7", "c", "idle/8/x")
    watches.endTurn()
    // Two watches have read on from their own event to the end.
    assert.strictEqual(looks, 3 + 1)
    assert.deepStrictEqual([...seen[7]!, ...seen[8]!], [3, 5])
    assert.strictEqual(seen.flat().length, 2)
    for (const watcher of idle) watches.close(watcher)
    assert.strictEqual(watches.count, 0)
  })

  it("see a key that nobody watched before, also its changes in the turn of their beginning", () => {
    const harness = new NodeHarness()
    const { state: { machine }, watches } = harness.assembly
    const other = listening(harness, watches.open(watchOf("other")))
    apply(harness, "a", "b")
    watches.endTurn()
    const a = listening(harness, watches.open(watchOf("a", machine.revision + 1)))
    apply(harness, "a")
    watches.endTurn()
    assert.deepStrictEqual(a, [machine.revision])
    apply(harness, "b")
    const b = listening(harness, watches.open(watchOf("b", machine.revision)))
    watches.endTurn()
    assert.deepStrictEqual([b, other], [[machine.revision], []])
  })

  it("read only when they are asked, so a slow one finds a part of its history gone", () => {
    const harness = new NodeHarness()
    const { state: { machine }, watches } = harness.assembly
    const [slow, quick] = [watches.open(watchOf("k")), watches.open(watchOf("k"))]
    const seen = listening(harness, quick)
    apply(harness, "k1", "a", "k2", "k3")
    watches.endTurn()
    assert.deepStrictEqual(seen, [1, 3, 4])
    assert.isFalse(slow.hasChanges)
    assert.deepStrictEqual<unknown>([quick, slow].map((watcher) => watches.deliveredUpTo(watcher)), [4, 0])
    const cut = encodeCommand({ _tag: "CutHistory", revision: 3 as Revision })
    machine.apply(stamp(cut, term(1), index(machine.applied + 1)))
    watches.endTurn()
    const late = listening(harness, slow)
    watches.endTurn()
    assert.deepStrictEqual(late, [])
    const failure = watches.failureOf(slow)
    assert.strictEqual(failure?._tag === "Compacted" ? failure.compactRevision : null, 3)
    assert.isUndefined(watches.failureOf(quick))
  })

  it("share a turn, so that thousands of changes are read over many", () => {
    const harness = new NodeHarness({ turnWork: 64 * 1024 })
    const { state: { machine }, watches } = harness.assembly
    const keys = Array.from({ length: 3000 }, (_, i) => `k${i}`)
    apply(harness, ...keys)
    const seen = [1, 2, 3].map(() => listening(harness, watches.open(watchOf("k"))))
    let turns = 0
    for (; seen.some((revisions) => revisions.length < keys.length); turns++) {
      const before = machine.work
      watches.endTurn()
      assert.isBelow(machine.work - before, 64 * 1024)
      const lengths = seen.map((revisions) => revisions.length)
      assert.isBelow(Math.max(...lengths) - Math.min(...lengths), keys.length / 2)
    }
    assert.isAbove(turns, 10)
    for (const revisions of seen) assert.deepStrictEqual(revisions, keys.map((_, i) => i + 1))
  })

  // fails-with: recent-events-cost-nothing
  it("share a turn by the size of the values that they copy", () => {
    const harness = new NodeHarness({ turnWork: 2 ** 21 })
    const { state: { machine }, watches } = harness.assembly
    machine.apply(put(1, 1, "k", 2 ** 20))
    const seen = [1, 2, 3].map(() => listening(harness, watches.open(watchOf("k"))))
    for (const delivered of [1, 2, 3]) {
      watches.endTurn()
      assert.lengthOf(seen.flat(), delivered)
    }
  })

  it("of remote clients end if the node has had no leader for three election timeouts", () => {
    const harness = new NodeHarness()
    const { watches } = harness.assembly
    const local = watches.open(watchOf("k"))
    listening(harness, local)
    harness.elapse(10 * electionTimeout).deliver({ _tag: "ElectionDue" })
    const remote = watches.open({ ...watchOf("k"), isRemote: true })
    listening(harness, remote)
    harness.elapse(3 * electionTimeout).deliver({ _tag: "ElectionDue" })
    assert.isUndefined(watches.failureOf(remote))
    harness.elapse(1).deliver({ _tag: "ElectionDue" })
    assert.strictEqual(watches.failureOf(remote)?._tag, "NoLeader")
    assert.isUndefined(watches.failureOf(local))
  })

  it("make a follower hear of the commit of their keys at once, and other followers with the next heartbeat", () => {
    const harness = new NodeHarness().lead()
    const { commit, log, term } = harness.node
    const reached = (index: number) => [2, 3].map((from) => accepted({ from, term, index }))
    harness.deliver(...reached(log.last))
    harness.deliver(
      peer(2, { _tag: "LinkReport", term, links: [], version: "test", full: false, watched: [keysWith("a")] })
    )
    harness.propose("a")
    harness.persist().take("AppendRequest")
    harness.deliver(...reached(log.last))
    assert.isAbove(harness.node.commit, commit)
    const told = harness.take("AppendRequest").map(({ message, to }) => [to, message.committed, message.entries.length])
    assert.deepStrictEqual<unknown>(told, [["n2", harness.node.commit, 0]])
  })

  /** True if a leader tells the commit of this command at once to a follower that watches only the key `k`. */
  const tellsAtOnce = (command: Command): boolean => {
    const harness = new NodeHarness().lead()
    const { log, term } = harness.node
    const acceptAll = (from: number) => harness.persist().deliver(accepted({ from, term, index: log.last }))
    harness.deliver(
      peer(2, { _tag: "LinkReport", term, links: [], version: "test", full: false, watched: [onlyKey("k")] })
    )
    for (const from of [2, 3, 2, 3]) acceptAll(from)
    const write = pendingWrite({
      record: encodeCommand(command),
      deadline: harness.now + 5000,
      origin: null,
      hops: 0,
      settle: () => {}
    })
    harness.deliver({ _tag: "Propose", write })
    acceptAll(3)
    assert.strictEqual(write.phase, "Settled")
    return harness.take("AppendRequest").some(({ message, to }) => to === id(2) && message.committed >= write.index)
  }

  it("make a leader tell the commit of a put with any options at once, if its key is watched", () => {
    const plain = { ifRevision: null, previous: false, leaseId: null }
    const guard = { ifRevision: 7 as Revision }
    const lease = { leaseId: 9 as LeaseId }
    for (const options of [{}, guard, lease, { ttl: 5 }, { ...guard, ...lease }, { ...guard, ttl: 5 }]) {
      for (const key of ["k", "other"] as Array<Key>) {
        const command = { _tag: "Put", key, value: new Uint8Array(30), ...plain, ...options } as const
        assert.strictEqual(tellsAtOnce(command), key === "k", JSON.stringify([key, options]))
      }
    }
  })

  // fails-with: asks-for-every-delete
  it("make a leader tell the commit of a delete at once only if its key is watched", () => {
    const keys = ["other", "k"] as Array<Key>
    assert.deepStrictEqual(keys.map((key) => tellsAtOnce({ _tag: "Delete", key, ifRevision: null })), [false, true])
  })

  it("have progress to report while they search a long history", () => {
    const harness = new NodeHarness({ turnWork: 64 * 1024 })
    const { watches } = harness.assembly
    apply(harness, ...Array.from({ length: 3000 }, () => "a"), "k")
    const watcher = watches.open(watchOf("k"))
    listening(harness, watcher)
    watches.endTurn()
    assert.isAbove(watches.deliveredUpTo(watcher) ?? 0, 0)
    assert.isBelow(watches.deliveredUpTo(watcher) ?? 0, 3000)
  })

  it("keep no events beyond those that they deliver", () => {
    const harness = new NodeHarness()
    const { state: { machine }, watches } = harness.assembly
    for (const at of [1, 2, 3]) machine.apply(put(1, at, "k", 2 ** 16))
    const watcher = watches.open(watchOf("k"))
    for (const at of [1, 2, 3]) {
      watches.ask(watcher, () => undefined)
      watches.endTurn()
      assert.deepStrictEqual(watcher.takeChanges().map(({ revision }): number => revision), [at])
      assert.strictEqual(watcher.place.revision, at + 1)
    }
  })

  it("of one stream take turns, also if one of them is closed", () => {
    const harness = new NodeHarness({ turnWork: 2 ** 30 })
    const { state: { machine }, watches } = harness.assembly
    for (const at of [1, 2]) machine.apply(put(1, at, "k", 2 ** 20))
    const stream = {}
    const all = [0, 1, 2].map(() => watches.open({ ...watchOf("k"), stream }))
    const order: Array<number> = []
    const ask = (i: number) => {
      watches.ask(all[i]!, () => void order.push(...all[i]!.takeChanges().map(() => i)))
      watches.endTurn()
    }
    for (const i of [0, 1, 2]) ask(i)
    assert.deepStrictEqual(order, [0])
    ask(0)
    assert.deepStrictEqual(order, [0, 1])
    watches.close(all[1]!)
    watches.close(all[2]!)
    watches.endTurn()
    assert.deepStrictEqual(order, [0, 1, 0])
  })
})

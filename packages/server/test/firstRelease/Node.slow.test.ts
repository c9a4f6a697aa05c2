/** A program of the first release that carries a node, and uses every call of `DistKv`. */
import * as Core from "@distkv/core"
import { assert, it, layer } from "@effect/vitest"
import { Effect, Exit, Stream } from "effect"

const text = ({ value }: Core.Entry): string => new TextDecoder().decode(value)
const timeout = "30 seconds"

layer(Core.DistKvLayer.memory, { excludeTestServices: true })("a node in memory", (it) => {
  it.effect("answers reads and writes with all their options", () =>
    Effect.gen(function*() {
      const kv = yield* Core.DistKv
      const write: Core.SetOptions = { ifRevision: 0, previous: true, timeout }
      const set: Core.SetResult = yield* kv.set("a", "1", write)
      assert.deepStrictEqual(set, { revision: set.revision, created: true, previous: null })
      const again = yield* kv.set("a", Uint8Array.of(50), { ifRevision: set.revision, previous: true })
      assert.strictEqual(again.previous?.version, 1)
      const failed = yield* Effect.flip(kv.set("a", "3", { ifRevision: 0 }))
      assert.isTrue(failed._tag === "CompareFailed" && failed.current !== null && text(failed.current) === "2")
      const read: Core.ReadOptions = { consistency: "lease", minRevision: again.revision, timeout }
      const found: Core.ReadEntry = yield* kv.get("a", read)
      const { consistency, createRevision, key, leaseId, modRevision, revision, version } = found
      assert.deepStrictEqual([key, text(found), version, leaseId, consistency], ["a", "2", 2, null, "linearizable"])
      assert.deepStrictEqual([createRevision, modRevision, revision], [set.revision, again.revision, again.revision])
      const { revision: many } = yield* kv.setMany([["b", "1"], ["c", Uint8Array.of(51)], ["d", ""]], { timeout })
      assert.strictEqual(many, again.revision + 1)
      const list: Core.ListOptions = {
        from: "a",
        to: "d",
        after: "c",
        limit: 1,
        keysOnly: true,
        reverse: true,
        timeout
      }
      const page: Core.ListResult = yield* kv.list(list)
      assert.deepStrictEqual(page.entries.map((entry) => [entry.key, entry.value.length]), [["b", 0]])
      assert.deepStrictEqual([page.more, page.revision, page.consistency], [true, many, "linearizable"])
      assert.strictEqual((yield* kv.list({ prefix: "b", consistency: "stale" })).entries.length, 1)
      const gone: Core.DeleteResult = yield* kv.delete("a", { ifRevision: modRevision, timeout })
      assert.deepStrictEqual(gone, { revision: gone.revision, deleted: true })
      assert.isFalse((yield* kv.delete("a")).deleted)
      const missing = yield* Effect.flip(kv.get("a"))
      assert.isTrue(missing._tag === "KeyNotFound" && missing.revision === gone.revision)
      const range: Core.DeleteRangeOptions = { from: "b", to: "c", timeout }
      const cleared: Core.DeleteRangeResult = yield* kv.deleteRange(range)
      assert.deepStrictEqual(cleared, { revision: cleared.revision, deleted: 1 })
      assert.deepStrictEqual([(yield* kv.deleteRange({ prefix: "c" })).deleted], [1])
      assert.deepStrictEqual([(yield* kv.deleteRange({ all: true })).deleted], [1])
    }))

  it.effect("executes a write with an idempotency key once", () =>
    Effect.gen(function*() {
      const kv = yield* Core.DistKv
      const { session } = yield* kv.openSession({ timeout })
      const idempotencyKey: Core.IdempotencyKey = { session, sequence: 1 }
      const first = yield* kv.set("once", "1", { idempotencyKey })
      assert.deepStrictEqual(yield* kv.set("once", "1", { idempotencyKey: { session, sequence: "1" } }), first)
      const reused = yield* Effect.flip(kv.set("once", "2", { idempotencyKey }))
      assert.isTrue(reused._tag === "InvalidRequest" && reused.reused === true)
      const { revision } = first
      const applied: Core.WriteOutcome = yield* kv.outcome(session, 1, { timeout })
      assert.deepStrictEqual(applied, { _tag: "Applied", revision, created: true })
      yield* Effect.flip(kv.set("once", "2", { ifRevision: 0, idempotencyKey: { session, sequence: 2 } }))
      assert.deepStrictEqual(yield* kv.outcome(session, "2"), { _tag: "Refused", revision, reason: "CompareFailed" })
      assert.deepStrictEqual(yield* kv.outcome(session, 3), { _tag: "NotApplied", revision })
      assert.strictEqual((yield* Effect.flip(kv.outcome("999998", 3)))._tag, "SessionExpired")
    }))

  it.effect("tells its state, and refuses what needs other members", () =>
    Effect.gen(function*() {
      const kv = yield* Core.DistKv
      const status: Core.Status = yield* kv.status
      const { nodeId, term } = status
      assert.deepStrictEqual([status.role, status.leader, status.failureTolerance, status.refused], [
        "leader",
        nodeId,
        0,
        null
      ])
      assert.deepStrictEqual(status.ready, { leader: true, applied: true, storage: true, open: true, member: true })
      const [self]: ReadonlyArray<Core.MemberStatus> = yield* kv.members.list
      assert.deepStrictEqual([self?.id, self?.standing, self?.healthy, self?.lag], [nodeId, "voter", true, 0])
      const metrics: Core.NodeMetrics = yield* kv.metrics
      assert.isAbove(metrics.proposals, 0)
      const { address, publicKey } = status
      const refused = [
        kv.join("memory:999", { learner: true, timeout }),
        kv.members.add({ id: "bob", address: "nowhere", publicKey, learner: true }, { timeout }),
        kv.members.remove("bob", { force: false, timeout }),
        kv.members.promote("bob", { force: true }),
        kv.members.demote(nodeId, { timeout }),
        kv.members.updateAddress("bob", address, { timeout }),
        kv.transferLeadership("bob", { timeout })
      ]
      const tags = yield* Effect.forEach(refused, (call: Effect.Effect<unknown, Core.ClusterError>) =>
        Effect.map(Effect.flip(call), ({ _tag }) => _tag))
      assert.deepStrictEqual(tags, [
        "MembershipRejected",
        "InvalidRequest",
        "NotFound",
        "NotFound",
        "MembershipRejected",
        "NotFound",
        "NotFound"
      ])
      assert.isAtLeast(term, 1)
      const header: Array<Core.SnapshotHeader> = []
      const reader = new Core.SnapshotReader({
        header: (found) =>
          void header.push(found),
        row: () => {}
      })
      yield* Stream.runForEach(kv.snapshot({ timeout }), (bytes) => Effect.sync(() => reader.push(bytes)))
      assert.strictEqual(reader.end().header.clusterId, status.clusterId)
    }))

  it.effect("is called directly", () =>
    Effect.gen(function*() {
      const kv = yield* Core.DistKv
      const calls: Core.DirectCalls | undefined = Core.directCalls(kv)
      assert.isUndefined(Core.directCalls({ ...kv }))
      if (calls === undefined) return assert.fail("a node has direct calls")
      const of = <A, E>(call: (done: Core.Done<A, E>) => void): Effect.Effect<A, E> =>
        Effect.callback<A, E>((resume) => call((exit) => resume(exit)))
      const set = yield* of<Core.SetResult, Core.WriteError>((done) => calls.set("direct", "1", { timeout }, done))
      const found = yield* of<Core.ReadEntry, Core.KeyNotFound | Core.ReadError>((done) =>
        calls.get("direct", {}, done)
      )
      assert.deepStrictEqual([found.modRevision, text(found)], [set.revision, "1"])
      assert.isTrue((yield* of<Core.DeleteResult, Core.WriteError>((done) => calls.delete("direct", {}, done))).deleted)
      const summary: Core.NodeSummary = calls.summary()
      const { clusterId, leader, nodeId, term } = yield* kv.status
      assert.deepStrictEqual(summary, { nodeId, clusterId, term, leader, revision: summary.revision })
    }))
})

it.live("a node ends with its layer", () =>
  Effect.gen(function*() {
    const kv = yield* Effect.provide(Core.DistKv, Core.DistKvLayer.memory)
    assert.deepStrictEqual(yield* Effect.exit(kv.stopped), Exit.void)
    assert.strictEqual((yield* Effect.flip(kv.get("a")))._tag, "Shutdown")
  }))

/** The work that a leader does for writes before they enter its log. */
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect, Result } from "effect"
import type { CommandOf } from "../../../src/domain/Command.ts"
import { DistKv, DistKvLayer } from "../../../src/index.ts"
import type { NodeMessage } from "../../../src/raft/roles/NodeMessage.ts"
import { pendingWrite, type WriteSettlement } from "../../../src/raft/writes/PendingWrite.ts"
import { txnCommand } from "../../../src/requests/TxnChecks.ts"
import { encodeCommand } from "../../../src/store/Commands.ts"
import { turnWork } from "../../../src/store/keys/Work.ts"
import type { Txn } from "../../../src/Txn.ts"
import { cluster } from "../Clusters.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"

const digits = (n: number): string => String(n).padStart(16, "0")

/** Each makes 50 jobs that are running. */
const fillings: ReadonlyArray<Txn> = Arr.makeBy(4, (batch) => ({
  then: Arr.range(50 * batch, 50 * batch + 49)
    .flatMap((n) => [`queue/q/ready/${digits(n)}/${digits(0)}/j${n}`, `queue/q/claim/j${n}`])
    .map((key) => ({ set: { key, value: "{}" } }))
}))

const claimOf = (limit: number, lease = 1): Txn => {
  const rest = { now: 9e14, maxRunning: 0, suspects: "stop", sole: false, claimant: "w", after: [] }
  return { claim: { queue: "queue/q", lease, limit, ...rest } } as Txn
}

const propose = (txn: Txn, ends: Array<WriteSettlement> = []): NodeMessage => {
  const record = encodeCommand(txnCommand(txn, 1024) as CommandOf<"GuardedTxn">)
  const settle = (settlement: WriteSettlement) => void ends.push(settlement)
  return { _tag: "Propose", write: pendingWrite({ record, deadline: 1e9, origin: null, hops: 0, settle }) }
}

const leadWithJobs = (): NodeHarness => {
  const harness = new NodeHarness({ membership: cluster(1), turnWork })
  harness.elapse(2 * electionTimeout).deliver({ _tag: "ElectionDue" }).persist()
  for (const txn of fillings) harness.deliver(propose(txn)).persist()
  return harness
}

// fails-with: claims-escape-the-budget
it("empty claims that arrive together share the work of turns, stay out of the log, and keep their place", () => {
  const harness = leadWithJobs()
  const { log, machine, turn } = harness.node
  const { last } = log
  const ends: Array<WriteSettlement> = []
  const [write, written] = harness.write("k")
  let messages = [...Arr.makeBy(300, () => propose(claimOf(1), ends)), write]
  do {
    assert.strictEqual(log.last, last)
    const before = machine.work
    harness.deliver(...messages)
    assert.isBelow(machine.work - before, turnWork)
    messages = [{ _tag: "GoOn" }]
  } while (turn.hasMore && ends.length < 300)
  assert.deepStrictEqual(
    ends.map((end) => end._tag === "Applied" && end.outcome._tag),
    Arr.replicate("Done" as const, 300)
  )
  harness.deliver(...messages).persist()
  assert.strictEqual(written[0]?._tag, "Applied")
  assert.strictEqual(log.last, last + 1)
})

// fails-with: reads-in-a-row-never-pause
it.live.each([0, 1])(
  "a caller that repeats an empty claim of %i jobs lets the event loop run",
  (limit) =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      for (const txn of fillings) yield* kv.txn(txn)
      const { id } = yield* kv.leases.grant({ ttl: "1h" })
      let [inARow, most] = [0, 0]
      for (let i = 0; i < 300; i++) {
        if (inARow++ === 0) setImmediate(() => inARow = 0)
        most = Math.max(most, inARow)
        assert.isTrue(Result.isSuccess(yield* Effect.result(kv.txn(claimOf(limit, id)))))
      }
      // The reads of one turn are enough for about 20 of these searches.
      assert.isAtMost(most, 30)
    }).pipe(Effect.provide(DistKvLayer.memory))
)

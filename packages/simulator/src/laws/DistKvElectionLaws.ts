/** The laws of the `DistKv` service for elections. */
import { type ElectedLeader, type Leadership, LockLost } from "@distkv/core"
import { Effect, Fiber, Option, Queue, Stream } from "effect"
import { type DistKvLaw, text } from "./DistKvLaw.ts"
import { keysOf, tagOf } from "./DistKvLeaseLaws.ts"
import { queued, scopedLaw } from "./DistKvLockLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

const valueOf = (leader: Option.Option<ElectedLeader>): string | null =>
  Option.isSome(leader) ? text(leader.value.value) : null

export const distKvElectionLaws: ReadonlyArray<DistKvLaw> = [
  scopedLaw("observers of an election see each leader and value once", function*(kv) {
    const [one, two] = [kv.election("e"), kv.election("e")]
    const seen = yield* Stream.toQueue(Stream.map(one.observe, valueOf), { capacity: "unbounded" })
    yield* expectEqual("at first", [yield* Queue.take(seen), valueOf(yield* one.leader)], [null, null])
    yield* kv.election("e/other").campaign("other")
    const first = yield* one.campaign("a")
    const second = yield* queued(kv, two.campaign("b"))
    yield* first.proclaim("a2")
    yield* expectEqual("the leader", valueOf(yield* two.leader), "a2")
    yield* one.resign
    yield* expectEqual("a former leader", yield* tagOf(first.proclaim("a3")), "LockLost")
    yield* (yield* Fiber.join(second)).resign
    yield* expectEqual("observed", yield* Effect.replicateEffect(Queue.take(seen), 4), ["a", "a2", "b", null])
  }),

  scopedLaw("a candidate that resigns or stops waiting leaves the election", function*(kv) {
    // A value that looks like that of a semaphore means nothing here.
    const value = '{"permits":2}'
    const { key } = yield* kv.election("e").campaign(value)
    const election = kv.election("e")
    yield* expectEqual("a limited wait", yield* tagOf(election.campaign(value, { wait: 0 })), "LockTimeout")
    const waiting = yield* queued(kv, tagOf(election.campaign("b")))
    yield* election.resign
    yield* expectEqual("resigned", [yield* Fiber.join(waiting), yield* keysOf(kv)], ["LockLost", [key]])
  }),

  scopedLaw("whileLeader moves its effect after a lost election, and campaigns again", function*(kv) {
    const terms = yield* Queue.unbounded<readonly [string, Leadership]>()
    const run = (value: string) =>
      kv.whileLeader("e", { value })((_, held) => Effect.andThen(Queue.offer(terms, [value, held]), Effect.never))
    yield* queued(kv, run("a"))
    const other = yield* queued(kv, run("b"))
    const [first, { lease }] = yield* Queue.take(terms)
    yield* kv.leases.revoke(lease)
    const [second] = yield* Queue.take(terms)
    yield* Fiber.interrupt(other)
    yield* expectEqual("the leaders", [first, second, (yield* Queue.take(terms))[0]], ["a", "b", "a"])
    yield* expectEqual("a result", yield* kv.whileLeader("f")(Effect.succeed(7)), 7)
    const inner = Effect.fail(new LockLost({ message: "another lock" }))
    yield* expectEqual("the body's error", yield* tagOf(kv.whileLeader("f")(inner)), "LockLost")
  })
]

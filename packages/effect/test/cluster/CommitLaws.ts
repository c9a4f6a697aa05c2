/** The laws that Effect's memory Layer does not keep: the fence, transactions, and strict replies. */
import { Guard, Op } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { deepStrictEqual } from "@effect/vitest/utils"
import { Cause, Effect, Fiber, Latch } from "effect"
import { DistKvCluster } from "../../src/index.ts"
import { freshPrefix, type Store } from "../Stores.ts"
import {
  ack,
  addressOf,
  chunk,
  finalReply,
  idOf,
  interrupt,
  keysUnder,
  processOn,
  replyIds,
  request,
  saved,
  take
} from "./Fixtures.ts"

const refused = <A, E>(reason: DistKvCluster.ClusterRefused["reason"], effect: Effect.Effect<A, E>) =>
  Effect.map(Effect.flip(Effect.sandbox(effect)), (cause) => {
    let error = Cause.squash(cause) as Error
    while (error.cause !== undefined) error = error.cause as Error
    assert.propertyVal(error, "reason", reason)
  })

export const commitLaws = (store: Store): void => {
  const setUp = Effect.gen(function*() {
    const prefix = freshPrefix()
    const owner = yield* processOn(store.layer, prefix, 1)
    yield* owner.acquire(1)
    return {
      ...owner,
      prefix,
      other: yield* processOn(store.other, prefix, 2),
      add: (name: string) => DistKvCluster.addToTransaction({ then: [Op.set(`${prefix}own/${name}`, "")] }),
      written: keysUnder(owner.kv, `${prefix}own/`)
    }
  })

  it.live("refuses the reply of a runner that has lost its shard unnoticed", () =>
    Effect.gen(function*() {
      const { add, other, refresh, storage, written } = yield* setUp
      const call = yield* saved(other.storage)
      deepStrictEqual([yield* take(storage), yield* refresh(1)], [[idOf(call)], [1]])
      yield* refused("ShardLost", other.storage.saveReply(finalReply(call)))
      yield* other.expire("lock/")
      yield* other.acquire(1)
      const answer = storage.saveReply(finalReply(call))
      yield* refused("ShardLost", answer)
      yield* refused("ShardLost", storage.withTransaction(Effect.andThen(add("a"), answer)))
      deepStrictEqual([yield* refresh(1), yield* written, yield* take(other.storage)], [[], [], [idOf(call)]])
      yield* other.storage.saveReply(finalReply(call))
    }))

  it.live("saves one final reply, and only the operations that come with it", () =>
    Effect.gen(function*() {
      const { add, kv, prefix, storage } = yield* setUp
      const call = yield* saved(storage)
      const handle = (name: string) =>
        storage.withTransaction(Effect.andThen(add(name), storage.saveReply(finalReply(call))))
      yield* Effect.forEach(["a", "b", "c"], (name) => Effect.exit(handle(name)), { concurrency: 3 })
      yield* refused("Conflict", storage.saveReply(finalReply(call)))
      const { entries } = yield* kv.list({ prefix: `${prefix}own/` })
      const state = yield* kv.get(`${prefix}message/${idOf(call)}/state`)
      deepStrictEqual(entries.map(({ modRevision }) => modRevision), [state.modRevision])
    }))

  it.live("writes nothing if the effect or a guard fails", () =>
    Effect.gen(function*() {
      const { add, prefix, storage, written } = yield* setUp
      const call = yield* saved(storage)
      const writes = Effect.all([add("a"), saved(storage), storage.saveReply(finalReply(call))])
      deepStrictEqual(yield* Effect.flip(storage.withTransaction(Effect.andThen(writes, Effect.fail("no")))), "no")
      const guard = DistKvCluster.addToTransaction({ if: [Guard.present(`${prefix}absent`)] })
      yield* refused("GuardFailed", storage.withTransaction(Effect.andThen(writes, guard)))
      deepStrictEqual([yield* written, yield* take(storage)], [[], [idOf(call)]])
    }))

  it.live("commits nested transactions with the outermost, except those that fail", () =>
    Effect.gen(function*() {
      const { add, storage, written } = yield* setUp
      const [first, second] = [request({ key: "k" }), request()]
      yield* storage.withTransaction(Effect.gen(function*() {
        yield* storage.withTransaction(Effect.andThen(add("kept"), storage.saveRequest(first)))
        yield* Effect.flip(storage.withTransaction(Effect.andThen(add("dropped"), Effect.fail("no"))))
        deepStrictEqual((yield* storage.saveRequest(request({ key: "k" })))._tag, "Duplicate")
        yield* storage.saveRequest(second)
        yield* storage.saveReply(finalReply(second))
        yield* storage.clearReplies(idOf(second))
        deepStrictEqual([yield* written, yield* take(storage)], [[], []])
      }))
      deepStrictEqual([yield* written, yield* take(storage)], [["kept"], [idOf(first), idOf(second)]])
    }))

  it.live("commits although the request has changed meanwhile, and streams at once", () =>
    Effect.gen(function*() {
      const { other, storage } = yield* setUp
      const stream = yield* saved(storage, { stream: true })
      const [sent, final] = [chunk(stream, 0), finalReply(stream)]
      yield* storage.withTransaction(Effect.gen(function*() {
        yield* Effect.forEach([sent, final], storage.saveReply)
        deepStrictEqual(yield* replyIds(other.storage, stream), [sent.reply.id])
        yield* other.storage.saveEnvelope(interrupt(stream))
      }))
      deepStrictEqual(yield* replyIds(other.storage, stream), [sent.reply.id, final.reply.id])
    }))

  it.live("loses no write of a fiber that outlives its transaction", () =>
    Effect.gen(function*() {
      const { add, storage } = yield* setUp
      const ended = yield* Latch.make()
      const late = ended.whenOpen(Effect.andThen(saved(storage), add("late")))
      const fiber = yield* storage.withTransaction(Effect.forkChild(late))
      yield* refused("NoTransaction", Effect.andThen(ended.open, Fiber.join(fiber)))
      assert.lengthOf(yield* take(storage), 1)
    }))

  it.live("holds a stream back until its chunk is acknowledged or its caller leaves", () =>
    Effect.gen(function*() {
      const { other, storage } = yield* setUp
      const [read, left] = [yield* saved(storage, { stream: true }), yield* saved(storage, { stream: true })]
      const sent = chunk(read, 0)
      yield* Effect.forEach([sent, chunk(left, 0)], storage.saveReply)
      yield* refused("Conflict", storage.saveReply(chunk(read, 0)))
      deepStrictEqual(yield* take(storage), [])
      yield* Effect.forEach([ack(read, sent.reply.id), interrupt(left)], other.storage.saveEnvelope)
      deepStrictEqual(yield* take(storage), [idOf(read), "AckChunk", idOf(left), "Interrupt"])
    }))

  it.live("does not mistake another request with the same id for a duplicate", () =>
    Effect.gen(function*() {
      const { storage } = yield* setUp
      yield* refused("Conflict", saved(storage, { id: idOf(yield* saved(storage)), to: addressOf("2") }))
    }))

  it.live("refuses a request that is too large, and turns such a reply into a defect", () =>
    Effect.gen(function*() {
      const { storage } = yield* setUp
      for (const text of ["x".repeat(2 ** 20), "x".repeat(2 ** 22)]) {
        assert.propertyVal((yield* Effect.flip(saved(storage, { text }))).cause, "tooLarge", true)
        const call = yield* saved(storage)
        yield* storage.saveReply(finalReply(call, text))
        assert.match(JSON.stringify(yield* storage.repliesForUnfiltered([idOf(call)])), /Die.*too large to store/)
      }
    }))
}

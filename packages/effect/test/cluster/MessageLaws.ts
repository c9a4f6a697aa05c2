/** The laws of every `MessageStorage`, including Effect's memory Layer. */
import { assert, it } from "@effect/vitest"
import { deepStrictEqual } from "@effect/vitest/utils"
import { Array as Arr, Effect, Option, type Scope } from "effect"
import { Snowflake } from "effect/cluster"
import { TestClock } from "effect/testing"
import {
  ack,
  addressOf,
  chunk,
  finalReply,
  idOf,
  interrupt,
  replyIds,
  request,
  saved,
  shard,
  type Storage,
  take
} from "./Fixtures.ts"

/** `make` gives an empty storage whose process owns shard 1. */
export const messageLaws = <E>(make: Effect.Effect<Storage, E, Scope.Scope>): void => {
  it.effect("returns requests in the order of saving, and leaves those beyond the limit", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const requests = [request(), request(), request()].toReversed()
      yield* Effect.forEach(requests, storage.saveRequest)
      yield* saved(storage, { to: addressOf("1", 10) })
      deepStrictEqual(yield* take(storage, { limit: 2 }), requests.slice(0, 2).map(idOf))
      deepStrictEqual(yield* take(storage), requests.slice(2).map(idOf))
      deepStrictEqual(yield* take(storage), [])
    }))

  it.effect("returns only requests to the given addresses", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const [first, second] = [yield* saved(storage), yield* saved(storage, { to: addressOf("2") })]
      deepStrictEqual(yield* take(storage, { addresses: [] }), [])
      deepStrictEqual(yield* take(storage, { addresses: [addressOf("2")], limit: 1 }), [idOf(second)])
      deepStrictEqual(yield* take(storage), [idOf(first)])
    }))

  it.effect("returns a request when it is due, and until it is answered", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const later = yield* saved(storage, { due: 1000 })
      const byId = Effect.map(storage.unprocessedMessagesById([idOf(later)]), Arr.map(idOf))
      yield* TestClock.adjust(999)
      deepStrictEqual([yield* take(storage), yield* byId], [[], []])
      yield* TestClock.adjust(1)
      deepStrictEqual([yield* take(storage), yield* byId], [[idOf(later)], [idOf(later)]])
      yield* storage.saveReply(finalReply(later))
      yield* storage.resetShards([shard(1)])
      deepStrictEqual([yield* take(storage), yield* byId], [[], []])
    }))

  it.effect("keeps a claim for ten minutes, or until it is reset", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const [first, second] = [idOf(yield* saved(storage)), idOf(yield* saved(storage, { to: addressOf("2") }))]
      yield* take(storage)
      const after = <X>(reset: Effect.Effect<void, X>) => Effect.andThen(reset, take(storage))
      deepStrictEqual(yield* after(storage.resetRequests([first])), [first])
      deepStrictEqual(yield* after(storage.clearReplies(first)), [first])
      deepStrictEqual(yield* after(storage.resetAddress(addressOf("2"))), [second])
      deepStrictEqual(yield* after(storage.resetShards([shard(2)])), [])
      deepStrictEqual(yield* after(storage.resetShards([shard(1)])), [first, second])
      deepStrictEqual(yield* after(TestClock.adjust(599_999)), [])
      deepStrictEqual(yield* after(TestClock.adjust(1)), [first, second])
    }))

  it.effect("answers a known primary key with the first request and its last reply", () =>
    Effect.gen(function*() {
      const storage = yield* make
      for (const key of ["", "a/b", "a%2Fb", "\ud800", "\ud801", "é".repeat(2000)]) {
        const to = addressOf(key)
        const first = yield* saved(storage, { key, to })
        const final = finalReply(first)
        yield* storage.saveReply(final)
        const again = yield* storage.saveRequest(request({ key, to }))
        assert(again._tag === "Duplicate")
        deepStrictEqual([again.originalId, Option.getOrThrow(again.lastReceivedReply).id], [
          idOf(first),
          final.reply.id
        ])
        deepStrictEqual(
          yield* storage.requestIdForPrimaryKey({ address: to, tag: "call", id: key }),
          Option.some(idOf(first))
        )
      }
    }))

  it.effect("saves one of many equal requests", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const equal = [...Arr.makeBy(5, () => request({ key: "k" })), ...Arr.replicate(request(), 3)]
      const results = yield* Effect.forEach(equal, storage.saveRequest, { concurrency: "unbounded" })
      assert.lengthOf(results.filter(({ _tag }) => _tag === "Success"), 2)
      assert.lengthOf(yield* take(storage), 2)
    }))

  it.effect("returns a chunk until it is acknowledged, and saves each reply once", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const stream = yield* saved(storage, { stream: true })
      const replies = [chunk(stream, 0), chunk(stream, 1), finalReply(stream)]
      const ids = replies.map(({ reply }) => reply.id)
      yield* Effect.forEach([...replies, ...replies], storage.saveReply)
      yield* storage.saveEnvelope(ack(stream, ids[0]!))
      deepStrictEqual((yield* storage.repliesFor([stream])).map(({ id }) => id), ids.slice(1))
      deepStrictEqual(yield* replyIds(storage, stream), ids)
    }))

  it.effect("passes acks and interrupts on once, and resumes after the last chunk", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const stream = yield* saved(storage, { stream: true })
      yield* take(storage)
      const sent = chunk(stream, 0)
      yield* storage.saveReply(sent)
      yield* Effect.forEach([ack(stream, sent.reply.id), interrupt(stream)], storage.saveEnvelope)
      deepStrictEqual(yield* Effect.replicateEffect(take(storage, { limit: 1 }), 3), [["AckChunk"], ["Interrupt"], []])
      yield* storage.resetShards([shard(1)])
      const [resumed] = yield* storage.unprocessedMessages([shard(1)])
      assert(resumed?._tag === "IncomingRequest")
      deepStrictEqual(Option.getOrThrow(resumed.lastSentReply).id, String(sent.reply.id))
    }))

  it.effect("clears replies only if the expected one is the last", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const run = yield* saved(storage)
      const [suspended, completed] = [finalReply(run), finalReply(run)]
      const resume = storage.clearReplies(idOf(run), { expectedReplyId: suspended.reply.id })
      yield* take(storage)
      yield* storage.saveReply(suspended)
      yield* storage.saveEnvelope(interrupt(run))
      yield* resume
      deepStrictEqual([yield* replyIds(storage, run), yield* take(storage)], [[], [idOf(run), "Interrupt"]])
      yield* storage.saveReply(completed)
      yield* resume
      deepStrictEqual([yield* replyIds(storage, run), yield* take(storage)], [[completed.reply.id], []])
    }))

  it.effect("finds and clears the requests of an entity, on any shard", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const calls = yield* Effect.all(Arr.makeBy(25, (i) => saved(storage, { key: String(i) })), { concurrency: 25 })
      yield* storage.saveReply(finalReply(calls[0]))
      const stream = yield* saved(storage, { stream: true })
      const other = yield* saved(storage, { to: addressOf("1", 1, "cart") })
      const find = storage.requestsForAddress({ address: addressOf("1", 2), tag: "call" })
      assert.sameMembers((yield* find).map(({ requestId }) => Snowflake.Snowflake(requestId)), calls.map(idOf))
      yield* storage.clearAddress(addressOf("1", 2))
      yield* storage.saveReply(finalReply(stream))
      yield* storage.saveEnvelope(interrupt(stream))
      deepStrictEqual([yield* find, yield* replyIds(storage, stream), yield* take(storage)], [[], [], [idOf(other)]])
      deepStrictEqual((yield* storage.saveRequest(request({ key: "0" })))._tag, "Success")
    }))

  it.effect("deletes the requests of a type that were completed before a time", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const requests = [
        request(),
        request({ to: addressOf("1", 1, "Other") }),
        request(),
        request(),
        request()
      ] as const
      const finals = Arr.map(requests, (one) => finalReply(one))
      yield* Effect.forEach(requests, storage.saveRequest)
      yield* Effect.forEach(finals, storage.saveReply)
      yield* storage.clearReplies(idOf(requests[0]))
      const last = Snowflake.timestamp(Arr.lastNonEmpty(finals).reply.id)
      const remove = (completedBefore: number, limit = 9) =>
        storage.deleteProcessed({ entityType: "Cart", completedBefore, limit })
      deepStrictEqual(yield* Effect.all([remove(NaN), remove(-1), remove(last, 1), remove(last), remove(Infinity)]), [
        0,
        0,
        1,
        1,
        1
      ])
      deepStrictEqual(yield* take(storage), [idOf(requests[0])])
    }))
}

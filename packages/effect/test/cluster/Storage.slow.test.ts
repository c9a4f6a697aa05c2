import { NoLeader, Op, OutcomeUnknown } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { deepStrictEqual } from "@effect/vitest/utils"
import { Array as Arr, Effect, Layer, Logger } from "effect"
import { MessageStorage, RunnerAddress, RunnerStorage, ShardingConfig } from "effect/cluster"
import { DistKvCluster, DistKvMessageStorage, DistKvRunnerStorage } from "../../src/index.ts"
import { freshPrefix, type Store, stores } from "../Stores.ts"
import { commitLaws } from "./CommitLaws.ts"
import { addressOf, chunk, finalReply, idOf, keysUnder, processOn, saved, shard, take } from "./Fixtures.ts"
import { messageLaws } from "./MessageLaws.ts"
import { runnerLaws } from "./RunnerLaws.ts"

const all = stores()
const [memory] = all

const ownerOn = Effect.fnUntraced(function*(store: Store, wrap?: Parameters<typeof processOn>[3]) {
  const prefix = freshPrefix()
  const owner = yield* processOn(store.layer, prefix, 1, wrap)
  yield* owner.acquire(1)
  return { ...owner, prefix }
})

for (const store of all) {
  describe(`RunnerStorage on ${store.name}`, () => {
    runnerLaws(store)
  })
  describe(`MessageStorage on ${store.name}`, () => {
    messageLaws(Effect.map(ownerOn(store), ({ storage }) => storage))
    commitLaws(store)
  })
}

describe("MessageStorage on Effect's memory Layer", () => {
  const layer = Layer.provide(MessageStorage.layerMemory, ShardingConfig.layerDefaults)
  messageLaws(Effect.provide(MessageStorage.MessageStorage, layer))
})

describe("the cluster's storage", () => {
  it.live("takes two commits for a message, and none for its duplicate", () =>
    Effect.gen(function*() {
      let writes = 0
      const { storage } = yield* ownerOn(memory, (kv) => ({
        txn: (txn, options) => {
          if (txn.then?.some((op) => "set" in op)) writes++
          return kv.txn(txn, options)
        }
      }))
      writes = 0
      const call = yield* saved(storage, { key: "k" })
      yield* Effect.all([take(storage), storage.saveReply(finalReply(call)), saved(storage, { key: "k" })])
      deepStrictEqual(writes, 2)
    }))

  it.live("reads only the records that it returns, and writes only after a change of other keys", () =>
    Effect.gen(function*() {
      const counts = { keys: 0, writes: 0 }
      const { kv, prefix, storage } = yield* ownerOn(memory, (kv) => ({
        getMany: (keys, options) =>
          Effect.tap(kv.getMany(keys, options), Effect.sync(() => counts.keys += keys.length)),
        set: (key, value, options) => Effect.tap(kv.set(key, value, options), Effect.sync(() => counts.writes++))
      }))
      const measure = (options: Parameters<typeof take>[1]) =>
        Effect.suspend(() => {
          counts.keys = counts.writes = 0
          return Effect.map(take(storage, options), ({ length }) => ({ length, ...counts }))
        })
      const save = (i: number) => saved(storage, { to: addressOf(String(i)), due: i % 2 === 0 ? 0 : 1e15 })
      yield* Effect.forEach(Arr.range(1, 200), save, { concurrency: 50 })
      deepStrictEqual(yield* measure({ limit: 10 }), { length: 10, keys: 21, writes: 0 })
      deepStrictEqual(yield* measure({ addresses: [addressOf("200")] }), { length: 1, keys: 3, writes: 0 })
      yield* Effect.all([take(storage), kv.set(`${prefix}other`, "")])
      deepStrictEqual(
        [yield* measure({}), yield* measure({})],
        [1, 0].map((writes) => ({ length: 0, keys: 1, writes }))
      )
    }))

  it.live("reads more shards, requests and bytes than one call returns", () =>
    Effect.gen(function*() {
      const { storage } = yield* ownerOn(memory)
      const requests = yield* Effect.forEach(Arr.range(1, 300), (i) =>
        saved(storage, { to: addressOf("1", i % 2 === 0 ? i : 200), text: "x".repeat(i <= 18 ? 1_000_000 : 1) }))
      const ids = requests.map(idOf)
      deepStrictEqual((yield* storage.unprocessedMessages(Arr.range(1, 300).map(shard))).map(idOf), ids)
      deepStrictEqual((yield* storage.unprocessedMessagesById(ids)).map(idOf), ids)
    }))

  it.live("leaves no key of deleted requests, even of a long stream", () =>
    Effect.gen(function*() {
      const { kv, prefix, storage } = yield* ownerOn(memory)
      const before = yield* keysUnder(kv, prefix)
      const [stream, call] = [yield* saved(storage, { stream: true }), yield* saved(storage, { key: "k", due: 5 })]
      yield* Effect.forEach([...Arr.makeBy(210, (i) => chunk(stream, i)), finalReply(call)], storage.saveReply)
      yield* storage.clearReplies(idOf(call))
      deepStrictEqual(yield* keysUnder(kv, `${prefix}message/${idOf(call)}/`), ["request", "state"])
      yield* storage.saveReply(finalReply(call))
      yield* storage.clearAddress(addressOf("1"))
      deepStrictEqual(yield* keysUnder(kv, prefix), before)
    }))

  it.live("claims nothing in a read that fails halfway", () =>
    Effect.gen(function*() {
      let reads = 0
      const { storage } = yield* ownerOn(memory, (kv) => ({
        getMany: (keys, options) =>
          ++reads === 3 ? Effect.fail(new NoLeader({ message: "no leader" })) : kv.getMany(keys, options)
      }))
      yield* Effect.all(Arr.makeBy(130, () => saved(storage)))
      assert.instanceOf((yield* Effect.flip(take(storage))).cause, NoLeader)
      assert.lengthOf(yield* take(storage), 130)
    }))

  it.live.each(["lost", "applied", "cleared"])(
    "saves a reply once if its first commit was %s unnoticed",
    (fate) =>
      Effect.gen(function*() {
        let meanwhile: Effect.Effect<void> | undefined
        const { kv, prefix, refresh, storage } = yield* ownerOn(memory, (kv) => ({
          txn: (txn) =>
            Effect.gen(function*() {
              const action = meanwhile
              if (action === undefined) return yield* kv.txn(txn)
              meanwhile = undefined
              if (fate !== "lost") yield* Effect.andThen(kv.txn(txn), action)
              return yield* new OutcomeUnknown({ message: "no reply" })
            })
        }))
        const call = yield* saved(storage)
        yield* refresh(1)
        meanwhile = fate === "cleared" ? Effect.orDie(storage.clearReplies(idOf(call))) : Effect.void
        const add = DistKvCluster.addToTransaction({ then: [Op.set(`${prefix}own`, "")] })
        yield* storage.withTransaction(Effect.andThen(add, storage.saveReply(finalReply(call))))
        deepStrictEqual([(yield* kv.get(`${prefix}own`)).version, yield* take(storage)], [
          1,
          fate === "cleared" ? [idOf(call)] : []
        ])
      })
  )

  it.live("decides nothing on an old copy", () =>
    Effect.gen(function*() {
      let atRevision: number | undefined
      const { kv, storage } = yield* ownerOn(memory, (kv) => ({
        getMany: (keys, options) =>
          kv.getMany(
            keys,
            options?.consistency === "stale" ? { atRevision: options.atRevision ?? atRevision } : options
          )
      }))
      const call = yield* saved(storage)
      const final = finalReply(call)
      atRevision = (yield* kv.list({ limit: 1 })).revision
      yield* storage.saveReply(final)
      const answered = (yield* kv.list({ limit: 1 })).revision
      yield* storage.clearReplies(idOf(call), { expectedReplyId: final.reply.id })
      deepStrictEqual(yield* storage.repliesForUnfiltered([idOf(call)]), [])
      atRevision = answered
      yield* storage.saveReply(finalReply(call))
    }))

  it.live("names an unreadable record in the log, and goes on with the others", () =>
    Effect.gen(function*() {
      const { kv, prefix, storage } = yield* ownerOn(memory)
      const [damaged, intact] = [yield* saved(storage), yield* saved(storage)]
      const key = `${prefix}message/${idOf(damaged)}/state`
      yield* kv.set(key, new Uint8Array([255]))
      const lines: Array<unknown> = []
      const logger = Logger.layer([Logger.make(({ message }) => lines.push(message))])
      deepStrictEqual(yield* Effect.provide(take(storage), logger), [idOf(intact)])
      assert.include(JSON.stringify(lines), key)
    }))

  it.live("has a Layer for each service alone", () =>
    Effect.gen(function*() {
      const storage = yield* MessageStorage.MessageStorage
      const runners = yield* RunnerStorage.RunnerStorage
      yield* storage.saveReply(finalReply(yield* saved(storage)))
      deepStrictEqual(yield* take(storage), [])
      deepStrictEqual(yield* runners.acquire(RunnerAddress.make("127.0.0.1", 1), [shard(1)]), [shard(1)])
    }).pipe(Effect.provide(
      Layer.provide(Layer.merge(DistKvMessageStorage.layer(), DistKvRunnerStorage.layer()), memory.layer)
    )))

  it.live("refuses wrong options when it is built", () =>
    Effect.gen(function*() {
      const build = (options: DistKvCluster.ClusterOptions) =>
        Effect.flip(Layer.build(Layer.provide(DistKvCluster.layer(options), memory.layer)))
      assert.include((yield* build({ prefix: "x".repeat(2000) })).message, "prefix")
      assert.include((yield* build({ shardingConfig: { shardLockExpiration: 0 } })).message, "shardLockExpiration")
    }))
})

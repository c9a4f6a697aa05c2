import { DistKv, type Entry, Op } from "@distkv/core"
import { listSeeds } from "@distkv/harness"
import { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Context, Effect, Fiber, Layer, Random, Scope, Stream } from "effect"
import { MessageStorage, ShardId, type Snowflake } from "effect/cluster"
import { makeFeed } from "../../src/cluster/backlog/Feed.ts"
import { TodoIndex } from "../../src/cluster/backlog/TodoIndex.ts"
import { makeInbox } from "../../src/cluster/Inbox.ts"
import { layoutOf } from "../../src/cluster/Layout.ts"
import { makeRecords } from "../../src/cluster/Records.ts"
import { DistKvMessageStorage } from "../../src/index.ts"
import type { Kv } from "../Processes.ts"
import { ack, addressOf, chunk, finalReply, idOf, interrupt, type Request, request, shard } from "./Fixtures.ts"
import { makeScanningInbox } from "./ScanningInbox.ts"

const keys = layoutOf("cluster/")
const shards = [1, 2, 3]
const addresses = shards.flatMap((id) => ["a", "b", "c"].map((entity) => addressOf(entity, id)))

/** Version 0.2.0 leaves the entries below `todo/` empty. */
const asSecondRelease = (kv: Kv): Kv => ({
  ...kv,
  txn: (txn, options) => {
    const then = txn.then?.map((op) => "set" in op && op.set.key.startsWith(keys.todos) ? Op.set(op.set.key, "") : op)
    return kv.txn({ ...txn, then: then as typeof txn.then }, options)
  }
})

const compactAll = DistKv.use((kv) => Effect.flatMap(kv.set("other", ""), ({ revision }) => kv.compact(revision)))

/** The inbox runs on n1, with a watch that may lag. Two other processes write, on n2 and n3. */
const start = (seed: number) => {
  const cluster = SimCluster.make({ seed, settings: { electionTimeout: 500, heartbeat: 100 } })
  cluster.start()
  const scope = Scope.makeUnsafe()
  const nodeAt = (id: string) => cluster.call(id, Effect.service(DistKv))
  const storageOn = (id: string, kv: Kv) => {
    const layer = Layer.provide(DistKvMessageStorage.layer(), Layer.succeed(DistKv, kv))
    return {
      id,
      storage: Context.get(cluster.call(id, Layer.buildWithScope(layer, scope)), MessageStorage.MessageStorage)
    }
  }
  const kv = nodeAt("n1")
  const world = { now: 1000, lagMs: 0, compacted: 0, beforeRead: Effect.void }
  const slow: Kv = {
    ...kv,
    watch: (range, options) =>
      kv.watch(range, options).pipe(
        Stream.tap(() => world.lagMs > 0 ? Effect.sleep(world.lagMs) : Effect.void),
        Stream.tapError(({ _tag }) => Effect.sync(() => world.compacted += Number(_tag === "Compacted")))
      ),
    getMany: (wanted, options) =>
      Effect.andThen(
        Effect.suspend(() => wanted[0] === keys.mark ? Effect.void : world.beforeRead),
        kv.getMany(wanted, options)
      )
  }
  const feed = cluster.call("n1", Scope.provide(makeFeed(makeRecords(slow, keys)), scope))
  const inbox = makeInbox(feed)
  const take = (ids: ReadonlyArray<number>, options?: Parameters<typeof inbox.take>[2]) =>
    Effect.map(
      inbox.take(ids.map((id) => ShardId.toString(shard(id))), world.now, options),
      Arr.map(({ envelope }) => envelope._tag === "Request" ? envelope.requestId : envelope.id)
    )
  const writers = [storageOn("n2", nodeAt("n2")), storageOn("n3", asSecondRelease(nodeAt("n3")))] as const
  return { cluster, feed, inbox, kv, take, world, writers }
}

/** Plays random steps, and compares each read with the scan's. */
const play = (seed: number, steps: number) => {
  const { cluster, inbox, kv, take, world, writers } = start(seed)
  const random = Effect.runSync(Random.withSeed(Effect.service(Random.Random), seed))
  const pick = <A>(choices: ReadonlyArray<A>): A => choices[Math.floor(random.nextDoubleUnsafe() * choices.length)]!
  const some = <A>(choices: ReadonlyArray<A>) => choices.filter(() => pick([true, true, false]))
  const scan = makeScanningInbox(keys)
  const requests: Array<Request> = [request()]
  const chunks = new Map<Request, ReadonlyArray<Snowflake.Snowflake>>()
  const counts = { messages: 0, failedReads: 0 }
  const write = (
    change: (storage: MessageStorage.MessageStorage["Service"], to: Request) => Effect.Effect<unknown, unknown>
  ) => {
    const { id, storage } = pick(writers)
    // A second final reply is refused.
    cluster.exit(id, change(storage, pick(requests.slice(-20))))
  }
  const create = () => {
    const due = pick([undefined, undefined, world.now - 1, world.now + pick([100, 300, 2000])])
    requests.push(request({ to: pick(addresses), stream: true, ...due !== undefined && { due } }))
    return requests.at(-1)!
  }
  const save = () => write((storage) => storage.saveRequest(create()))
  const answer = () => write((storage, to) => storage.saveReply(finalReply(to)))
  const compact = () => cluster.exit("n2", compactAll)
  const read = () => {
    const [owned, limit] = [some(shards), pick([1, 2, 3, 5, Infinity])]
    const only = pick([undefined, some(addresses), [pick(addresses)]])
    const messages = cluster.call("n1", take(owned, { limit, addresses: only }))
    const expected = scan.take(
      kv,
      world.now,
      limit,
      (state) =>
        owned.some((id) => ShardId.toString(shard(id)) === state.shard) &&
        (only?.some(({ entityId, shardId }) =>
          entityId === state.entityId && ShardId.toString(shardId) === state.shard
        ) ?? true)
    )
    assert.deepStrictEqual(messages, cluster.call("n1", expected))
    counts.messages += messages.length
  }
  const actions = [
    ...Arr.replicate(read, 7),
    ...Arr.replicate(save, 3),
    ...Arr.replicate(answer, 3),
    () =>
      write((storage) =>
        storage.withTransaction(Effect.forEach([create(), create()].toReversed(), storage.saveRequest))
      ),
    () => write((storage, to) => storage.clearReplies(idOf(to))),
    () => write((storage, to) => storage.saveEnvelope(interrupt(to))),
    () =>
      write((storage, to) => {
        const sent = chunk(to, chunks.get(to)?.length ?? 0)
        chunks.set(to, [...chunks.get(to) ?? [], sent.reply.id])
        return Effect.andThen(
          storage.saveReply(sent),
          pick([Effect.void, storage.saveEnvelope(ack(to, sent.reply.id))])
        )
      }),
    () => write((storage) => pick([Effect.void, storage.clearAddress(pick(addresses))])),
    () => cluster.call("n2", DistKv.use((kv) => kv.set(pick(["other", `${keys.todos}foreign`]), ""))),
    () => world.now += pick([100, 100, 100, 200, 200, 200, -100, -100, 700_000]),
    () => world.lagMs = pick([0, 0, 30, 300]),
    () => {
      const [id, address, lost] = [String(idOf(pick(requests))), pick(addresses), ShardId.toString(shard(pick(shards)))]
      cluster.call(
        "n1",
        Effect.all([inbox.releaseRequests([id]), inbox.releaseAddresses([address]), inbox.releaseShards([lost])])
      )
      scan.release((state, claimed) =>
        claimed === id || state.shard === lost ||
        (state.entityId === address.entityId && state.shard === ShardId.toString(address.shardId))
      )
    },
    () => [save, answer, answer, compact].forEach((action) => action())
  ]
  const outage = () => {
    cluster.isolate("n1")
    counts.failedReads += Number(cluster.exit("n1", take(shards))._tag === "Failure")
    for (const action of [save, answer, save, compact]) action()
    cluster.converge()
  }
  for (let step = 1; step <= steps; step++) (step % 150 === 0 ? outage : pick(actions))()
  return { ...counts, compacted: world.compacted }
}

describe("the backlog", () => {
  const put = (backlog: TodoIndex, n: number) =>
    backlog.put({ key: toKey(n), value: new Uint8Array(), createRevision: n, modRevision: n } as Entry)
  const toKey = (n: number) => `${keys.todo("s")}${"0".repeat(16)}/${n}`

  it("stays in order when entries come and go anywhere, and keeps only those of the last load", () => {
    const backlog = new TodoIndex(keys.todos)
    const numbers = Arr.makeBy(500, (i) => 1 + (i * 37) % 500)
    for (const n of numbers) put(backlog, n)
    for (const n of numbers) if (n % 3 === 0) backlog.delete(toKey(n))
    backlog.beginLoad()
    const kept = Arr.range(1, 500).filter((n) => n % 3 !== 0 && n % 7 !== 0)
    for (const n of kept) put(backlog, n)
    backlog.endLoad()
    assert.deepStrictEqual(backlog.take([["s", null]], Infinity).map(({ key }) => key), kept.map(toKey))
  })
})

describe("the inbox on simulated nodes", () => {
  const seeds = listSeeds(1)

  it.each(seeds)("returns what a scan returns, through lags, compactions and outages (seed %i)", (seed) => {
    const { compacted, failedReads, messages } = play(seed, 400)
    assert.deepStrictEqual([compacted > 0, failedReads, messages > 50], [true, 2, true])
  })

  it("drops the requests that were answered while its watch was behind the history", () => {
    const { cluster, feed, take, world, writers: [{ storage }] } = start(1)
    const call = request({ due: 1e9 })
    cluster.call("n2", storage.saveRequest(call))
    cluster.call("n1", take([1]))
    world.lagMs = 3000
    cluster.call("n2", DistKv.use((kv) => kv.set(keys.mark, "")))
    cluster.run(200)
    cluster.call("n2", Effect.andThen(storage.saveReply(finalReply(call)), compactAll))
    cluster.call("n1", take([1]))
    assert.deepStrictEqual([world.compacted, feed.backlog.nextDue], [1, Infinity])
  })

  it("reads the records as they were when it chose them, and so returns each run of a request once", () => {
    const { cluster, take, world, writers: [{ storage }] } = start(1)
    const call = request({ stream: true })
    const [id, stop] = [String(idOf(call)), interrupt(call)]
    cluster.call("n2", storage.saveRequest(call))
    world.beforeRead = Effect.sleep(1000)
    const reading = cluster.fork("n1", take([1]))
    cluster.run(500)
    world.lagMs = 3000
    cluster.call("n2", Effect.all([storage.saveReply(finalReply(call)), storage.clearReplies(idOf(call))]))
    cluster.call("n2", storage.saveEnvelope(stop))
    const reads = cluster.call("n1", Effect.all([Fiber.join(reading), take([1]), take([1])]))
    assert.deepStrictEqual(reads, [[id], [id, String(stop.envelope.id)], []])
  })

  it("returns a request again if its claim is released while a signal for it is read", () => {
    const { cluster, inbox, take, world, writers: [{ storage }] } = start(1)
    const call = request()
    const id = String(idOf(call))
    cluster.call("n2", storage.saveRequest(call))
    cluster.call("n1", take([1]))
    cluster.call("n2", Effect.all([storage.saveEnvelope(interrupt(call)), storage.saveRequest(request())]))
    let reads = 0
    // The first read is that of the states.
    world.beforeRead = Effect.suspend(() => ++reads === 2 ? inbox.releaseRequests([id]) : Effect.void)
    assert.notInclude(cluster.call("n1", take([1])), id)
    assert.include(cluster.call("n1", take([1])), id)
  })
})

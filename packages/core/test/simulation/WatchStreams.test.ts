/** Watches beside a compaction, and the progress of a stream on demand. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import type { ServedWatch, WatchFeed } from "../../src/DirectCalls.ts"
import { DistKv } from "../../src/DistKv.ts"
import { InvalidRequest } from "../../src/DistKvError.ts"
import { serverCalls } from "../../src/service/backend/Fallback.ts"
import { StreamProgress } from "../../src/service/StreamProgress.ts"

const settings = { electionTimeout: 1000, heartbeat: 100, checkpointInterval: 1000 }

const begin = (cluster: SimCluster, id: string, key: string, served: ServedWatch = {}): WatchFeed =>
  cluster.call(
    id,
    DistKv.use((kv) => {
      const feed = serverCalls(kv).feed({ key }, { previous: true }, served)
      assert(!(feed instanceof InvalidRequest))
      return Effect.as(Stream.runDrain(feed.begin()), feed)
    })
  )

/** Takes from a feed for ever. The list gets each change with its previous value, or the failure. */
const listen = (feed: WatchFeed, onTaken = (): void => {}): Array<string> => {
  const seen: Array<string> = []
  const take = (): void => {
    const taken = feed.take()
    if ("_tag" in taken) return void seen.push(taken._tag)
    for (const message of taken) {
      if (message._tag !== "Changes") continue
      seen.push(`${message.revision} after ${Buffer.from(message.events[0]!.previous!.value!).toString()}`)
    }
    onTaken()
    feed.ask(take)
  }
  feed.ask(take)
  return seen
}

/** A cluster whose key `k` is in a checkpoint. */
const start = () => {
  const cluster = SimCluster.make({ nodes: 3, settings })
  const leader = leaderOf(cluster)
  const { revision } = cluster.call(leader, set("k", "old"))
  cluster.run(3000)
  const writeAndCompact = () =>
    cluster.call(
      leader,
      DistKv.use((kv) => Effect.all([kv.set("k", "new"), kv.compact(revision + 1)], { concurrency: "unbounded" }))
    )
  return { cluster, leader, follower: followersOf(cluster)[0], revision, writeAndCompact }
}

describe("a write and its compaction in one turn", () => {
  it("reach all watches that wait, though that takes many turns", () => {
    const { cluster, follower, leader, revision, writeAndCompact } = start()
    const seen = Array.from({ length: 600 }, (_, i) => listen(begin(cluster, i % 2 === 0 ? leader : follower, "k")))
    writeAndCompact()
    cluster.run(500)
    for (const one of seen) assert.deepStrictEqual(one, [`${revision + 1} after old`])
  })

  it("reach a relayed watch whose consumer is busy while a checkpoint is due, but not for ever", () => {
    const { cluster, follower, revision, writeAndCompact } = start()
    const [plain, busy, stuck] = [false, true, true].map((isRelayed) => begin(cluster, follower, "k", { isRelayed }))
    writeAndCompact()
    cluster.run(1.5 * settings.checkpointInterval)
    const seen = [listen(plain!), listen(busy!)]
    cluster.run(settings.checkpointInterval)
    seen.push(listen(stuck!))
    cluster.run(10)
    assert.deepStrictEqual(seen, [["Compacted"], [`${revision + 1} after old`], ["Compacted"]])
  })
})

describe("progress on demand at a follower", () => {
  const follow = (cluster: SimCluster, id: string, ...keys: ReadonlyArray<string>) => {
    const answers: Array<number> = []
    const context = cluster.call(id, Effect.context())
    const progress = new StreamProgress(Effect.runForkWith(context), (revision) => void answers.push(revision))
    const members = keys.map((key) => ({ feed: begin(cluster, id, key), since: 0, isHolding: false }))
    for (const member of members) progress.add(member)
    const request = () => cluster.call(id, Effect.sync(() => progress.request()))
    const read = (i: number) => listen(members[i]!.feed, () => progress.noteAdvance(members[i]!))
    return { answers, request, read }
  }

  it("includes each acknowledged write of other keys, without waiting for a heartbeat", () => {
    const { cluster, follower, leader } = start()
    const { answers, read, request } = follow(cluster, follower, "a", "b")
    for (const i of [0, 1]) read(i)
    for (let i = 0; i < 10; i++) {
      const { revision } = cluster.call(leader, set("other", ""))
      request()
      cluster.run(settings.heartbeat / 4)
      assert.deepStrictEqual(answers.splice(0), [revision])
    }
  })

  it("waits for a watch whose change is not taken yet", () => {
    const { cluster, follower, leader } = start()
    const { answers, read, request } = follow(cluster, follower, "a", "k")
    read(0)
    const { revision } = cluster.call(leader, set("k", "new"))
    request()
    cluster.run(500)
    assert.isEmpty(answers)
    const seen = read(1)
    cluster.run(10)
    assert.deepStrictEqual([seen, answers], [[`${revision} after old`], [revision]])
  })

  it("is the node's own revision if it is cut off", () => {
    const { cluster, follower, leader, revision } = start()
    const { answers, read, request } = follow(cluster, follower, "k")
    read(0)
    cluster.isolate(follower)
    cluster.call(leader, set("k", "new"))
    request()
    cluster.run(2 * settings.electionTimeout)
    assert.deepStrictEqual(answers, [revision])
  })
})

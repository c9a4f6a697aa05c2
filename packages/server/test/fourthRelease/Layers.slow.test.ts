/** A program of the fourth release that uses what it added to the Effect API and to the routes. */
import * as Core from "@distkv/core"
import { DistKvCluster } from "@distkv/effect"
import { drawPort } from "@distkv/harness"
import { HttpServer, ServerLayer } from "@distkv/server"
import * as Client from "@distkv/server/client"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { afterAll, assert, it } from "@effect/vitest"
import { DateTime, Deferred, Effect, Layer, Logger, Schedule, Schema } from "effect"
import { ClusterCron } from "effect/cluster"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { assertMatches } from "../secondRelease/assertMatches.ts"

const host = "127.0.0.1"
const folder = mkdtempSync(join(tmpdir(), "distkv-fourth-"))
afterAll(() => rmSync(folder, { recursive: true }))

const inMemory = Effect.provide(Layer.provideMerge(Core.DistKvLayer.memory, Logger.layer([])))
const none: Core.JobCounts = { waiting: 0, delayed: 0, running: 0, failed: 0 }

const useQueue = Effect.fnUntraced(function*({ Counter, JobQueue, Op, Permanent }: typeof Core | typeof Client) {
  const rules = { attempts: 2, backoff: 10, maxBackoff: "1 second", remember: "1h", keepFailed: "7 days" } as const
  const queue = yield* JobQueue.make("sums", Schema.Int, rules)
  assertMatches(yield* queue.add(1, { id: "one", remember: "1d" }), { id: "one", duplicate: false })
  yield* queue.addMany([{ data: -1, id: "bad" }, { data: -2, id: "worse" }, { data: 4, id: "late", delay: "1h" }])
  yield* (yield* Core.DistKv).txn({ then: yield* queue.ops(2, { delay: 0 }) })
  assert.isTrue(yield* queue.cancel("late"))
  const handle = ({ attempt, commit, data, id }: Core.Job<number>): Effect.Effect<void, Core.Permanent | string> => {
    if (data < 0) return Effect.fail(new Permanent(id))
    return attempt === 1 ? Effect.fail("once more") : Effect.sync(() => commit(Op.increment(queue.name, { by: data })))
  }
  const worker: Core.JobWorker = yield* queue.work(handle, { concurrency: 2, timeout: "1m", leaseTtl: "1 minute" })
  const until = ({ delayed, running, waiting }: Core.JobCounts) => delayed + running + waiting === 0
  assertMatches(yield* Effect.repeat(queue.counts, { until, schedule: Schedule.spaced(20) }), { failed: 2 })
  yield* worker.close({ timeout: "1s" })
  assertMatches(yield* Counter.increment("sums", { by: 0, timeout: "60s" }), { value: 3, endsInMs: null })
  assert.isAbove((yield* Counter.increment("hits", { window: "1 hour" })).endsInMs!, 0)
  assertMatches(yield* queue.add(1, { id: "one" }), { duplicate: true })
  const { next } = yield* queue.failed({ limit: 1 })
  assertMatches(yield* queue.failed({ after: next! }), { jobs: [{ attempts: 1 }], next: null })
  assert.deepStrictEqual([yield* queue.retry("bad"), yield* queue.drop("worse")], [true, true])
  assert.deepStrictEqual(yield* queue.counts, { ...none, waiting: 1 })
  yield* queue.clear
  assert.deepStrictEqual(yield* queue.counts, none)
}, Effect.scoped)

const useRoutes = async (url: string): Promise<void> => {
  const post = async (path: string, body: object): Promise<unknown> => {
    const headers = { "content-type": "application/json" }
    return await (await fetch(url + path, { method: "POST", headers, body: JSON.stringify(body) })).json()
  }
  assertMatches(await post("/v1/increment?timeout=60s", { key: "n", by: 2, window: "1h" }), { value: 2 })
  const then = [{ set: { key: "n", value: "", increment: { by: 3, window: "1h" } } }]
  assertMatches(await post("/v1/txn", { then }), { responses: [{ value: 5 }] })
  assertMatches(await (await fetch(`${url}/v1/cluster`)).json(), { backup: { problem: null } })
}

it.live("a queue retries, commits and keeps its failures", () => inMemory(useQueue(Core)), 120_000)

it.live("schedules run in a scope and as a Layer", () =>
  Effect.gen(function*() {
    const [first, second] = [yield* Deferred.make<Core.CronRun>(), yield* Deferred.make<Core.CronRun>()]
    const options: Core.CronOptions = {
      ...{ timeZone: "Europe/Berlin", missed: "skip", prefix: "shop/queue/", timeout: "1m", leaseTtl: "1m" },
      ...{ attempts: 2, backoff: 10, maxBackoff: "1s", keepFailed: "1 day" }
    }
    const worker: Core.JobWorker = yield* Core.CronJob.start("a", "* * * * * *", (run) => Deferred.succeed(first, run))
    yield* Layer.build(Core.CronJob.layer("b", "* * * * * *", (run) => Deferred.succeed(second, run), options))
    for (const { attempt, id, scheduledAt } of yield* Effect.forEach([first, second], Deferred.await)) {
      assert.deepStrictEqual([attempt, Date.parse(id)], [1, DateTime.toEpochMillis(scheduledAt)])
    }
    yield* worker.close()
  }).pipe(Effect.scoped, inMemory), 120_000)

it.live("the failure of a ClusterCron is kept as a failed job", () =>
  inMemory(Effect.gen(function*() {
    yield* Effect.fail("no paper").pipe(
      DistKvCluster.recordCronFailures("report", { prefix: "queue/" }),
      Effect.provideService(ClusterCron.CurrentScheduledTime, yield* DateTime.now),
      Effect.flip
    )
    const { jobs } = yield* (yield* Core.JobQueue.make("ClusterCron/report", Schema.String)).failed()
    assert.include(jobs[0]?.cause, "no paper")
  })))

it.live(
  "a server with a bucket serves a client's queue and counters, and is then defragmented",
  () =>
    Effect.gen(function*() {
      const [dataDir, bucket] = [join(folder, "node"), pathToFileURL(join(folder, "bucket"))]
      mkdirSync(bucket)
      const port = yield* Effect.promise(() => drawPort())
      const server = ServerLayer.layer({
        ...{ dataDir, raft: { host, port }, http: { host, port: 0 }, peers: [`${host}:${port}`], expect: 1 },
        ...{ secret: crypto.randomUUID(), cluster: "shop", zone: "west", ephemeral: false },
        ...{ backup: bucket.href, backupKeep: "1d", takeoverAfter: "5m" },
        ...{ storage: { quotaBytes: 2 ** 26 }, transport: { dualStack: false } }
      })
      yield* Effect.gen(function*() {
        yield* Core.awaitReady({ timeout: "60s" })
        const { url } = yield* HttpServer
        yield* Effect.provide(useQueue(Client), Client.RemoteDistKv.layer({ endpoints: [url] }))
        yield* Effect.promise(() => useRoutes(url))
      }).pipe(Effect.provide(server))
      const { bytesAfter, bytesBefore } = yield* LmdbStorage.defragment({ directory: dataDir })
      assert.isAtMost(bytesAfter, bytesBefore)
    }).pipe(Effect.provide(Logger.layer([]))),
  120_000
)

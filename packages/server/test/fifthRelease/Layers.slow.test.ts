/** A program of the fifth release that uses what it added to the Effect API and to the routes. */
import * as Core from "@distkv/core"
import { drawPort } from "@distkv/harness"
import { HttpServer, type RedisOptions, ServerLayer } from "@distkv/server"
import * as Client from "@distkv/server/client"
import { afterAll, assert, it } from "@effect/vitest"
import { Deferred, Effect, Layer, Logger, Queue, Schedule, Schema } from "effect"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { assertMatches } from "../secondRelease/assertMatches.ts"
import { askRedis } from "../stored/askRedis.ts"

const host = "127.0.0.1"
const folder = mkdtempSync(join(tmpdir(), "distkv-fifth-"))
afterAll(() => rmSync(folder, { recursive: true }))

const inMemory = Effect.provide(Layer.provideMerge(Core.DistKvLayer.memory, Logger.layer([])))

const useQueue = Effect.fnUntraced(function*({ JobFailed, JobQueue }: typeof Core | typeof Client) {
  const queue = yield* JobQueue.make("sums", Schema.Int, { attempts: 9, backoff: 10, keepCompleted: "1 hour" })
  yield* queue.pause
  yield* queue.addMany([{ data: 1, id: "late", delay: "1h" }, { data: -1, id: "bad", attempts: 2, priority: 5 }])
  yield* queue.add(0, { id: "endless", priority: 1, delay: -1 })
  yield* (yield* Core.DistKv).txn({ then: yield* queue.ops(7, { priority: 2, attempts: 1 }) })
  const [stopped, failures] = [yield* Deferred.make<void>(), yield* Queue.unbounded<[unknown, Core.FailedAttempt]>()]
  const endless = Effect.ensuring(Effect.never, Deferred.succeed(stopped, undefined))
  yield* queue.work(
    ({ data }) => data === 0 ? endless : data < 0 ? Effect.fail("negative") : Effect.succeed(2 * data),
    {
      ...{ concurrency: 4, maxRunning: 1 },
      onError: (error, attempt) => Queue.offer(failures, [error, attempt])
    }
  )
  const page: Core.JobPage = yield* queue.list({ state: "waiting", limit: 2 })
  assertMatches(page, { jobs: [{ id: "endless", priority: 1 }, { data: 7, priority: 2 }] })
  assertMatches(yield* queue.list({ state: "waiting", after: page.next! }), { jobs: [{ id: "bad" }], next: null })

  yield* queue.resume
  const until = (job: Core.JobDetails | null) => job?.state === "running"
  const running = yield* Effect.repeat(queue.get("endless"), { until, schedule: Schedule.spaced(20) })
  assertMatches(running, { attempts: 1, pid: process.pid })
  assertMatches(yield* queue.counts, { running: 1, waiting: 2, delayed: 1 })
  assert.deepStrictEqual([yield* queue.cancel("endless"), yield* queue.cancel("endless", { running: true })], [
    false,
    true
  ])
  yield* Deferred.await(stopped)

  const error = yield* Effect.flip(queue.result("bad"))
  assert(error instanceof JobFailed)
  assertMatches(error, { _tag: "JobFailed", id: "bad" })
  assert.include(error.reason, "negative")
  for (const [attempt, willRetry] of [[1, true], [2, false]]) {
    assertMatches(yield* Queue.take(failures), ["negative", { id: "bad", data: -1, attempt, willRetry }])
  }
  assert.deepStrictEqual([yield* queue.runNow("late"), yield* queue.result("late")], [true, 2])
  assertMatches(yield* queue.list({ state: "completed" }), { jobs: [{ result: 2 }, { result: 14 }] })
}, Effect.scoped)

/** Manages the jobs that `useQueue` has left, some new ones and a schedule. */
const useRoutes = Effect.fnUntraced(function*(url: string) {
  const ask = (method: string, path: string) =>
    Effect.promise(async (): Promise<unknown> => (await fetch(`${url}/dashboard/queues/${path}`, { method })).json())
  const assertChange = (path: string, answer: string) =>
    Effect.map(ask("POST", path), (actual) => assert.strictEqual(actual, answer, path))
  const queue = yield* Core.JobQueue.make("sums", Schema.Int)
  assertMatches(yield* ask("GET", "job?name=sums&id=late"), { state: "completed", payload: "1", result: "2" })
  assertMatches(yield* ask("GET", "jobs?name=sums&state=failed"), { items: [{ id: "bad", attempts: 2 }], next: null })
  yield* assertChange("pause?name=sums", "done")
  assertMatches(yield* ask("GET", "queue?name=sums"), { queue: { paused: true, failed: 1 } })
  yield* assertChange("retry?name=sums&id=bad", "done")
  yield* assertChange("drop?name=sums&id=bad", "gone")
  yield* assertChange("cancel?name=sums&id=bad&running=true", "done")
  yield* queue.addMany(["a", "b", "c"].map((id) => ({ id, data: 1, delay: "1h" })))
  yield* assertChange("run-now?name=sums&id=a", "done")
  assertMatches(yield* ask("GET", "search?id=a"), { items: [{ queue: "sums", state: "waiting" }] })
  assertMatches(yield* ask("POST", "cancel?name=sums&all=delayed"), { done: 2, next: null })
  yield* assertChange("resume?name=sums", "done")
  assertMatches(yield* ask("GET", "queue?name=sums"), { queue: { paused: false, waiting: 1, delayed: 0, failed: 0 } })
  const until = (report: unknown) => /"completed":[1-9]/.test(JSON.stringify(report))
  const activity = yield* Effect.repeat(ask("GET", "activity?name=sums"), { until, schedule: Schedule.spaced(50) })
  assertMatches(activity, { queues: [{ name: "sums" }] })

  const ran = yield* Deferred.make<void>()
  yield* Core.CronJob.start("report", "@yearly", () => Deferred.succeed(ran, undefined))
  const isDone = (answer: unknown) => answer === "done"
  yield* Effect.repeat(ask("POST", "trigger?name=cron/report"), { until: isDone, schedule: Schedule.spaced(20) })
  yield* Deferred.await(ran)
}, Effect.scoped)

it.live("a queue is paused, looked into and managed", () => inMemory(useQueue(Core)), 120_000)

it.live("a schedule runs now unless it is paused", () =>
  Effect.gen(function*() {
    const ran = yield* Deferred.make<Core.CronRun>()
    const schedule: Core.CronSchedule = yield* Core.CronJob.start("a", "@yearly", (run) => Deferred.succeed(ran, run))
    yield* schedule.pause
    assert.isFalse(yield* schedule.runNow)
    yield* schedule.resume
    assert.isTrue(yield* schedule.runNow)
    assertMatches(yield* Deferred.await(ran), { attempt: 1 })
  }).pipe(Effect.scoped, inMemory), 120_000)

it.live("a server serves Redis' protocol, a client's queue and the routes for jobs", () =>
  Effect.gen(function*() {
    const bucket = pathToFileURL(join(folder, "bucket"))
    mkdirSync(bucket)
    const port = yield* Effect.promise(() => drawPort())
    const redis: RedisOptions = { host, port: 0, maxMemory: 2 ** 24, policy: "volatile-lru" }
    const server = ServerLayer.layer({
      ...{ dataDir: join(folder, "node"), raft: { host, port }, http: { host, port: 0 }, redis, countDowntime: true },
      ...{ bootstrap: true, backup: bucket.href, backupInterval: "200 millis", takeoverAfter: "never" }
    })
    yield* Effect.gen(function*() {
      yield* Core.awaitReady({ timeout: "60s" })
      const [{ url }, kv] = [yield* HttpServer, yield* Core.DistKv]
      const redisUrl = (yield* kv.status).redis!.url
      const replies = yield* Effect.promise(() => askRedis(redisUrl, ["INCR n", "CONFIG GET maxmemory-policy"]))
      assert.includeMembers(replies, [":1", "volatile-lru"])
      yield* Effect.provide(useQueue(Client), Client.RemoteDistKv.layer({ endpoints: [url] }))
      yield* useRoutes(url)
      assertMatches(yield* Effect.promise(async () => (await fetch(`${url}/v1/cluster`)).json()), {
        redis: { url: redisUrl, owner: (yield* kv.status).nodeId, problem: null, keys: 1, maxMemory: 2 ** 24 }
      })
      assert.isAbove((yield* kv.metrics).diskFreeBytes!, 0)
    }).pipe(Effect.provide(server))
  }).pipe(Effect.provide(Logger.layer([]))), 120_000)

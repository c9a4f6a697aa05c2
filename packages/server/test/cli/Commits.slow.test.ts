/** I27 for the commands of several commits: each commit is refused in turn, and left without an answer. */
import { awaitReady, DistKv, DistKvLayer, OutcomeUnknown, Overloaded, type Txn } from "@distkv/core"
import { type ChooseFault, type CommitTrial, failEachCommit } from "@distkv/harness"
import { CronJob, JobQueue, Permanent } from "@distkv/jobs"
import { Array as Arr, Context, Effect, Layer, Logger, ManagedRuntime, Schedule, Schema, Stream } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, it } from "vitest"
import { HttpServer } from "../../src/HttpServer.ts"
import { makeLines } from "./import/Importing.ts"
import { runInProcess } from "./InProcess.ts"

type Prepare = Effect.Effect<unknown, unknown, DistKv>

const directory = mkdtempSync(join(tmpdir(), "distkv-commits-"))
const file = join(directory, "keys.json")
writeFileSync(file, makeLines(129))
afterAll(() => rmSync(directory, { recursive: true }))

const withFaults = (kv: DistKv["Service"], choose: ChooseFault): DistKv["Service"] => {
  const failing = <A, E>(kind: "read" | "write", call: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.suspend((): Effect.Effect<A, unknown> => {
      const fault = choose(kind)
      // No command waits for over a minute, so this refusal ends it at once.
      if (fault === "refuse") return Effect.fail(new Overloaded({ message: "refused", retryAfterMs: 61_000 }))
      return fault === null
        ? call
        : Effect.andThen(Effect.exit(call), Effect.fail(new OutcomeUnknown({ message: "lost" })))
    }) as Effect.Effect<A, E>
  const onlyReads = ({ then = [] }: Txn): boolean => then.every((op) => "get" in op || "list" in op)
  return {
    ...kv,
    list: (options) => failing("read", kv.list(options)),
    txn: (txn, options) => failing(onlyReads(txn) ? "read" : "write", kv.txn(txn, options)),
    deleteRange: (options) => failing("write", kv.deleteRange(options))
  }
}

const openTrial = async (prepare: Prepare, args: ReadonlyArray<string>, choose: ChooseFault): Promise<CommitTrial> => {
  const faulty = Layer.effect(DistKv, DistKv.useSync((kv) => withFaults(kv, choose)))
  const runtime = ManagedRuntime.make(
    Layer.provide(HttpServer.layerBound({ port: 0 }), faulty).pipe(
      Layer.provideMerge(DistKvLayer.memory),
      Layer.provideMerge(Logger.layer([]))
    )
  )
  await runtime.runPromise(Effect.andThen(awaitReady(), prepare))
  const context = await runtime.context()
  const [kv, { url }] = [Context.get(context, DistKv), Context.get(context, HttpServer)]
  return {
    call: async () => {
      const { status, stderr } = await runtime.runPromise(
        runInProcess([...args, "--json", "--timeout", "60s", "--endpoint", url])
      )
      if (status === 0) return
      const failure = JSON.parse(stderr)
      assert.strictEqual(status, failure.applied === "unknown" ? 6 : 1, stderr)
      throw failure
    },
    read: async () => ({ entries: await runtime.runPromise(Stream.runCollect(kv.entries())), leases: [] }),
    close: () => runtime.dispose()
  }
}

const fill: Prepare = DistKv.use((kv) =>
  Effect.forEach(
    Arr.chunksOf(Arr.makeBy(10_001, (n) => [`k${n}`, ""] as const), 100),
    (some) => kv.setMany(some, { timeout: "60s" })
  )
)

const until = <E>(check: Effect.Effect<boolean, E>): Effect.Effect<unknown, E> =>
  Effect.repeat(check, { until: (isDone) => isDone, schedule: Schedule.spaced(2) })

/** Two failed jobs, and two delayed ones. */
const addJobs: Prepare = Effect.scoped(Effect.gen(function*() {
  const queue = yield* JobQueue.make("mails", Schema.Int)
  yield* queue.addMany([0, 0, 9e6, 9e6].map((delay) => ({ data: 1, delay })))
  yield* queue.work(() => Effect.fail(new Permanent("bad")))
  yield* until(Effect.map(queue.counts, ({ failed }) => failed === 2))
}))

const pauseSchedule: Prepare = Effect.scoped(Effect.gen(function*() {
  const schedule = yield* CronJob.start(
    "yearly",
    `0 0 1 ${(new Date().getUTCMonth() + 6) % 12 + 1} *`,
    () => Effect.void
  )
  yield* DistKv.use((kv) => until(Effect.isSuccess(kv.get("cron/yearly"))))
  yield* schedule.pause
}))

it.each<[string, Prepare]>([
  ["import FILE", Effect.void],
  ["delete --prefix k", fill],
  ["queues mails --retry-all", addJobs],
  ["queues mails --drop-all", addJobs],
  ["queues mails --run-all", addJobs],
  ["queues mails --cancel-all delayed", addJobs],
  ["queues cron/yearly --resume", pauseSchedule]
])("%s: applied and the exit status agree with the store", { timeout: 300_000 }, async (line, prepare) => {
  const args = line.split(" ").map((word) => word === "FILE" ? file : word)
  assert.deepStrictEqual(await failEachCommit((choose) => openTrial(prepare, args, choose)), [])
})

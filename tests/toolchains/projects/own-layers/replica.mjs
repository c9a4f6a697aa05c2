// A replica on either storage. Its transactions take numbers, each with a job, and it watches them from the first on.
import { awaitReady, DistKv, DistKvLayer, JobQueue, Transaction } from "distkv"
import { LmdbStorage } from "distkv/lmdb"
import { SshTransport } from "distkv/ssh"
import { Effect, Layer, Option, Schema, Stream } from "effect"
import assert from "node:assert/strict"
import { sqliteStorage } from "./sqlite-storage/SqliteStorage.ts"

const { name, peers, port, secret } = JSON.parse(process.argv[2])
const timeout = 60_000
const decode = ({ value }) => new TextDecoder().decode(value)

const settings = { nodeId: name, start: { peers }, checkpointInterval: 100, limits: { logEntries: 10 } }
const Store = Layer.provide(DistKvLayer(settings), [
  SshTransport.layer({ dataDir: name, host: "127.0.0.1", port, secret }),
  name === "sqlite" ? sqliteStorage(name) : LmdbStorage.layer({ directory: name })
])

const takeNumber = Effect.fnUntraced(function*(tx, jobs, id) {
  if (Option.isSome(yield* tx.get("stop"))) return null
  const number = Number(Option.getOrElse(Option.map(yield* tx.get("count"), decode), () => 0)) + 1
  yield* tx.set(`taken/${number}`, id, { ttl: "1 hour" })
  yield* tx.set("count", String(number))
  yield* tx.add(yield* jobs.ops(number))
  return { number, id }
})

/** The revision of each number that the watch has delivered. */
const revisions = []

const noteChange = ({ entry, previous }) => {
  assert.equal(previous === null ? 0 : Number(decode(previous)), revisions.length, "the previous value in the watch")
  assert.equal(Number(decode(entry)), revisions.push(entry.modRevision), "the value in the watch")
}

const audit = Effect.fnUntraced(function*(kv) {
  const read = (prefix) => Stream.runCollect(kv.entries({ prefix, timeout }))
  for (const [i, atRevision] of revisions.entries()) {
    assert.equal(Number(decode(yield* kv.get("count", { atRevision, timeout }))), i + 1, "a read at a revision")
  }
  return {
    count: Number(decode(yield* kv.get("count", { timeout }))),
    watched: revisions.length,
    done: (yield* read("done/")).length,
    taken: Object.fromEntries((yield* read("taken/")).map((entry) => [entry.key, decode(entry)]))
  }
})

const program = Effect.gen(function*() {
  yield* awaitReady()
  const kv = yield* DistKv
  const jobs = yield* JobQueue.make("numbers", Schema.Number, { attempts: 100, backoff: 100 })
  yield* jobs.work(({ data }) => kv.set(`done/${data}`, ""), { concurrency: 4, leaseTtl: "3 seconds" })
  const answers = {
    lead: kv.transferLeadership(name, { timeout }),
    metrics: kv.metrics,
    stop: kv.set("stop", "", { timeout }),
    audit: audit(kv)
  }
  // A defect, such as a failed assertion, ends the process.
  process.on("message", (question) =>
    void Effect.runPromise(Effect.match(answers[question], {
      onSuccess: (answer) => process.send({ answer }),
      onFailure: (error) => process.send({ error: String(error) })
    })))
  const start = yield* Effect.andThen(kv.set("start", "", { timeout }), kv.get("start", { timeout }))
  process.send({ isReady: true })
  const watching = Stream.runForEach(
    kv.watch({ key: "count" }, { sinceRevision: start.createRevision + 1, previous: true }),
    ({ events = [] }) => Effect.sync(() => events.forEach(noteChange))
  )
  const writing = Transaction.run((tx) => takeNumber(tx, jobs, crypto.randomUUID())).pipe(
    Effect.map((taken) => taken && process.send({ taken })),
    Effect.catchTag(["NoLeader", "DeadlineExceeded", "OutcomeUnknown", "Overloaded"], Effect.logWarning),
    Effect.delay(100),
    Effect.forever
  )
  yield* Effect.all([watching, writing, kv.stopped], { concurrency: "unbounded" })
})

process.on("disconnect", () => process.exit(1))
await Effect.runPromise(Effect.provide(Effect.scoped(program), Store))

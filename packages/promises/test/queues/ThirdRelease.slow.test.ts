/** The real 0.3.0 stores a queue, and its worker then shares it with ours. Installing it is too slow for the gate. */
import { checkOut, end, isFull, readOutput, start, until } from "@distkv/harness"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, it, onTestFinished } from "vitest"
import { Op } from "../../src/index.ts"
import { makeDirectory, openForTest } from "../Stores.ts"

const count = 600

/** With a directory, it leaves jobs that wait, are delayed, have failed, and were running. With a URL, it works. */
const olderProgram = `
import { RemoteDistKv } from "distkv/client"
import { DistKvPersistedQueue } from "distkv/effect"
import { open } from "distkv/promises"
import { Effect, Layer, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"

const target = process.argv[2]
const isWorker = target.startsWith("http")
const url = isWorker ? target : (await open({ dataDir: target, http: { port: 0 } })).url
const layer = Layer.provide(DistKvPersistedQueue.layer({ leaseTtl: "10s" }), RemoteDistKv.layer({ endpoints: [url] }))
await Effect.runPromise(Effect.provide(Effect.gen(function*() {
  const queue = yield* PersistedQueue.make({ name: "mails", schema: Schema.Int, maxAttempts: isWorker ? 10 : 1 })
  const work = Effect.forever(queue.take((n) => Effect.delay(Effect.sync(() => console.log("done", n)), 50)))
  if (isWorker) return yield* Effect.replicateEffect(work, 4, { concurrency: 4 })
  yield* queue.offer(0)
  yield* Effect.ignore(queue.take(() => Effect.fail("no")))
  yield* queue.offer(-1, { id: "late", delay: "1 hour" })
  yield* Effect.forEach(Array(${count / 2 - 1}).keys(), (n) => queue.offer(n + 1), { concurrency: 64 })
  yield* queue.take(() => Effect.sync(() => process.exit()))
}), layer))
`

it.runIf(isFull)("a queue of 0.3.0 goes on, with its workers and ours together", { timeout: 900_000 }, async () => {
  const { remove, root } = checkOut("0.3.0")
  onTestFinished(remove)
  const [program, log, dataDir] = [join(root, "examples", "older.mjs"), join(root, "worker.log"), makeDirectory()]
  writeFileSync(program, olderProgram)
  await readOutput([process.execPath, program, dataDir])

  const kv = await openForTest({ dataDir, http: { port: 0 }, logLevel: "none" })
  const mails = kv.queue<number>("mails", undefined, { backoff: 10 })
  const { jobs: [failed] } = await mails.failed()
  assert.deepStrictEqual([await mails.retry(failed!.id), await mails.cancel("late")], [true, true])
  await mails.addMany(Array.from({ length: count / 2 }, (_, n) => ({ data: count / 2 + n })))

  const older = start([process.execPath, program, kv.url!], log)
  onTestFinished(() => end(older))
  const listOlder = () => [...readFileSync(log, "utf8").matchAll(/^done (\d+)$/gm)].map(([, n]) => Number(n))
  await until("the older worker's first job", 120_000, () => listOlder()[0])
  mails.work(async ({ attempt, commit, data }) => {
    await sleep(50)
    if (data % 10 === 0 && attempt === 1) throw new Error("once more")
    commit(Op.set(`done/${data}`, String(data)))
  }, { concurrency: 4 })
  const isEmpty = async () => (await kv.list({ prefix: "queue/", limit: 1 })).entries.length === 0 || undefined
  await until("an empty queue", 300_000, isEmpty, 200)

  const { entries } = await kv.list({ prefix: "done/", limit: count })
  const ours = entries.flatMap((entry) => Array<number>(entry.version).fill(Number(entry.text())))
  assert.deepStrictEqual([...ours, ...listOlder()].toSorted((a, b) => a - b), [...Array(count).keys()])
  for (const done of [ours, listOlder()]) {
    assert.lengthOf(new Set(done.map((n) => n < count / 2)), 2, "each version has run jobs of both")
  }
})

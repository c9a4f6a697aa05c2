/** `import` leaves out what the real queues, schedules and workflows have stored, and nothing that only looks so. */
import { DistKv } from "@distkv/core"
import { JobQueue } from "@distkv/jobs"
import { assert, expect, it } from "@effect/vitest"
import { Effect, Schedule, Schema } from "effect"
import { onNode } from "../../http/Harness.ts"
import { openOffice } from "../../workflows/Office.ts"
import { failMail, layerShop, placeOrder } from "../../workflows/Shop.ts"
import { deleteKeys, exportKeys, importAsJson, importFile, readStore, toLine } from "./Importing.ts"

const lookalikes = {
  ".distkv/turns/notes": "1",
  "app/cluster/name": "shop",
  "chat/message/1234567890123456789/state": "read",
  "cron/cleanup": "0 3 * * *",
  "cron/cleanup/succeeded": "true",
  "features/paused": "",
  "page/element/header": `{"id":"header"}`,
  "queue/mails/limit": "5",
  "queue/mails/ready/soon": "1",
  "redis/image": "redis:7",
  "redis/url": "redis://cache",
  "rent/settled/kept/may": "{}"
}

const storeJobs = Effect.gen(function*() {
  const kv = yield* DistKv
  yield* openOffice("no paper", ["cy"])
  const queue = yield* JobQueue.make("sums", Schema.Int, { keepCompleted: "1h", remember: "1h" })
  const worker = yield* queue.work(() => Effect.void)
  yield* queue.add(1, { id: "one" })
  yield* Effect.repeat(kv.list({ prefix: "queue/sums/settled/kept/" }), {
    until: ({ entries }) => entries.length > 0,
    schedule: Schedule.spaced(10)
  })
  yield* worker.close()
  yield* queue.pause
  yield* (yield* JobQueue.make("idle", Schema.Int)).pause
  for (const [id, item] of ["statue", "sofa", "unicorn"].entries()) yield* placeOrder(id, item)
  yield* failMail("m", "text", "no stamp")
  // A queue with a prefix of its own, which is known by its job.
  const { entries } = yield* kv.list({ prefix: "queue/sums/" })
  yield* kv.setMany(entries.map(({ key, value }) => [key.replace("queue/", "own."), value]))
  yield* kv.setMany(Object.entries(lookalikes))
  return [yield* exportKeys(), yield* exportKeys("--reverse")]
}).pipe(Effect.provide(layerShop("app/")), Effect.scoped)

// fails-with: import-copies-jobs, import-skips-by-key-alone
it.live("skips the records of jobs and workflows, in any order", () =>
  onNode(Effect.fnUntraced(function*() {
    for (const file of yield* storeJobs) {
      yield* deleteKeys
      const { skippedPrefixes } = yield* importAsJson(file, "--with-ttl")
      assert.deepStrictEqual(yield* readStore, lookalikes)
      expect(skippedPrefixes).toEqual(expect.arrayContaining(
        [["jobs", "queue/mails/"], ["jobs", "app/queue/shop%2Fmail/"], ["jobs", "cron/"], ["workflows", "app/cluster/"]]
          .map(
            ([kind, prefix]) => expect.objectContaining({ kind, prefix })
          )
      ))
    }
  })))

it.live("skips tickets and the Redis journal, and prints their prefixes, but only in distkv's format", () =>
  onNode(Effect.fnUntraced(function*() {
    const one = "1".padStart(16, "0")
    const records = [
      [".distkv/turns/a#turn-0123456789ab", "3"],
      ["redis/image", `{"version":1,"upTo":1}`],
      [`redis/image/${one}/${one}`, "\x01\x03"],
      [`redis/log/${one}`, "\x01\x03"],
      ["redis/owner", `{"version":1,"node":null}`]
    ] as const
    const { stdout } = yield* importFile(records.map(([key, value]) => toLine(key, value)).join(""))
    assert.deepStrictEqual(stdout.split("\n"), [
      "0 new, 0 equal, 0 different, 5 skipped",
      `skipped 1 key with the prefix ".distkv/turns/": tickets of modify`,
      `skipped 4 keys with the prefix "redis/": the Redis journal`,
      ""
    ])
    const consul = JSON.stringify(records.map(([key, value]) => ({ key, flags: 0, value: btoa(value) })))
    expect(yield* importAsJson(consul)).toMatchObject({ new: 5 })
  })))

it.live("imports a user's keys that look like records of jobs, if their prefix is named", () =>
  onNode(Effect.fnUntraced(function*() {
    const [payment, job] = ["payments", "queue/mails"].map((base) => `${base}/settled/failed/0001767000000000/p1`)
    const file = toLine(payment!, "5") + toLine(job!, "5")
    assert.include((yield* importFile(file)).stderr, "--include PREFIX")
    expect(yield* importAsJson(file, "--include", "payments/")).toMatchObject({ new: 1, skipped: 1 })
    assert.deepStrictEqual(yield* readStore, { [payment!]: "5" })
  })))

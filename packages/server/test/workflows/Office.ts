/** Leaves schedules and jobs in every state, for as long as the scope is open. */
import { DistKv, LockHolder } from "@distkv/core"
import { CronJob, JobQueue } from "@distkv/jobs"
import { Effect, Latch, References, Schedule, Schema } from "effect"

const awaitKeys = (prefix: string) =>
  Effect.repeat(DistKv.use((kv) => kv.list({ prefix })), {
    until: ({ entries }) => entries.length > 0,
    schedule: Schedule.spaced(10)
  })

/** Stores a schedule that has missed its last instant, so that it runs as soon as it is declared. */
const storeSchedule = (name: string, pattern: string, timeZone: string) =>
  DistKv.use((kv) =>
    kv.set(`cron/${name}`, JSON.stringify({ name, pattern, timeZone, missed: "run", last: 0, gaps: [] }))
  )

/** Stores the yearly schedule `stock`, which succeeded in 2020, and whose job of 2021 still runs. */
export const storeLateSchedule = Effect.andThen(
  storeSchedule("stock", "0 0 1 1 *", "UTC"),
  DistKv.use((kv) => {
    const [id, zero] = ["2021-01-01T00:00:00.000Z", "0".repeat(16)]
    return kv.setMany([
      ["cron/stock/declared/1", ""],
      ["cron/stock/succeeded", "2020-01-01T00:00:00.000Z"],
      [`queue/cron%2Fstock/ready/${zero}/${zero}/${id}`, JSON.stringify({ attempts: 1, bytes: 1, claimed: true })],
      [`queue/cron%2Fstock/claim/${id}`, JSON.stringify({ start: Date.parse(id) })]
    ])
  })
)

/** `cause` is that of all failures. The queue `mails` gets a waiting job for each name. */
export const openOffice = Effect.fnUntraced(
  function*(cause: string, names: ReadonlyArray<string>) {
    const schedules = [
      ["report", "30 2 * * *", "Europe/Berlin", Effect.void, "cron/report/succeeded"],
      ["invoices", "0 6 1 * *", "UTC", Effect.fail(new Error(cause)), "queue/cron%2Finvoices/settled/"]
    ] as const
    for (const [name, pattern, timeZone, body, result] of schedules) {
      yield* storeSchedule(name, pattern, timeZone)
      yield* CronJob.start(name, pattern, () => body, { timeZone, leaseTtl: "1h" })
      yield* awaitKeys(result)
    }
    yield* storeSchedule("sitemap", "*/15 * * * *", "UTC")
    const mails = yield* JobQueue.make("mails", Schema.Struct({ to: Schema.String }), { backoff: "1h" })
    const add = (name: string) => mails.add({ to: `${name}@example.com` }, { id: `welcome-${name}` })
    const isRunning = Latch.makeUnsafe()
    const worker = yield* mails.work(
      ({ id }) => id === "welcome-ann" ? Effect.fail(new Error(cause)) : Effect.andThen(isRunning.open, Effect.never),
      { leaseTtl: "1h" }
    )
    yield* Effect.addFinalizer(() => Effect.orDie(worker.close({ timeout: 0 })))
    yield* Effect.forEach(["ann", "bob"], add)
    yield* isRunning.await
    yield* Effect.forEach(names, add)
  },
  Effect.provideService(LockHolder, { host: "shop-2", pid: 41 }),
  Effect.provideService(References.MinimumLogLevel, "None")
)

/** A replica without a volume, on the API for Effect. It reports what it finds, writes, takes a lock, and is killed. */
import { Effect, Layer, Option } from "effect"
import { writeSync } from "node:fs"
import { BucketBackup } from "../../src/backup.ts"
import { awaitReady, DistKv, DistKvLayer } from "../../src/index.ts"
import { LmdbStorage } from "../../src/lmdb.ts"
import { SshTransport } from "../../src/ssh.ts"

const [dataDir, backup] = process.argv.slice(2) as [string, string]
const patient = { timeout: "60 seconds" } as const

const program = Effect.gen(function*() {
  yield* awaitReady()
  const kv = yield* DistKv
  const { entries } = yield* kv.list({ prefix: "orders/", ...patient })
  for (let i = 0; i < 20; i++) yield* kv.set(`orders/${entries.length + i}`, "paid", patient)
  const lock = yield* kv.tryLock("invoices", { ttl: "10 minutes", ...patient })
  writeSync(1, JSON.stringify({ found: entries.length, isGranted: Option.isSome(lock) }))
  process.kill(process.pid, "SIGKILL")
})

const Store = DistKvLayer({ start: "bootstrap", ephemeral: true, takeoverAfter: "3 seconds" }).pipe(Layer.provide([
  SshTransport.layer({ dataDir }),
  LmdbStorage.layer({ directory: dataDir }),
  BucketBackup.layer(backup)
]))

await Effect.runPromise(Effect.provide(Effect.scoped(program), Store))

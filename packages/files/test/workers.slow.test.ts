import { once } from "node:events"
import { join } from "node:path"
import { Worker } from "node:worker_threads"
import { assert, it, onTestFinished } from "vitest"
import { temporaryFolder } from "./folders.ts"

it.each([
  ["a file stays open while the thread that opened it is unused", "unused"],
  ["a file is closed only once, and its caller goes on while the thread that opened it hangs", "hanging"],
  ["a file that was opened before a thread could start is closed only once", "pool"]
])("inside a worker, %s", { timeout: 60_000 }, async (_, name) => {
  const workerData = { name, path: join(await temporaryFolder(), "a") }
  const worker = new Worker(join(import.meta.dirname, "children", "inWorker.ts"), { execArgv: [], workerData })
  onTestFinished(async () => void await worker.terminate())
  assert.deepStrictEqual(await once(worker, "exit"), [0])
})

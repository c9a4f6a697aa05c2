/** Nodes in threads, and ways to block the test's own thread. */
import type { ServerOptions } from "@distkv/server"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import * as path from "node:path"
import type { Worker } from "node:worker_threads"
import { anyPort } from "../replicas/Replicas.ts"

export const inThread = (dataDir: string): ServerOptions => ({
  dataDir,
  raft: anyPort,
  http: anyPort,
  bootstrap: true,
  thread: true
})

export const findChild = (name: string): string => path.join(import.meta.dirname, "children", `${name}.ts`)

/** Blocks this thread while another process does its task. It dies if one of that process's calls fails. */
export const blockDuring = (task: "outlast" | "flood", url: string): Effect.Effect<void> =>
  Effect.sync(() => void execFileSync(process.execPath, [findChild("writer"), task, url], { timeout: 100_000 }))

/** The next worker that this process starts. */
export const nextWorker: Effect.Effect<Worker> = Effect.callback((resume) => {
  const onWorker = (worker: Worker) => resume(Effect.succeed(worker))
  process.once("worker", onWorker)
  return Effect.sync(() => process.off("worker", onWorker))
})

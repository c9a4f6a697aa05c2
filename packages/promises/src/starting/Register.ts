/** `node --import distkv/register app.js`: a node that serves Redis' protocol, inside an unchanged program. */
import { loadVariableOptions } from "@distkv/server/internal"
import { Effect } from "effect"
import { isMainThread } from "node:worker_threads"
import type { NodeOptions } from "../api/Options.ts"
import { unwrap } from "../running/Failures.ts"
import { awaitIdleProcess } from "../running/KeepAlive.ts"
import { open } from "./Open.ts"

/** Child processes inherit `--import`, and this variable with it. */
const marker = "DISTKV_REGISTERED"

/** Resolves when the node can serve. It closes when the program has nothing left to do. */
export const register = async (): Promise<void> => {
  if (!isMainThread || process.env[marker] !== undefined) return
  process.env[marker] = String(process.pid)
  const { readVariableOptions } = await loadVariableOptions()
  const options = unwrap(await Effect.runPromiseExit(readVariableOptions)) as NodeOptions
  const kv = await open({ ...options, thread: true })
  const stopWaiting = awaitIdleProcess(() => {
    stopWaiting()
    void kv.close()
  })
}

/**
 * `node --import distkv/register app.js`: a node that serves Redis' protocol, inside an unchanged program.
 *
 * With `NODE_OPTIONS`, this runs in each Node process of a container. So the first one need not be the service:
 *
 *     process                                 what it does
 *     the first                               It runs the node.
 *     a health check or a migration           It uses that node, as any user of a shared directory does.
 *     a child of one of those                 It only stands by, in case it outlives them (`Descendants.ts`).
 */
import { loadRegisteredOptions, loadWatching } from "@distkv/server/internal"
import { Effect } from "effect"
import { resolve } from "node:path"
import { isMainThread } from "node:worker_threads"
import type { NodeOptions } from "../api/Options.ts"
import { unwrap } from "../running/Failures.ts"
import { makeLogContext } from "../starting/Logs.ts"
import { bequeath, standBy } from "./Descendants.ts"
import { anchorImport } from "./ImportOption.ts"
import { watchVariables } from "./LateVariables.ts"
import { openUntilIdle } from "./openUntilIdle.ts"

/** Child processes inherit `--import`, and this variable with it. */
const marker = "DISTKV_REGISTERED"

const startNode = async (): Promise<void> => {
  const folder = process.cwd()
  const [{ addPasswords, chooseOptions, describeStore, markDirectory }, { isHeld }] = await Promise.all([
    loadRegisteredOptions(),
    loadWatching()
  ])
  const chosen = unwrap(await Effect.runPromiseExit(chooseOptions(folder, process.env)))
  const options = chosen.options as NodeOptions
  const logs = makeLogContext({ logLevel: options.logLevel ?? "info" })
  const log = Effect.runSyncWith(logs)
  const dataDir = resolve(folder, options.dataDir)
  const isRunning = options.shared !== false && isHeld(dataDir)
  for (const warning of chosen.warnings) log(Effect.logWarning(warning))
  // This line comes before the start, which waits for any peers.
  const store = isRunning ? `using the node that runs in ${options.dataDir}` : describeStore(options, options.dataDir)
  log(Effect.logInfo(store + (chosen.fromFile.length > 0 ? ", with settings from .env" : "")))
  if (chosen.obeysFile) await Effect.runPromiseWith(logs)(markDirectory(dataDir))
  // A health check must not hang while the cluster lacks a quorum. The copies of a service, which ask to share, wait.
  const kv = await openUntilIdle({ shared: true, ...options, awaitReady: !isRunning || options.shared === true })
  watchVariables(chosen.known, (message) => log(Effect.logWarning(message)))
  if (options.shared !== false) await bequeath(folder, dataDir, chosen)
  Object.assign(process.env, addPasswords(process.env, new URL(kv.redisUrl!)))
}

/** Resolves when the node can serve. It closes when the program has nothing left to do. `url` is that of the entry. */
export const register = async (url: string): Promise<void> => {
  if (!isMainThread) return
  anchorImport(url)
  if (process.env[marker] !== undefined) return await standBy()
  process.env[marker] = String(process.pid)
  await startNode()
}

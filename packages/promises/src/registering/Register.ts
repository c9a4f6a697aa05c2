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
import type { DistKv } from "../api/DistKv.ts"
import type { NodeOptions } from "../api/Options.ts"
import { unwrap } from "../running/Failures.ts"
import { makeLogContext } from "../starting/Logs.ts"
import { bequeath, standBy } from "./Descendants.ts"
import { anchorImport } from "./ImportOption.ts"
import { watchVariables } from "./LateVariables.ts"
import { openUntilIdle } from "./openUntilIdle.ts"

/** Child processes inherit `--import`, and this variable with it. */
const marker = "DISTKV_REGISTERED"

/**
 * Adds the password of `redisUrl` to each variable that is a URL of this node without one. So the program and its
 * children are not locked out by the cluster's first token.
 */
const addPassword = (own: URL): void => {
  const place = ({ hostname, port, protocol }: URL): string =>
    `${protocol}${hostname === "localhost" ? "127.0.0.1" : hostname}:${port || 6379}`
  for (const [name, value = ""] of Object.entries(process.env)) {
    const url = URL.canParse(value) ? new URL(value) : null
    if (url?.password !== "" || place(url) !== place(own)) continue
    process.env[name] = Object.assign(url, { username: own.username, password: own.password }).href
  }
}

/** Such as "single node in ./raft". It must not depend on the start, which waits for any peers. */
const describeStore = ({ dataDir, join, peers = join }: NodeOptions, isRunning: boolean): string =>
  isRunning
    ? `using the node that runs in ${dataDir}`
    : `${peers === undefined ? "single node" : `replica of ${peers.join(", ")}`} in ${dataDir}`

const startNode = async (): Promise<DistKv> => {
  const folder = process.cwd()
  const [{ chooseOptions, markDirectory }, { isHeld }] = await Promise.all([loadRegisteredOptions(), loadWatching()])
  const chosen = unwrap(await Effect.runPromiseExit(chooseOptions(folder, process.env)))
  const options = chosen.options as NodeOptions
  const logs = makeLogContext({ logLevel: options.logLevel ?? "info" })
  const log = Effect.runSyncWith(logs)
  const dataDir = resolve(folder, options.dataDir)
  const isRunning = options.shared !== false && isHeld(dataDir)
  if (chosen.warning !== undefined) log(Effect.logWarning(chosen.warning))
  log(
    Effect.logInfo(describeStore(options, isRunning) + (chosen.fromFile.length > 0 ? ", with settings from .env" : ""))
  )
  if (chosen.obeysFile) await Effect.runPromiseWith(logs)(markDirectory(dataDir))
  // A health check must not hang while the cluster lacks a quorum. The copies of a service, which ask to share, wait.
  const kv = await openUntilIdle({ shared: true, ...options, awaitReady: !isRunning || options.shared === true })
  watchVariables(chosen.known, (message) => log(Effect.logWarning(message)))
  if (options.shared !== false) await bequeath(folder, dataDir, chosen)
  return kv
}

/** Resolves when the node can serve. It closes when the program has nothing left to do. `url` is that of the entry. */
export const register = async (url: string): Promise<void> => {
  if (!isMainThread) return
  anchorImport(url)
  if (process.env[marker] !== undefined) return await standBy()
  process.env[marker] = String(process.pid)
  const { redisUrl } = await startNode()
  addPassword(new URL(redisUrl!))
}

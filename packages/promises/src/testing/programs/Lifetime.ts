/** Starts one process of a program, and stops it gracefully. */
import { nodeRealm, type ServiceProcess, syncImports } from "@distkv/simulator/internal/explore"
import { Effect, Predicate } from "effect"
import { EventEmitter } from "node:events"
import { basename } from "node:path"
import type { DistKv } from "../../api/DistKv.ts"
import type { App, ProgramOptions } from "../App.ts"
import { wrapAddons } from "./Addons.ts"
import { type Program, programs, runOutside } from "./Current.ts"
import { guardLateCalls } from "./LateCalls.ts"
import type { Modules } from "./Modules.ts"
import { emitEvent, replaceProcess } from "./ProcessGlobals.ts"
import { refuseRealIo } from "./RealIo.ts"
import { isRedisOutage, redisUrl, startRedis } from "./redis/RedisOption.ts"
import { makeFetch } from "./Requests.ts"
import { replaceServers } from "./Servers.ts"
import { refuseRedis, replaceSockets } from "./Sockets.ts"

/** What a simulated process gives to its program. */
export interface Platform {
  readonly owner: ServiceProcess
  readonly modules: Modules
  readonly kv: DistKv
  /** Makes another handle of the node's store. */
  readonly openHandle: () => DistKv
}

/** The test's variables, for each run that has started a program. */
const preparedRuns = new WeakMap<object, NodeJS.ProcessEnv>()

const prepareRun = ({ modules, owner: { parts: { loop } } }: Platform): NodeJS.ProcessEnv => {
  if (!preparedRuns.has(loop)) {
    preparedRuns.set(loop, { ...nodeRealm.process.env, ...process !== nodeRealm.process && process.env })
    // The microtask runs as soon as the run has put everything back.
    loop.defer(() => queueMicrotask(guardLateCalls), ...wrapAddons((...undos) => loop.defer(...undos)))
    for (const replace of [replaceProcess, replaceServers, replaceSockets, refuseRealIo, () => modules.install()]) {
      loop.defer(...replace())
    }
    syncImports()
  }
  return preparedRuns.get(loop)!
}

const makeVariables = (platform: Platform, { env, redis }: ProgramOptions): NodeJS.ProcessEnv => {
  const all = { ...prepareRun(platform), ...redis === true && { REDIS_URL: redisUrl }, ...env }
  return Object.fromEntries(Object.entries(all).filter(([, text]) => text !== undefined))
}

const addRedisUrl = (kv: DistKv): DistKv => Object.defineProperty(kv, "redisUrl", { value: redisUrl })

const makeProgram = (
  platform: Platform,
  file: string,
  options: ProgramOptions,
  connectToRedis: Program["connectToRedis"]
): Program => ({
  owner: platform.owner,
  file,
  fetch: options.fetch,
  env: makeVariables(platform, options),
  argv: [process.execPath, file],
  query: platform.modules.makeQuery(),
  requireCache: Object.create(null),
  events: new EventEmitter(),
  servers: new Map(),
  listening: Promise.withResolvers(),
  connectToRedis,
  open: (given) => {
    const kv = platform.openHandle()
    if (connectToRedis !== undefined) return addRedisUrl(kv)
    const wantsRedis = Predicate.hasProperty(given, "redis") && Boolean(given.redis)
    return wantsRedis ? Object.defineProperty(kv, "redisUrl", { get: () => refuseRedis(platform.owner) }) : kv
  }
})

const offerError = (program: Program, error: unknown, promise: unknown): boolean => {
  if (promise !== undefined && emitEvent(program, "unhandledRejection", error, promise).length > 0) return true
  const origin = promise === undefined ? "uncaughtException" : "unhandledRejection"
  if (emitEvent(program, "uncaughtException", error, origin).length > 0) return true
  if (program.connectToRedis === undefined || !isRedisOutage(error)) return false
  // Without a fault, the program has closed its client itself, or the timeout is not that of Redis.
  if (!program.owner.parts.journal.happenings.some(({ kind }) => kind === "fault")) return false
  // As with an outage of the store, the process ends and starts again.
  program.owner.exit(`nothing has caught ${error.constructor.name}: ${error.message}`)
  return true
}

/** The errors of files that only a loader such as tsx can run. */
const needsLoader = /MODULE_NOT_FOUND|DIR_IMPORT|UNKNOWN_FILE_EXTENSION|UNSUPPORTED_TYPESCRIPT/

const loaderAdvice = ". Node's own loader runs the program. For path aliases, imports without extensions and all of " +
  'TypeScript, install tsx, and run the tests with NODE_OPTIONS="--import tsx"'

const reportLoadFailure = ({ owner }: Program, error: unknown): void => {
  const code = Predicate.hasProperty(error, "code") ? String(error.code) : ""
  // Node's own errors, such as a missing module, would come again with each restart.
  if (!/^(ERR_|MODULE_NOT_FOUND|ENOENT)/.test(code)) return
  owner.reportBug("the program does not load: ", error, needsLoader.test(code) ? loaderAdvice : "")
}

export const startProgram = async (
  platform: Platform,
  files: ReadonlyArray<string>,
  options: ProgramOptions
): Promise<App<unknown>> => {
  const { kv, modules, owner, owner: { parts: { journal } } } = platform
  const connectToRedis = options.redis === true ? await startRedis(owner) : undefined
  // Each process loads in a turn of its own. Otherwise their order would depend on what Node has cached.
  await new Promise((resolve) => setImmediate(resolve))
  const version = Math.min(owner.restarts, files.length - 1)
  const program = runOutside(() => makeProgram(platform, files[version]!, options, connectToRedis))
  const fetch = makeFetch(program)
  programs.set(owner, program)
  owner.isProgram = true
  owner.catchError = (error, promise) => offerError(program, error, promise)
  journal.versions = files.length
  if (version > 0) journal.begin("note", owner.host.label, `runs version ${version + 1}, ${basename(program.file)}`)
  let hasStarted = false
  let loaded: { readonly exports: unknown } | undefined
  const loading = modules.importEntry(program).then((entry) => void (loaded = entry), (error: unknown) => {
    reportLoadFailure(program, error)
    if (!hasStarted) throw error
    owner.onUncaught(error)
  })
  // An entry file may listen, and then await something that never ends.
  await Promise.race([loading, program.listening.promise])
  hasStarted = true
  return {
    kv: connectToRedis === undefined ? kv : addRedisUrl(kv),
    fetch,
    get module(): unknown {
      if (loaded === undefined) throw new Error("the program has no exports yet, since its entry file still waits")
      return loaded.exports
    }
  }
}

const idleMs = 1000

/** Sends SIGTERM. A program that listens for it goes on until it exits, or has neither servers nor calls left. */
export const stopProgram = Effect.fnUntraced(function*(program: Program): Effect.fn.Return<void> {
  const { owner, servers } = program
  const results = emitEvent(program, "SIGTERM", "SIGTERM")
  if (results.length === 0) return
  const all = Promise.all(results)
  yield* Effect.promise(() => all.catch((error: unknown) => owner.onUncaught(error, all)))
  do yield* Effect.sleep(idleMs)
  while (servers.size > 0 || [...owner.open].some(({ kind }) => kind !== "work"))
})

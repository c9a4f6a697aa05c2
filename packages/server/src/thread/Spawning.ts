/** Starts the worker of a node. */
import { InvalidRequest } from "@distkv/core"
import { Effect } from "effect"
import { existsSync } from "node:fs"
import { dirname, extname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { Worker } from "node:worker_threads"
import type { WorkerData } from "./Messages.ts"

/** The entry lies beside this module, in the sources and in a build. A bundler moves this module, but not the entry. */
export const findEntry = (moduleUrl: string | undefined): Effect.Effect<string, InvalidRequest> =>
  Effect.suspend(() => {
    const own = moduleUrl?.startsWith("file:") === true ? fileURLToPath(moduleUrl) : undefined
    const entry = own === undefined ? undefined : join(dirname(own), `NodeThreadMain${extname(own)}`)
    return entry !== undefined && existsSync(entry) ? Effect.succeed(entry) : Effect.fail(
      new InvalidRequest({
        message: `thread: true needs the file ${entry ?? "NodeThreadMain.js"}, which a bundler has probably left ` +
          "out: mark distkv as external in the bundler, or leave out thread"
      })
    )
  })

/** The options that decide how modules are found, what they may do, and how they connect and warn. */
const keptSwitches =
  /^--(preserve-symlinks|permission|allow-[\w-]+|no-addons|no-warnings|no-deprecation|enable-source-maps)(=|$)/
const keptWithValue = /^(-C|--(conditions|allow-fs-read|allow-fs-write|disable-warning|dns-result-order))(=|$)/

/**
 * The options of Node for the worker. It must not inherit all: `--input-type` would fail it, and `--import` would run
 * the service's own code again. The options of V8 apply to the whole process anyway.
 */
export const selectExecArgv = (given: ReadonlyArray<string>): Array<string> =>
  given.flatMap((option, index) => {
    if (keptWithValue.test(option)) return option.includes("=") ? [option] : given.slice(index, index + 2)
    return keptSwitches.test(option) ? [option] : []
  })

export const cannotStart = (reason: string): InvalidRequest =>
  new InvalidRequest({ message: `the node's thread cannot be started (${reason}): leave out thread` })

export const spawn = (entry: string, data: WorkerData): Effect.Effect<Worker, InvalidRequest> =>
  Effect.try({
    try: () =>
      new Worker(entry, {
        name: "distkv",
        execArgv: selectExecArgv(process.execArgv),
        workerData: data,
        transferList: [data.port, data.stats.port]
      }),
    catch: (cause) => cannotStart(String(cause))
  })

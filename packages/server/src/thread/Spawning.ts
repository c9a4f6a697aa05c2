/** Starts the worker of a node. */
import type { InvalidRequest } from "@distkv/core"
import { findPlace } from "@distkv/files/internal"
import { Effect } from "effect"
import { existsSync } from "node:fs"
import { dirname, extname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { Worker } from "node:worker_threads"
import { selectExecArgv } from "../options/ExecArgv.ts"
import type { WorkerData } from "./Messages.ts"
import { refuseThread } from "./Refusals.ts"

/** The path of the thread's program, or its text. */
export type Entry = { readonly path: string } | { readonly source: string }

/** A bundler may leave a name in its place that its output does not define. */
export const readModuleUrl = (): string | undefined => {
  try {
    return import.meta.url
  } catch {
    return undefined
  }
}

/** The entry lies beside this module, in the sources and in a build. A bundler moves this module, but not the entry. */
export const findEntry = Effect.fnUntraced(function*(
  moduleUrl: string | undefined
): Effect.fn.Return<Entry, InvalidRequest> {
  const own = moduleUrl?.startsWith("file:") === true ? fileURLToPath(moduleUrl) : undefined
  const path = own === undefined ? undefined : join(dirname(own), `NodeThreadMain${extname(own)}`)
  if (path !== undefined && existsSync(path)) return { path }
  const { source } = yield* Effect.promise(() => import("./EmbeddedEntry.ts"))
  if (source === undefined) {
    return yield* refuseThread(
      `thread: true needs the file ${path ?? "NodeThreadMain.js"}, which a bundler has probably left out`,
      "mark distkv as external in the bundler"
    )
  }
  // Text has no place of its own from which it could find the packages with native code.
  return { source: `((__filename) => {${source}\n})(${JSON.stringify(findPlace("lmdb") ?? process.execPath)})` }
})

export const cannotStart = (reason: string): InvalidRequest =>
  refuseThread(`the node's thread cannot be started (${reason})`)

export const spawn = (entry: Entry, data: WorkerData): Effect.Effect<Worker, InvalidRequest> =>
  Effect.try({
    try: () =>
      new Worker("path" in entry ? entry.path : entry.source, {
        name: "distkv",
        eval: "source" in entry,
        execArgv: selectExecArgv(process.execArgv),
        workerData: data,
        transferList: [data.port, data.stats.port]
      }),
    catch: (cause) => cannotStart(String(cause))
  })

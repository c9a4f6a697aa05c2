/**
 * Finds the data directory of a command without `--data-dir` as `run` does: in the environment, in `./.env`, or at its
 * default. A command that has a target without `./.env` keeps that, and warns.
 */
import { defaultDataDir } from "@distkv/core/internal"
import { readHolder } from "@distkv/storage-lmdb/internal"
import { Config, Effect } from "effect"
import { existsSync } from "node:fs"
import { connect } from "node:net"
import { join, resolve } from "node:path"
import { operatorFiles } from "../access/OperatorFiles.ts"
import { type DotEnv, readDotEnv } from "../options/DotEnv.ts"
import { isUnmarkedStore } from "../options/DotEnvMark.ts"
import { isNodeAt } from "./Credentials.ts"
import { findLocalSocket } from "./LocalSocket.ts"
import { notice } from "./Notices.ts"
import { shellWord } from "./Output.ts"

const variable = "DISTKV_DATA_DIR"

const fromEnvironment: Effect.Effect<string | undefined> = Effect.orElseSucceed(
  Config.String(variable),
  () => undefined
)

/** A flaw in the file must not fail a command that has worked without reading it. */
const readFile = (names: ReadonlyArray<string>, folder?: string): Effect.Effect<DotEnv | undefined> =>
  Effect.catch(
    readDotEnv(folder, process.env, (name) => names.includes(name)),
    ({ message }) => Effect.as(notice(`ignoring ${message}`), undefined)
  )

const has = (directory: string, ...files: ReadonlyArray<string>): boolean =>
  files.some((file) => existsSync(join(directory, file)))

const hasData = (directory: string): boolean => has(directory, "identity.json", "state.mdb", "log", "log.mdb")

interface FileCommand {
  /** The settings that must agree with those of the directory's node. */
  readonly also: ReadonlyArray<string>
  /** True if the command works on the default directory, which it therefore keeps. */
  readonly keepsDefault: (named: string) => boolean
}

const ofStoppedNode: FileCommand = { also: ["DISTKV_MARK_FILE"], keepsDefault: () => existsSync(defaultDataDir) }

const fileCommands: ReadonlyMap<string, FileCommand> = new Map([
  ["init", { also: [], keepsDefault: () => true }],
  ["keys", { also: [], keepsDefault: (named) => existsSync(defaultDataDir) || !existsSync(named) }],
  // Data that is restored where `run` does not look is lost to the service. Beside its live store, this is a drill.
  ["restore", { also: ["DISTKV_NODE_ID"], keepsDefault: (named) => hasData(named) && !hasData(defaultDataDir) }],
  ["verify", ofStoppedNode],
  ["defrag", ofStoppedNode],
  ["recover", ofStoppedNode]
])

/** The variables of `./.env` that a command which works on files takes. Undefined if there are none. */
export const findFileVariables = Effect.fnUntraced(function*(name: string): Effect.fn.Return<DotEnv | undefined> {
  const command = fileCommands.get(name)
  if (command === undefined || (yield* fromEnvironment) !== undefined) return undefined
  const file = yield* readFile([variable, ...command.also])
  const names = Object.keys(file?.variables ?? {}).filter((one) => file?.variables[one] !== "")
  if (file === undefined || names.length === 0) return undefined
  const named = file.variables[variable] || defaultDataDir
  if (resolve(named) === resolve(defaultDataDir)) {
    if (isUnmarkedStore(named)) return undefined
  } else if (command.keepsDefault(named)) {
    const remedy = `For that directory, add --data-dir ${shellWord(named)}`
    return yield* Effect.as(
      notice(`using ${defaultDataDir}, although ${variable} in ${file.path} is ${named}. ${remedy}`),
      undefined
    )
  }
  return yield* Effect.as(
    notice(`using the data directory ${named}, with ${names.join(" and ")} from ${file.path}`),
    file
  )
})

/** A server that is too busy to accept a connection is there all the same. */
const isRefused = (url: string): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const { hostname, port } = new URL(url)
    const socket = connect({ host: hostname, port: Number(port), timeout: 1000 })
    const end = (error?: NodeJS.ErrnoException): void => {
      socket.destroy()
      resume(Effect.succeed(error?.code === "ECONNREFUSED"))
    }
    socket.once("connect", end).once("timeout", end).once("error", end)
    return Effect.sync(() => socket.destroy())
  })

/** For a command without an endpoint: the directory whose node it calls, or undefined if it calls `defaultUrl`. */
export const findRunningNode = Effect.fnUntraced(function*(
  defaultUrl: string,
  folder: string = process.cwd()
): Effect.fn.Return<string | undefined> {
  const own = yield* fromEnvironment
  const file = own === undefined ? yield* readFile([variable], folder) : undefined
  const named = own ?? (file?.variables[variable] || undefined)
  const directory = resolve(folder, named ?? defaultDataDir)
  if (readHolder(directory) === null) return undefined
  // A node without HTTP leaves the address of an earlier start in its directory.
  if ((yield* findLocalSocket(directory)) === null) {
    // Without an address, the node is still starting, or is one of `DistKvLayer`, which no command can call.
    if (!has(directory, operatorFiles.url) || (yield* isNodeAt(directory, defaultUrl))) return undefined
  }
  const node = `the node in ${directory}${named === undefined ? "" : ` (${variable}${file ? ` in ${file.path}` : ""})`}`
  if (yield* isRefused(defaultUrl)) return yield* Effect.as(notice(`calling ${node}`), directory)
  yield* notice(`calling ${defaultUrl}, and not ${node}. For that node, add --data-dir ${shellWord(directory)}`)
  return undefined
})

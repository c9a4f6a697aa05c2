/**
 * A command such as `pm2 start` runs its server in the background, and ends. So a child watches the node, and takes it
 * over if it outlives it. Until then, the child has no store, thread or signal listener of ours.
 */
import { describeThrown } from "@distkv/core/internal/contract"
import { loadRegisteredOptions, loadWatching } from "@distkv/server/internal"
import { Effect, Predicate, Schema } from "effect"
import { resolve } from "node:path"
import type { NodeOptions } from "../api/Options.ts"
import { unwrap } from "../running/Failures.ts"
import { anchorPaths } from "../sharing/Terms.ts"
import { makeLogContext } from "../starting/Logs.ts"
import { openUntilIdle } from "./openUntilIdle.ts"

const variable = "DISTKV_REGISTERED_NODE"

/** Where the first process has found its options. It has no values, since those may be secrets. */
const Origin = Schema.fromJsonString(Schema.Struct({
  folder: Schema.String,
  dataDir: Schema.String,
  /** The settings in its environment. The program may have added others since. */
  variables: Schema.Array(Schema.String)
}))

interface Settings {
  readonly known: ReadonlyMap<string, unknown>
}

/** Tells this process's children of its node. They are left out if they could not reach it. */
export const bequeath = async (folder: string, dataDir: string, { known }: Settings): Promise<void> => {
  const watch = await (await loadWatching()).watchNode(dataDir)
  if (watch === null) return
  watch.stop()
  const variables = [...known.keys()].filter((name) => process.env[name] !== undefined)
  process.env[variable] = Schema.encodeSync(Origin)({ folder, dataDir, variables })
}

/** `open` would look for these two files from this process's own folder. */
const anchorSecrets = ({ redis, secretFile, ...rest }: NodeOptions, folder: string): NodeOptions => ({
  ...rest,
  secretFile: secretFile && resolve(folder, secretFile),
  redis: Predicate.isObject(redis) ? anchorPaths(redis, folder) : redis
})

const takeOver = async ({ dataDir, folder }: typeof Origin.Type, environment: NodeJS.ProcessEnv): Promise<void> => {
  const { chooseOptions } = await loadRegisteredOptions()
  const { options } = unwrap(await Effect.runPromiseExit(chooseOptions(folder, environment)))
  const anchored = anchorSecrets(anchorPaths(options as NodeOptions, folder), folder)
  await openUntilIdle({ ...anchored, dataDir, shared: true, awaitReady: false })
}

/** The child may not need Redis at all, so it goes on. */
const report = (error: unknown): void =>
  Effect.runSyncWith(makeLogContext({}))(
    Effect.logError(`the process that ran the node has ended, and this one cannot take over: ${describeThrown(error)}`)
  )

/** If the node has gone already, this resolves when it runs again, so that the program's first connection succeeds. */
export const standBy = async (): Promise<void> => {
  const text = process.env[variable]
  if (text === undefined) return
  const origin = Schema.decodeSync(Origin)(text)
  const environment = Object.fromEntries(origin.variables.map((name) => [name, process.env[name]]))
  const { awaitVacancy, watchNode } = await loadWatching()
  const watch = await watchNode(origin.dataDir)
  if (watch === null) await takeOver(origin, environment).catch(report)
  else void awaitVacancy(origin.dataDir, watch).then(() => takeOver(origin, environment)).catch(report)
}

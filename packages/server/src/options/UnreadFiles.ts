/** Finds settings of a node in files that the service loads and distkv does not, such as `.env.production`. */
import { defaultDataDir, describeThrown } from "@distkv/core/internal"
import { Effect } from "effect"
import { readdir } from "node:fs/promises"
import { basename, resolve } from "node:path"
import { isGiven } from "./CodeOptions.ts"
import { readRawVariables } from "./DotEnv.ts"
import type { ServerOptions } from "./ServerConfig.ts"
import type { Way } from "./SettingRow.ts"
import { rowsByVariable } from "./SettingTable.ts"
import { type Finding, isVital } from "./VariableChecks.ts"
import type { Variables } from "./Variables.ts"

const isEnvFile = (path: string): boolean => /^\.env([._-]|$)|\.(flask)?env$/.test(basename(path))

const neverLoaded = /\b(example|sample|template|tpl|dist|schema|bak|old|orig|swp)\b|~$/
const stageVariables = ["NODE_ENV", "RAILS_ENV", "RACK_ENV", "APP_ENV"]

const listStages = (environment: Variables): ReadonlyArray<string> =>
  stageVariables.flatMap((variable) => environment[variable] || [])

/** False for a sample, and for a file of development or tests in another stage. Staging often runs as "production". */
const mayBeLoaded = (name: string, environment: Variables): boolean => {
  const stages = listStages(environment)
  const stage = /\b(dev(?=elopment|\b)|test|prod)/.exec(name)?.[1]
  if (neverLoaded.test(name)) return false
  if (stage === undefined || stages.some((one) => one.startsWith(stage))) return true
  return stage === "prod" ? !stages.some((one) => /^(dev|test)/.test(one)) : stage === "dev" && stages.length === 0
}

/** The files that a command names, as in `node --env-file=config/live` or `dotenv -e config/.env`. */
const listNamedFiles = (command: ReadonlyArray<string>): ReadonlyArray<string> => {
  const words = command.flatMap((word) => word.split(/[\s=;"']+/))
  return words.filter((word, at) => isEnvFile(word) || words[at - 1]?.startsWith("--env-file") === true)
}

/** A file that this process cannot read is no use to the service either, so that is not worth a warning. */
const attempt = <A>(read: () => Promise<A>, otherwise: A): Effect.Effect<A> =>
  Effect.catch(
    Effect.tryPromise({ try: read, catch: describeThrown }),
    (reason) => Effect.as(Effect.logDebug(`cannot look for unused settings: ${reason}`), otherwise)
  )

/**
 * A finding for each such file whose settings differ from those in effect. `used` are those of `.env`. Only a file that
 * the command or the stage names is surely meant, so only that is refused.
 */
export const listUnreadFiles = Effect.fnUntraced(function*(
  folder: string,
  environment: Variables,
  used: Variables,
  command: ReadonlyArray<string> = []
): Effect.fn.Return<ReadonlyArray<Finding>> {
  const beside = (yield* attempt(() => readdir(folder), []))
    .filter((name) => isEnvFile(name) && mayBeLoaded(name, environment))
  const paths = new Set([...beside.toSorted(), ...listNamedFiles(command)].map((name) => resolve(folder, name)))
  paths.delete(resolve(folder, ".env"))
  const meant = [...listNamedFiles(command), ...listStages(environment).map((stage) => `.env.${stage}`)]
    .map((name) => resolve(folder, name))
  const findings: Array<Finding> = []
  for (const path of paths) {
    const names = Object.entries(yield* attempt(() => readRawVariables(path), {})).flatMap(([name, value]) =>
      rowsByVariable.has(name) && environment[name] === undefined && value !== (used[name] ?? "") ? name : []
    )
    if (names.length === 0) continue
    const isRefused = meant.includes(path) && names.some((name) => isVital(rowsByVariable.get(name)!))
    findings.push({
      isRefused,
      message:
        `the node ignores ${names.join(", ")} in ${path}, because distkv reads no other file than ./.env. Several ` +
        "replicas may therefore each have a store of their own. Move these settings into the environment or into ./.env"
    })
  }
  return findings
})

/** For a way of starting that does not read `./.env`: a warning if that file has settings which the options lack. */
export const describeUnreadDotEnv = Effect.fnUntraced(function*(
  way: Way,
  options: ServerOptions
): Effect.fn.Return<ReadonlyArray<string>> {
  const path = resolve(".env")
  const names = Object.entries(yield* attempt(() => readRawVariables(path), {})).flatMap(([name, value]) => {
    const row = rowsByVariable.get(name)
    if (row === undefined || value === "" || process.env[name] !== undefined) return []
    const isUnused = row.path === "dataDir"
      ? options.dataDir === defaultDataDir && resolve(value) !== resolve(defaultDataDir)
      : !isGiven(options, row)
    return isUnused ? name : []
  })
  return names.length === 0 ? [] : [
    `the node ignores ${names.join(", ")} in ${path}, because ${way} does not read that file. If they are meant for ` +
    "this node, set them in the environment"
  ]
})

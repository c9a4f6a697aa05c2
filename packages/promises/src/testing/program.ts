/** `program`: a service that is an unedited entry file. */
import { checkNames, demand } from "@distkv/simulator/internal/explore"
import { Predicate } from "effect"
import { existsSync, realpathSync } from "node:fs"
import { fileURLToPath } from "node:url"
import type { DistKv } from "../api/DistKv.ts"
import type { App, ProgramOptions } from "./App.ts"
import { isPackage, nodeModule } from "./programs/Modules.ts"
import { programStarters } from "./PromiseApi.ts"

const findFile = (entry: unknown): string => {
  const name = Predicate.hasProperty(entry, "href") ? entry.href : entry
  if (typeof name !== "string") {
    throw new TypeError('program needs a file, such as new URL("./app.ts", import.meta.url)')
  }
  const path = name.startsWith("file:") ? fileURLToPath(name) : name
  demand(existsSync(path), `program cannot find the file ${path}`)
  const file = realpathSync(path)
  demand(!isPackage(file), `program cannot run ${file}, since all nodes share what is in node_modules`)
  return file
}

/**
 * A `service` for `explore` that runs an entry file, given as a URL or a path. Each simulated process has its own copy
 * of the modules outside of `node_modules`. In it, `open` and `connect` give the node's store, and `listen` opens no
 * port. Several files are a rollout: each restart moves a node to the next one. It needs Node 24.
 */
export const program = <Module = Record<string, unknown>>(
  entry: string | URL | ReadonlyArray<string | URL>,
  options: ProgramOptions = {}
): (kv: DistKv) => Promise<App<Module>> => {
  demand(
    "registerHooks" in nodeModule,
    `program needs module.registerHooks, which Node ${process.version} lacks: use Node 24`
  )
  checkNames("the options of program", options, ["env", "fetch", "redis"])
  const { env = {}, fetch, redis = false } = options
  demand(
    Predicate.isObject(env) && Object.values(env).every((value) => value === undefined || typeof value === "string"),
    'env must be an object of strings, such as { PORT: "3000" }'
  )
  demand(fetch === undefined || typeof fetch === "function", "fetch must be a function that returns a Response")
  demand(typeof redis === "boolean", "redis must be true or false")
  const files = [entry].flat().map(findFile)
  demand(files.length > 0, "program needs at least one file")
  return (kv) => {
    const start = programStarters.get(kv)
    demand(programStarters.delete(kv), 'a program is the one service of an explore from "distkv/promises/testing"')
    return start!(files, { env, fetch, redis }) as Promise<App<Module>>
  }
}

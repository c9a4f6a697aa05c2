/**
 * For `--import`: makes the files of this folder's parent take their packages from the checkout in `RELEASE_ROOT`. It
 * also keeps this machine's name and paths out of what the release stores.
 */
import { isBuiltin, registerHooks, syncBuiltinESMExports } from "node:module"
import os from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"

const ownFolder = new URL("..", import.meta.url).href

registerHooks({
  resolve: (name, context, next) => {
    if (!context.parentURL?.startsWith(ownFolder) || name.startsWith(".") || isBuiltin(name)) return next(name, context)
    // A package can import itself by its name.
    const importer = /^@distkv\/([^/]+)/.exec(name)?.[1] ?? "core"
    const parentURL = pathToFileURL(join(process.env["RELEASE_ROOT"]!, "packages", importer, "package.json")).href
    return next(name, { ...context, parentURL })
  }
})

os.hostname = () => "recorder"
syncBuiltinESMExports()
Error.stackTraceLimit = 0

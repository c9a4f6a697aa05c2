/** Node looks for `--import distkv/register` from the working directory of each child, which may be any. */
import { pathToFileURL } from "node:url"

const entryNames = ["distkv/register", "@distkv/promises/register"]

/** An option and its value in `NODE_OPTIONS`. */
const inVariable = /(?<=^|\s)--import(?:=|\s+)("?)([^\s"]+)\1(?=\s|$)/g

/** Makes the options that children inherit name the entry by its `url`. */
export const anchorImport = (url: string): void => {
  const here = pathToFileURL(`${process.cwd()}/`)
  const isOwn = (name: string): boolean =>
    entryNames.includes(name) || (/^\.\.?\//.test(name) && new URL(name, here).href === url)
  const { env, execArgv } = process
  for (const [index, option] of execArgv.entries()) {
    if (execArgv[index - 1] === "--import" && isOwn(option)) execArgv[index] = url
    else if (option.startsWith("--import=") && isOwn(option.slice("--import=".length))) {
      execArgv[index] = `--import=${url}`
    }
  }
  if (env.NODE_OPTIONS === undefined) return
  env.NODE_OPTIONS = env.NODE_OPTIONS.replace(
    inVariable,
    (all, _, name: string) => isOwn(name) ? `--import=${url}` : all
  )
}
